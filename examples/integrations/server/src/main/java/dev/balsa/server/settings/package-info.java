// SPDX-License-Identifier: Apache-2.0
/** Internal: the names, syntax and sources of the settings. */
package dev.balsa.server.settings;
