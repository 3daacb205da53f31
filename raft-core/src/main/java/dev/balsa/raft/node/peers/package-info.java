// SPDX-License-Identifier: Apache-2.0
/** Handshakes, peer addresses, and which peers may send to a group. Internal. */
package dev.balsa.raft.node.peers;
