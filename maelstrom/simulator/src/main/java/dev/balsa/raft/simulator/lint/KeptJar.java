// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.spi.MachineControl;
import dev.balsa.raft.spi.StateMachine;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** What the test tools ask about the release that a machine runs with runPreviousRelease. */
@NullMarked
public final class KeptJar {
  private KeptJar() {}

  /** The version of the kept release; 0 in a first release, and with a source copy. */
  public static int versionIn(StateMachine<?> machine) {
    return machine
        .machineControl()
        .filter(MachineControl::hasKeptRelease)
        .flatMap(control -> ((StateMachine<?>) control.earlierReleases().get(0)).machineControl())
        .map(MachineControl::supportedVersion)
        .orElse(0);
  }

  /** Whether the machine has a kept release, and its group has not been raised above that. */
  public static boolean isBeforeRaise(StateMachine<?> machine) {
    int kept = versionIn(machine);
    return kept > 0 && machine.machineControl().orElseThrow().version() <= kept;
  }

  /** An unused machine of this one's kept release, as a member with the deployed jar runs it. */
  public static TypedMachine<?, ?> newMachineOf(StateMachine<?> machine) {
    return (TypedMachine<?, ?>)
        Objects.requireNonNull(machine.machineControl().orElseThrow().newKeptMachine());
  }
}
