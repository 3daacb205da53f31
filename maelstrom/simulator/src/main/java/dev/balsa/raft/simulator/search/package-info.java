// SPDX-License-Identifier: Apache-2.0
/** Runs a typed machine without a cluster, and shrinks the commands that make it fail. */
package dev.balsa.raft.simulator.search;
