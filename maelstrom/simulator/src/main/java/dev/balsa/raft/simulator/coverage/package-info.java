// SPDX-License-Identifier: Apache-2.0
/** Rare situations by name, and which of them a run has brought about. */
package dev.balsa.raft.simulator.coverage;
