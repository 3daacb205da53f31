// SPDX-License-Identifier: Apache-2.0
/**
 * Typed state machines and exactly-once commands.
 *
 * <p>Extend {@link dev.balsa.raft.service.TypedStateMachine}, or for a database {@code JdbcMachine}
 * or {@code RocksMachine} from the integrations. Run it with {@code BalsaServer}, and call it
 * through a {@link dev.balsa.raft.service.TypedGroup}.
 */
package dev.balsa.raft.service;
