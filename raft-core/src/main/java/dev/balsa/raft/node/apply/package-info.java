// SPDX-License-Identifier: Apache-2.0
/** Runs state machines and completes futures. Internal. */
package dev.balsa.raft.node.apply;
