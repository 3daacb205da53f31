// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.StateMachine;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** What the test tools ask about the release that a machine runs with runPreviousRelease. */
@NullMarked
public final class KeptJar {
  private KeptJar() {}

  /** The version of the kept release; 0 in a first release, and with a source copy. */
  public static int versionIn(StateMachine<?> machine) {
    return TypedControl.find(machine)
        .filter(TypedControl::hasKeptRelease)
        .flatMap(control -> TypedControl.find((StateMachine<?>) control.earlierReleases().get(0)))
        .map(TypedControl::supportedVersion)
        .orElse(0);
  }

  /** Whether the machine has a kept release, and its group has not been raised above that. */
  public static boolean isBeforeRaise(StateMachine<?> machine) {
    int kept = versionIn(machine);
    return kept > 0 && TypedControl.find(machine).orElseThrow().version() <= kept;
  }

  /** An unused machine of this one's kept release, as a member with the deployed jar runs it. */
  public static TypedMachine<?, ?> newMachineOf(StateMachine<?> machine) {
    return (TypedMachine<?, ?>)
        Objects.requireNonNull(TypedControl.find(machine).orElseThrow().newKeptMachine());
  }
}
