// SPDX-License-Identifier: Apache-2.0
/** What a port for remote clients needs of a typed client. */
package dev.balsa.raft.service.port;
