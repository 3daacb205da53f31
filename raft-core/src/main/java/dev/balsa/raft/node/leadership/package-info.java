// SPDX-License-Identifier: Apache-2.0
/** The ready and lost callbacks of a leader, and the choice of which member leads. */
package dev.balsa.raft.node.leadership;
