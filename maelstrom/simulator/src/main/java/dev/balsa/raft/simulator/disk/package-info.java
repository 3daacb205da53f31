// SPDX-License-Identifier: Apache-2.0
/** A member's disk under the real log: how slow it is, what ails it, what it has vouched for. */
package dev.balsa.raft.simulator.disk;
