// SPDX-License-Identifier: Apache-2.0
/** Derives commands and queries from the records of their codec. */
package dev.balsa.raft.simulator.derive;
