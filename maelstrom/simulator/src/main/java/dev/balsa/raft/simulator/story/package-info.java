// SPDX-License-Identifier: Apache-2.0
/** Harm in several steps, and what a cluster owes in it. */
package dev.balsa.raft.simulator.story;
