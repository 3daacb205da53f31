// SPDX-License-Identifier: Apache-2.0
/** Warnings about a state machine, and the scan of its class files. */
package dev.balsa.raft.simulator.lint;
