// SPDX-License-Identifier: Apache-2.0

/**
 * The host runner that every workload uses. A {@code Cluster} has machines, a {@code Machine} has a
 * disk and at most one {@code HostProcess}, and a {@code Program} adds the groups to that process.
 */
package dev.balsa.raft.simulator.host;
