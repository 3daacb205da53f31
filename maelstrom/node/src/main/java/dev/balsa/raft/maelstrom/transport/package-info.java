// SPDX-License-Identifier: Apache-2.0
/** Raft's messages and snapshots over Maelstrom's network. Not API. */
package dev.balsa.raft.maelstrom.transport;
