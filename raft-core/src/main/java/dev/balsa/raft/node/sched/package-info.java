// SPDX-License-Identifier: Apache-2.0
/** Queues, timers and futures with which the host's agents pass work to each other. Internal. */
package dev.balsa.raft.node.sched;
