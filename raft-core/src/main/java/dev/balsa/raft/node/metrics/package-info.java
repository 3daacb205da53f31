// SPDX-License-Identifier: Apache-2.0
/** Counts and times a host's work, and logs its slow calls and its busiest callers. Internal. */
package dev.balsa.raft.node.metrics;
