// SPDX-License-Identifier: Apache-2.0
/** Runs a replicated service from settings. Start at {@link dev.balsa.server.BalsaServer}. */
package dev.balsa.server;
