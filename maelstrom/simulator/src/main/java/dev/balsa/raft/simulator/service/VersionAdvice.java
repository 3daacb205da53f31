// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.lint.KeptJar;
import dev.balsa.raft.spi.MachineControl;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What to correct after a failure before the raise. That depends on whether the machine's own code
 * runs then, with version guards, or a source copy of the earlier release, or its kept jar.
 */
@NullMarked
public final class VersionAdvice {
  private static final String SAME_JAR =
      "both run the kept release before the raise, so look for a value that is not deterministic, or for a setting that only the new constructor makes";

  private VersionAdvice() {}

  /** For a machine that differs from the old release at the version in use. */
  public static String ofDifference(TypedMachine<?, ?> machine) {
    if (KeptJar.isBeforeRaise(machine)) {
      return SAME_JAR;
    }
    String copy = runningCopy(machine);
    return copy == null
        ? ReferenceCheck.ASK_VERSION
        : "until the version is raised, the copy %s runs, and must behave as the old release; look for an edit in it, or in a helper outside its package"
            .formatted(copy);
  }

  /** For a difference that may come from the time before the raise. */
  static String ofEarlierDifference(TypedMachine<?, ?> machine) {
    if (KeptJar.versionIn(machine) > 0) {
      return "or the old and the new members differ; " + SAME_JAR;
    }
    return machine.machineControl().orElseThrow().earlierReleases().isEmpty()
        ? "or the new code changes the state differently from the old before the raise; ask version() first"
        : "or the copy that runs before the raise is not the old release; look for an edit in it, or in a helper outside its package";
  }

  /**
   * For a step that has failed below the supported version.
   *
   * @param isInRead whether a query or an invariant has failed, rather than a command or a timer
   */
  public static String ofFailure(TypedMachine<?, ?> machine, boolean isInRead) {
    if (KeptJar.isBeforeRaise(machine)) {
      return ofFailureBeforeRaise(machine.machineControl().orElseThrow(), isInRead);
    }
    String copy = runningCopy(machine);
    String consequence =
        copy == null
            ? "new code must ask version() first"
            : isInRead
                ? "commands ran in the copy %s. Queries and invariants always run the new code: mark a new query with @Since, and let others ask version()"
                    .formatted(copy)
                : "the last step ran in the copy " + copy;
    return "The group was still at version %s, as it is from a deploy until the raise, so %s.\nIf all your clusters are above version %1$s, and no log or backup is older, raise the number that you pass to fromVersion instead."
        .formatted(machine.machineControl().orElseThrow().version(), consequence);
  }

  private static String ofFailureBeforeRaise(MachineControl control, boolean isInRead) {
    String cause =
        isInRead
            ? "The kept release answers a query only through a handler with withPreviousRelease, and only if it can decode it. Other queries run the new code on the old schema, so mark a new one with @Since(%s)."
                .formatted(control.supportedVersion())
            : "The last step ran in the kept release, with this build's libraries.";
    return "The group was still at version %s, as it is from a deploy until the raise. %s\nIf the deployed release has this fault too, deploy a hotfix and keep that, or leave out the upgrade with fromVersion(%s)."
        .formatted(control.version(), cause, control.supportedVersion());
  }

  /** The class of the copy that runs commands now; null if the machine itself does. */
  private static @Nullable String runningCopy(TypedMachine<?, ?> machine) {
    MachineControl control = machine.machineControl().orElseThrow();
    String running = null;
    for (Object copy : control.earlierReleases()) {
      var ofCopy = ((TypedMachine<?, ?>) copy).machineControl().orElseThrow();
      running =
          control.version() <= ofCopy.supportedVersion() ? copy.getClass().getName() : running;
    }
    return running;
  }
}
