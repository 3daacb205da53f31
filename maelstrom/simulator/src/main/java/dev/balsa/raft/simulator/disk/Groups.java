// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.simulator.check.Checkers;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Keeps one set of {@link Checkers} for each founding of each group. */
@NullMarked
public final class Groups {
  /** Receives the first violation of a founding, which is not checked any further. */
  public interface Violations {
    void on(long group, Set<Founding> foundings, Property property, String detail);
  }

  /** One life of a group. Leaders may draw several founding ids before one commits. */
  public final class Life {
    private final Set<Founding> foundings = new LinkedHashSet<>();
    private final Checkers checkers;

    private Life(long group) {
      Verdict verdict =
          new Verdict((property, detail) -> violations.on(group, foundings, property, detail));
      checkers = new Checkers(options, verdict, false);
      checkers.configurations().begin(Membership.NONE);
    }

    public Checkers checkers() {
      return checkers;
    }

    private boolean hasCommitted() {
      return checkers.committed().highestCommit() > 0;
    }
  }

  private static final class Group {
    final List<Life> lives = new ArrayList<>();

    /** By member id: how many logs it has had. */
    final Map<Long, Long> logs = new TreeMap<>();

    long highestTerm;

    /** Its life in a cluster that was founded on a backup; null before the first leader. */
    @Nullable Life restored;
  }

  private final NodeOptions options;
  private final Violations violations;
  private final Map<Long, Group> groups = new TreeMap<>();

  /** By member id: the incarnations that it has started with. */
  private final Map<Long, Set<Long>> incarnations = new TreeMap<>();

  private boolean mayBeFoundedTwice;
  private boolean allowsRecoveries;
  private boolean isRestored;

  public Groups(NodeOptions options, Violations violations) {
    this.options = options;
    this.violations = violations;
  }

  private Group group(long id) {
    return groups.computeIfAbsent(id, any -> new Group());
  }

  /** Otherwise a second founding is a violation, unless some member has lost a log of the group. */
  public void allowSecondFoundings() {
    mayBeFoundedTwice = true;
  }

  /** From now on the operator may recover groups. A recovery skips terms and indexes. */
  public void allowRecoveries() {
    allowsRecoveries = true;
  }

  /** From now on the hosts are a new cluster, whose groups begin with a backup's state. */
  public void onClusterRestored() {
    isRestored = true;
  }

  public boolean allowsRecoveries() {
    return allowsRecoveries;
  }

  /** In how many terms of all groups a member has led. */
  public long leaders() {
    return groups.values().stream()
        .flatMap(group -> group.lives.stream())
        .mapToLong(life -> life.checkers.elections().leaders())
        .sum();
  }

  public void onStarted(MemberId self) {
    incarnations.computeIfAbsent(self.id(), any -> new TreeSet<>()).add(self.incarnation());
  }

  /** Whether the member has had another log of the group, or another data directory. */
  public boolean hasHadAnother(long group, long member) {
    return group(group).logs.getOrDefault(member, 0L) > 1
        || incarnations.getOrDefault(member, Set.of()).size() > 1;
  }

  /** A log of this member that owes nothing for what its earlier ones have promised. */
  public Observed newLog(long group, long member) {
    return new Observed(member, group(group).logs.merge(member, 1L, Long::sum) - 1);
  }

  /**
   * Where a replica without a founding belongs. Null after the first commit: it may then join the
   * group or found it again, and is watched from the entry that shows which.
   */
  public @Nullable Life unfounded(long group, Observed log) {
    List<Life> lives = group(group).lives;
    Life first = lives.isEmpty() ? newLife(group) : lives.get(0);
    return first.hasCommitted() || log.isLater() ? null : first;
  }

  /**
   * Where a replica belongs that takes this configuration's founding.
   *
   * @param current where it has belonged so far
   * @param before the configuration that it had
   */
  public Life founded(long id, Membership next, @Nullable Life current, Membership before) {
    Founding founding = next.founding();
    Group group = group(id);
    for (Life life : group.lives) {
      if (life.foundings.contains(founding)) {
        return life;
      }
    }
    if (isRestored && before.founding().isNone() && Founding.generationOf(founding.index()) > 0) {
      Life restored = group.restored;
      if (restored == null) {
        restored = newLife(id);
        restored.checkers.configurations().beginRestored(before, founding.index() - 1);
        group.restored = restored;
      }
      restored.foundings.add(founding);
      return restored;
    }
    if (Founding.generationOf(founding.index()) > 0) {
      if (!allowsRecoveries) {
        violations.on(
            id, Set.of(founding), Property.FOUNDING, "it is recovered without an operator");
      }
      Life recovered = newLife(id);
      recovered.foundings.add(founding);
      recovered.checkers.configurations().beginRecovered(next);
      return recovered;
    }
    boolean mustBeFoundedOnce =
        !mayBeFoundedTwice && group.logs.values().stream().allMatch(count -> count == 1);
    // A delayed vote can elect a leader after a later term has committed. That leader draws a
    // founding id too, but can never commit it, which the checkers of the same life verify.
    // After a lost log, a leader of an older term can also begin a real second founding.
    if (mustBeFoundedOnce
        && current != null
        && next.id().term() < current.checkers.committed().firstCommitTerm()) {
      current.foundings.add(founding);
      return current;
    }
    Life life = current == null || current.hasCommitted() ? newLife(id) : current;
    if (mustBeFoundedOnce && group.lives.stream().anyMatch(Life::hasCommitted)) {
      violations.on(
          id, Set.of(founding), Property.FOUNDING, "it is founded again, and no log was lost");
    }
    life.foundings.add(founding);
    life.checkers.configurations().begin(before);
    return life;
  }

  private Life newLife(long id) {
    Life life = new Life(id);
    life.checkers.terms().onTerm(group(id).highestTerm);
    group(id).lives.add(life);
    return life;
  }

  /** A replica that has no founding yet can pass its term to any of them. */
  public void onTerm(long id, @Nullable Life own, long term) {
    Group group = group(id);
    group.highestTerm = Math.max(group.highestTerm, term);
    for (Life life : group.lives) {
      if (!life.equals(own)) {
        life.checkers.terms().onTerm(term);
      }
    }
  }
}
