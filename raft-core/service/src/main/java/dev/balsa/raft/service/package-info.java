// SPDX-License-Identifier: Apache-2.0
/**
 * Typed state machines and exactly-once commands, built on the public API of {@code RaftNode}.
 *
 * <p>Extend {@link dev.balsa.raft.service.TypedStateMachine} or {@link
 * dev.balsa.raft.service.TypedDurableStateMachine}, and propose through a {@link
 * dev.balsa.raft.service.TypedClient}.
 */
package dev.balsa.raft.service;
