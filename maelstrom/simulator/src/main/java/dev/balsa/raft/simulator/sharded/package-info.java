// SPDX-License-Identifier: Apache-2.0
/** Simulates a user's sharded service, with placement, time and upgrades. Start at ShardedRun. */
package dev.balsa.raft.simulator.sharded;
