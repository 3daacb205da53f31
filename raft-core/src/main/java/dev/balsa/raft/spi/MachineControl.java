// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import org.jspecify.annotations.NullMarked;

/**
 * The handle by which the host reaches a typed state machine's time, versions and sessions. It has
 * no methods for programs, and only Balsa's typed machines implement it. A class that wraps such a
 * machine passes it on in {@link StateMachine#machineControl}.
 */
@NullMarked
public interface MachineControl {}
