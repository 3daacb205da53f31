// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import dev.balsa.raft.spi.MachineControl;
import dev.balsa.raft.spi.StateMachine;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Warns of a machine that is more than one version above its source copy, as it is after a
 * forgotten freeze. Its new code would run at the deployed version, which a simulated upgrade from
 * the copy skips.
 */
@NullMarked
public final class CopyScan {
  private CopyScan() {}

  public static void scan(StateMachine<?> machine, Warnings warnings) {
    MachineControl control = machine.machineControl().orElseThrow();
    List<Object> copies = control.earlierReleases();
    // Members check a kept jar against the one that they run, and its raise skips no deployed code.
    if (copies.isEmpty() || KeptJar.versionIn(machine) > 0) {
      return;
    }
    int copied =
        ((StateMachine<?>) copies.get(0)).machineControl().orElseThrow().supportedVersion();
    int supported = control.supportedVersion();
    if (supported > copied + 1) {
      warnings.add(
          new Warning(
              "version %s has only a copy of version %s".formatted(supported, copied),
              "If a release with version %s is deployed, the new code runs its commands before the raise, and can halt the group. Freeze that release from its sources. If one release brings all these versions, allow this warning, and raise straight to %s."
                  .formatted(supported - 1, supported)));
    }
  }
}
