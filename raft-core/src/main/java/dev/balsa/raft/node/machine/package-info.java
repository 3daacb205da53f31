// SPDX-License-Identifier: Apache-2.0
/** What the host asks of a typed state machine, beyond {@code StateMachine}. */
package dev.balsa.raft.node.machine;
