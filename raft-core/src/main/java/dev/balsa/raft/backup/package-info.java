// SPDX-License-Identifier: Apache-2.0
/**
 * Writes, verifies and reads backups. Take one with {@code RaftNode.backup} or {@code
 * Shards.backup}, and pass a {@link dev.balsa.raft.backup.Backup} to a builder's {@code restore}.
 */
package dev.balsa.raft.backup;
