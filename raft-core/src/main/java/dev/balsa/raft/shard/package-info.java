// SPDX-License-Identifier: Apache-2.0
/**
 * Creates, moves and deletes shards across hosts. Start with {@link dev.balsa.raft.shard.Shards}.
 */
package dev.balsa.raft.shard;
