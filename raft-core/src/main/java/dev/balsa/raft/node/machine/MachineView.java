// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.machine;

import dev.balsa.raft.spi.StateMachine;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** A replica's state machine. Only a read may ask for the index that it has applied. */
@NullMarked
public record MachineView(StateMachine<?> stateMachine, LongSupplier appliedIndex) {}
