// SPDX-License-Identifier: Apache-2.0
/** The client loop of all workloads: pacing, retries, lost replies and crashed hosts. */
package dev.balsa.raft.simulator.client;
