// SPDX-License-Identifier: Apache-2.0
package dev.balsa.ci.mixed;

import dev.balsa.raft.simulator.host.Machine;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * What the checkers expect and the old release is known to lack. A seed ends at such a violation,
 * and is counted. None covers a split or a lost entry.
 */
@NullMarked
public enum Exemption {
  REPLACED_LOG("the old release took a torn write for corruption, and replaced its log") {
    @Override
    boolean covers(String violation, OldStarts old) {
      return find("^Identity: \\w+ (\\d+) .*gives up (an intact log|a log whose term)", violation)
          .stream()
          .anyMatch(member -> old.afterReordering.contains(number(member, 1)));
    }
  },

  BLOCKED_GROUP("the old release took a torn entry for corrupt, so no election could drop it") {
    @Override
    boolean covers(String violation, OldStarts old) {
      return violation.startsWith("Liveness: ")
          && find("m(\\d+) .* corrupt entry at index (\\d+);.* answer: \\[(.*?)]", violation)
              .stream()
              .filter(member -> old.afterReordering.contains(number(member, 1)))
              .anyMatch(member -> hasNoCopy(violation, number(member, 2), member.group(3)));
    }
  },

  UNKNOWN_VOTER("a member that was rolled back after it had discarded a write awaited a voter") {
    @Override
    boolean covers(String violation, OldStarts old) {
      // The release cannot ask a voter that was added while the replica was withdrawn.
      return violation.startsWith("Liveness: ")
          && find("m(\\d+) .* was discarded; .* it needs the logs of members", violation).stream()
              .anyMatch(member -> Releases.oldMachines().contains(number(member, 1)));
    }
  },

  BLOCKED_LOOP("status took the blocked event loop of an old host for a network fault") {
    @Override
    boolean covers(String violation, OldStarts old) {
      String unheard =
          "^Recoverability: no \\[not-replicating] in .*host (\\d+) runs, but its answers";
      return find(unheard, violation).stream()
          .anyMatch(host -> Releases.oldMachines().contains(number(host, 1)));
    }
  },

  UNSEEN_VOTER("status counted a useless voter, which the old release does not report") {
    @Override
    boolean covers(String violation, OldStarts old) {
      String missed = "it does not commit without|status does not name the voter";
      return old.exist && !find("^Tolerance: .*: (" + missed + ")", violation).isEmpty();
    }
  };

  /** What the exemptions need to know about one seed's processes of the old release. */
  public static final class OldStarts {
    /** The machines on which one has opened a disk that a power cut had reordered. */
    private final Set<Long> afterReordering = new HashSet<>();

    private boolean exist;

    public void add(Machine machine) {
      exist = true;
      if (machine.disk().volume().wasReordered()) {
        afterReordering.add(machine.id());
      }
    }
  }

  /** The release that lacks these. A later one gets none of its exemptions. */
  private static final String RELEASE = "ffd1af3";

  private final String reason;

  Exemption(String reason) {
    this.reason = reason;
  }

  /** The exemption that covers this violation, if the old processes ran this release. */
  public static Optional<Exemption> of(String violation, String release, OldStarts old) {
    return Stream.of(values())
        .filter(each -> release.equals(RELEASE) && each.covers(violation, old))
        .findFirst();
  }

  abstract boolean covers(String violation, OldStarts old);

  /** A group must repair an entry that a member can supply. Only a minority may still be silent. */
  private static boolean hasNoCopy(String violation, long index, String silent) {
    List<String> absent =
        violation.contains("healed quorum") ? List.of(silent.split(", ")) : List.of();
    return find("m(\\d+) .* log \\d+\\.\\.(\\d+) .*", violation).stream()
        .filter(member -> number(member, 2) >= index && !absent.contains(member.group(1)))
        .allMatch(member -> member.group().contains("entry at index"));
  }

  private static List<MatchResult> find(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().toList();
  }

  private static long number(MatchResult match, int group) {
    return Long.parseLong(match.group(group));
  }

  @Override
  public String toString() {
    return reason;
  }
}
