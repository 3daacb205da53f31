// SPDX-License-Identifier: Apache-2.0
package dev.balsa.ci.mixed;

import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Excuse.Total;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * What the checkers expect and the old release is known to lack. A seed ends at such a violation,
 * without its final checks, and is counted. None matches the violation of a split or a lost entry.
 */
@NullMarked
public enum Exemption {
  REPLACED_LOG(
      Total.BOOKKEEPING, "the old release took a torn write for corruption, and replaced its log") {
    @Override
    boolean covers(String violation, OldProcesses old) {
      return find("^Identity: \\w+ (\\d+) .*gives up (an intact log|a log whose term)", violation)
          .stream()
          .anyMatch(member -> old.hasOpenedReorderedDisk(number(member, 1)));
    }
  },

  BLOCKED_GROUP(
      Total.OPERATOR,
      "the old release took a torn entry for corrupt, so no election could drop it") {
    @Override
    boolean covers(String violation, OldProcesses old) {
      return violation.startsWith("Liveness: ")
          && find("m(\\d+) .* corrupt entry at index (\\d+);.* answer: \\[(.*?)]", violation)
              .stream()
              .filter(member -> old.hasOpenedReorderedDisk(number(member, 1)))
              .anyMatch(member -> hasNoCopy(violation, member));
    }
  },

  UNKNOWN_VOTER(
      Total.OPERATOR,
      "an old member that had discarded a write awaited a voter that it did not know") {
    @Override
    boolean covers(String violation, OldProcesses old) {
      // The release cannot ask a voter that was added while the replica was withdrawn.
      String waits = "m(\\d+) .*group (\\d+): .* was discarded; .* the logs of members \\[(.*?)]";
      return violation.startsWith("Liveness: ")
          && find(waits, violation).stream()
              .anyMatch(
                  member -> old.knowsNoneOf(number(member, 1), number(member, 2), ids(member, 3)));
    }
  },

  BLOCKED_LOOP(
      Total.BOOKKEEPING, "status took the blocked event loop of an old host for a network fault") {
    @Override
    boolean covers(String violation, OldProcesses old) {
      String unheard =
          "^Recoverability: no \\[not-replicating] in .*host (\\d+) runs, but its answers";
      return find(unheard, violation).stream()
          .anyMatch(host -> Releases.oldMachines().contains(number(host, 1)));
    }
  },

  UNSEEN_VOTER(
      Total.OPERATOR, "status counted a useless voter, which an old leader does not report") {
    @Override
    boolean covers(String violation, OldProcesses old) {
      String missed = "it does not commit without|status does not name the voter";
      // A new leader must report a useless voter of either release.
      return find("^Tolerance: group (\\d+) .*: (" + missed + ")", violation).stream()
          .anyMatch(group -> old.hasLed(number(group, 1)));
    }
  };

  /** The release that lacks these. A later one gets none of its exemptions. */
  private static final String RELEASE = "ffd1af3";

  private final Total total;
  private final String reason;

  Exemption(Total total, String reason) {
    this.total = total;
    this.reason = reason;
  }

  /** The exemption that covers this violation, if the old processes ran this release. */
  public static Optional<Exemption> of(String violation, String release, OldProcesses old) {
    return Stream.of(values())
        .filter(each -> release.equals(RELEASE) && each.covers(violation, old))
        .findFirst();
  }

  public Total total() {
    return total;
  }

  /** Its name among a seed's marks. */
  public String mark() {
    return Excuse.PREFIX + reason;
  }

  abstract boolean covers(String violation, OldProcesses old);

  /** A group must repair an entry that a member can supply. Only a minority may still be silent. */
  private static boolean hasNoCopy(String violation, MatchResult blocked) {
    long index = number(blocked, 2);
    List<Long> absent = violation.contains("healed quorum") ? ids(blocked, 3) : List.of();
    List<Long> lacking =
        find("without an intact copy: \\[(.*?)]", blocked.group()).stream()
            .flatMap(list -> ids(list, 1).stream())
            .toList();
    return find("m(\\d+) .* log \\d+\\.\\.(\\d+) .*", violation).stream()
        .filter(member -> number(member, 2) >= index && !absent.contains(number(member, 1)))
        // A member names only its first damaged entry, which may be another one.
        .allMatch(
            member ->
                find("entry at index (\\d+)", member.group()).stream()
                    .anyMatch(
                        entry -> number(entry, 1) == index || lacking.contains(number(member, 1))));
  }

  private static List<MatchResult> find(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().toList();
  }

  private static List<Long> ids(MatchResult match, int group) {
    return find("\\d+", match.group(group)).stream().map(id -> number(id, 0)).toList();
  }

  private static long number(MatchResult match, int group) {
    return Long.parseLong(match.group(group));
  }

  @Override
  public String toString() {
    return reason;
  }
}
