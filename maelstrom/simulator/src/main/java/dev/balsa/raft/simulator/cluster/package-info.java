// SPDX-License-Identifier: Apache-2.0
/** The world of one seed: members with the real host, their clients, and who runs them. */
package dev.balsa.raft.simulator.cluster;
