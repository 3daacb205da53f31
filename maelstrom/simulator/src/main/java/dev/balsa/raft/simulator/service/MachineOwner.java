// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.simulator.check.Observed;
import org.jspecify.annotations.NullMarked;

/** The simulated host that a state machine, a disk and a transport belong to. */
@NullMarked
public interface MachineOwner {
  Observed observed();

  boolean isRunning();

  /** Its state machines, and the faults that they are to meet. */
  HostedMachines hosted();

  /** Runs the action after a delay, unless the host crashes first. */
  void later(long delayNanos, Runnable action);

  /** The host crashes at the end of the current event. */
  void onPowerFailed();
}
