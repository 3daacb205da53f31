// SPDX-License-Identifier: Apache-2.0
/** Internal: what the peer port and the client ports share about certificates. */
package dev.balsa.raft.tls;
