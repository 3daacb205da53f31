// SPDX-License-Identifier: Apache-2.0
/**
 * The {@code operator} profiles. Their data directories move between machines and their groups have
 * several foundings, so they have a cluster and checkers of their own.
 */
package dev.balsa.raft.simulator.mistake;
