// SPDX-License-Identifier: Apache-2.0
/** What the simulator and the harness use to record a history, and to show a failure. */
package dev.balsa.raft.checker.support;
