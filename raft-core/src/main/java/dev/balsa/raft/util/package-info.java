// SPDX-License-Identifier: Apache-2.0
/** Files, quantities, host names and backoff, for all of Balsa's modules. */
package dev.balsa.raft.util;
