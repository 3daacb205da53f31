// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.TWO_FOUNDINGS;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.model.Founding;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds replicas of one group whose foundings are unrelated, and which of them is the real one.
 * Indexes are no evidence of that, because recoveries and restores raise them on purpose.
 */
@NullMarked
record FoundingRules(GroupView group) {
  /**
   * The replicas of one founding.
   *
   * @param latest the one whose configuration counts
   */
  private record Side(Founding founding, List<Long> hosts, ReplicaReport latest) {
    /** Whether these hosts have been its members, on whatever directories. */
    boolean hasMet(List<Long> others) {
      return others.stream().allMatch(host -> latest.members().getOrDefault(host, 0L) != 0);
    }

    long generation() {
      return Founding.generationOf(founding.index());
    }

    String describe() {
      return "founding %s is on %s, %s a leader"
          .formatted(founding, Step.named("host", hosts), latest.leads() ? "with" : "without");
    }
  }

  boolean findTwoFoundings() {
    List<Side> sides =
        group.current.stream()
            .map(ReplicaReport::founding)
            .filter(founding -> !founding.isNone())
            .distinct()
            .map(this::sideOf)
            .toList();
    if (sides.size() < 2) {
      return false;
    }
    String detail = sides.stream().map(Side::describe).collect(Collectors.joining("; "));
    List<Long> all = group.hosts(each -> !each.founding().isNone());
    Side real = realOf(sides);
    if (sides.stream().map(side -> side.founding.id()).distinct().count() == 1) {
      group.add(
          TWO_FOUNDINGS,
          all,
          "it was recovered twice: " + detail,
          group.step(Action.CHOOSE_HISTORY, all),
          sides.stream()
              .map(side -> losingOthers(group.recoverFrom(side.latest), side))
              .toArray(Step[]::new));
    } else if (real == null) {
      group.add(TWO_FOUNDINGS, List.of(), detail, group.step(Action.FIND_WRONG_DATA, all));
    } else {
      List<Long> others = hostsBeside(real);
      group.add(
          TWO_FOUNDINGS,
          others,
          detail,
          group.step(Action.MOUNT_DATA, others),
          losingOthers(group.step(Action.EMPTY_HOSTS, others), real));
    }
    return true;
  }

  private Side sideOf(Founding founding) {
    Predicate<ReplicaReport> belongs = each -> each.founding().equals(founding);
    ReplicaReport latest =
        group.current.stream().filter(belongs).max(GroupView.LATEST).orElseThrow();
    return new Side(founding, group.hosts(belongs), latest);
  }

  private List<Long> hostsBeside(Side side) {
    return group.hosts(each -> !each.founding().isNone() && !side.hosts.contains(each.host()));
  }

  private Step losingOthers(Step step, Side kept) {
    String others = Step.named("host", hostsBeside(kept));
    return group.lastResort(
        step, "the writes of the founding on " + others + " are lost; 'wal export' saves them");
  }

  /** Null if the evidence does not decide. The catalog knows the real founding of a shard. */
  private @Nullable Side realOf(List<Side> sides) {
    Founding recorded = group.shard == null ? Founding.NONE : group.shard.founding();
    List<Side> real = sides.stream().filter(side -> side.founding.equals(recorded)).toList();
    if (real.isEmpty()) {
      real =
          sides.stream()
              .filter(one -> sides.stream().allMatch(two -> two.equals(one) || outweighs(one, two)))
              .toList();
    }
    return real.size() == 1 ? real.get(0) : null;
  }

  private static boolean outweighs(Side one, Side other) {
    if (!one.hasMet(other.hosts)) {
      return false;
    } else if (other.hasMet(one.hosts)) {
      // A restored copy that has a quorum is as likely a staging service on the wrong hosts.
      return one.latest.leads() && !other.latest.leads() && one.generation() <= other.generation();
    }
    // Emptied founders list the members that they have founded the group without.
    return one.latest.leads()
        || (!other.latest.leads() && other.latest.voters().containsAll(one.hosts));
  }
}
