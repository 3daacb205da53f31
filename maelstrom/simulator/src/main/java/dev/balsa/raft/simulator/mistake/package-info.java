// SPDX-License-Identifier: Apache-2.0

/**
 * The workload of the {@code operator} profiles. Its volumes move between machines and its groups
 * have several foundings, so it has further checkers for those.
 */
package dev.balsa.raft.simulator.mistake;
