// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.release;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The texts for a build that lacks the release of its group's application version. Immutable.
 *
 * @param own the build's release for that version; null if it has no code for it
 */
@NullMarked
public record BuildMisfit(int version, ReleaseId stored, @Nullable ReleaseId own) {
  /** What differs. {@code who} is such as "the group runs". */
  public String finding(String who) {
    String has =
        own == null
            ? "no code for that version"
            : "the release %s for that version, which differs in %s"
                .formatted(own.hash(), own.describeDifferences(stored));
    return "%s the release %s at application version %s, but this build has %s"
        .formatted(who, stored.hash(), version, has);
  }

  /**
   * The finding with its remedies.
   *
   * @param accept the value of node.accept-release that lets the build start; empty if none does
   */
  public String refusal(String who, String accept) {

    return "%s. Start the jar that the other members run. To deploy new code, run 'balsa-admin keep-release %s DEPLOYED_JAR' in the project, and build again.%s%s This member's data is kept (see docs/4-operate/runbook.md#wrong-build)"
        .formatted(
            finding(who),
            version,
            own == null ? "" : own.adviceOnLibraries(stored),
            accept.isEmpty()
                ? ""
                : " Only if the others already run this build, the group has halted or the deployed jar is lost, start this build once with --node.accept-release=%s. Then run 'balsa-admin check'."
                    .formatted(accept));
  }
}
