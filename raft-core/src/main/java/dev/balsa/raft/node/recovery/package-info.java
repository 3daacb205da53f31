// SPDX-License-Identifier: Apache-2.0
/**
 * Recovers a group that has lost its quorum, and replaces a replica's state by a peer's. Internal.
 */
package dev.balsa.raft.node.recovery;
