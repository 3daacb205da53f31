// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.lint.KeptJar;
import org.jspecify.annotations.NullMarked;

/**
 * What to correct after a failure before the raise. That depends on whether the machine's own code
 * runs then, with version guards, or the kept jar of the earlier release.
 */
@NullMarked
public final class VersionAdvice {
  private static final String SAME_JAR =
      "both run the kept release before the raise, so look for a value that is not deterministic, or for a setting that only the new constructor makes";

  private VersionAdvice() {}

  /** For a machine that differs from the old release at the version in use. */
  public static String ofDifference(TypedMachine<?, ?> machine) {
    return KeptJar.isBeforeRaise(machine) ? SAME_JAR : ReferenceCheck.ASK_VERSION;
  }

  /** For a difference that may come from the time before the raise. */
  static String ofEarlierDifference(TypedMachine<?, ?> machine) {
    if (KeptJar.versionIn(machine) > 0) {
      return "or the old and the new members differ; " + SAME_JAR;
    }
    return "or the new code changes the state differently from the old before the raise; ask version() first";
  }

  /**
   * For a step that has failed below the supported version.
   *
   * @param isInRead whether a query or an invariant has failed, rather than a command or a timer
   */
  public static String ofFailure(TypedMachine<?, ?> machine, boolean isInRead) {
    if (KeptJar.isBeforeRaise(machine)) {
      return ofFailureBeforeRaise(TypedControl.find(machine).orElseThrow(), isInRead);
    }
    return "The group was still at version %s, as it is from a deploy until the raise, so new code must ask version() first.\nIf all your clusters are above version %1$s, and no log or backup is older, raise the number that you pass to fromVersion instead."
        .formatted(TypedControl.find(machine).orElseThrow().version());
  }

  private static String ofFailureBeforeRaise(TypedControl control, boolean isInRead) {
    String cause =
        isInRead
            ? "The kept release answers a query only through a handler with withPreviousRelease, and only if it can decode it. Other queries run the new code on the old schema, so mark a new one with @Since(%s)."
                .formatted(control.supportedVersion())
            : "The last step ran in the kept release, with this build's libraries.";
    return "The group was still at version %s, as it is from a deploy until the raise. %s\nIf the deployed release has this fault too, deploy a hotfix and keep that, or leave out the upgrade with fromVersion(%s)."
        .formatted(control.version(), cause, control.supportedVersion());
  }
}
