// SPDX-License-Identifier: Apache-2.0
/** Internal: assembles a host from settings, for the server and for the Spring Boot starter. */
package dev.balsa.server.host;
