// SPDX-License-Identifier: Apache-2.0

/**
 * Checks of services that promise less than linearizability, as Maelstrom's workloads do. Each
 * tells what is wrong, a sentence a fault; nothing if nothing is. A check that cannot decide adds a
 * sentence that says so, or passes it to its parameter {@code undecided} if it has one.
 */
package dev.balsa.raft.checker.workload;
