// SPDX-License-Identifier: Apache-2.0
/**
 * Watches a replica that has stopped applying, and agrees with its peers to skip an entry.
 * Internal.
 */
package dev.balsa.raft.node.halting;
