// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.simulator.check.Quorums;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/** A change of membership in the making, and who will be what when it is done. */
public final class MembershipPlan {
  private final Membership from;
  private final TreeSet<Long> voters = new TreeSet<>();
  private final TreeSet<Long> learners = new TreeSet<>();
  private final TreeSet<Long> touched = new TreeSet<>();
  private MembershipChange change = MembershipChange.none();

  public MembershipPlan(Membership from) {
    this.from = from;
    Arrays.stream(from.voters().toArray()).forEach(voters::add);
    Arrays.stream(from.learners().plus(from.learnersNext()).toArray()).forEach(learners::add);
  }

  private static IdSet ids(TreeSet<Long> set) {
    return IdSet.of(set.stream().mapToLong(Long::longValue).toArray());
  }

  /** What is to be changed. */
  public Membership from() {
    return from;
  }

  /** The steps so far. */
  MembershipChange change() {
    return change;
  }

  public boolean isEmpty() {
    return change.steps().isEmpty();
  }

  /** Who will vote. */
  public IdSet voters() {
    return ids(voters);
  }

  /** Who will learn. */
  public IdSet learners() {
    return ids(learners);
  }

  /** The learners that the leader may promote unasked. */
  private IdSet promotable() {
    TreeSet<Long> ids = new TreeSet<>();
    from.members().stream().filter(Member::autoPromote).forEach(each -> ids.add(each.id()));
    for (MembershipChange.Step step : change.steps()) {
      if (step instanceof MembershipChange.AddLearner add && add.member().autoPromote()) {
        ids.add(add.id());
      }
    }
    ids.retainAll(learners);
    return ids(ids);
  }

  /** Whether these members are a majority afterwards, whichever learners the leader promotes. */
  boolean hasMajority(LongPredicate members) {
    long[] missing = Arrays.stream(promotable().toArray()).filter(members.negate()).toArray();
    return Quorums.isMajority(voters().plus(IdSet.of(missing)), members);
  }

  /** Whether these members stay a majority if each other learner takes the vote of one of them. */
  boolean hasMajorityAfterSwaps(LongPredicate members) {
    long others = learners.stream().filter(id -> !members.test(id)).count();
    return voters.stream().filter(members::test).count() - others > voters.size() / 2;
  }

  public int size() {
    return voters.size() + learners.size();
  }

  /** Those whom a step concerns. */
  Set<Long> touched() {
    return touched;
  }

  /** Those whom no step concerns yet; a change has at most one for each. */
  public IdSet untouched(IdSet of) {
    return IdSet.of(Arrays.stream(of.toArray()).filter(id -> !touched.contains(id)).toArray());
  }

  public void addVoter(Member member) {
    voters.add(member.id());
    and(member.id(), change.addVoter(member));
  }

  public void addLearner(Member member) {
    learners.add(member.id());
    and(member.id(), change.addLearner(member));
  }

  public void promote(long id) {
    learners.remove(id);
    voters.add(id);
    and(id, change.promote(id));
  }

  public void demote(long id) {
    voters.remove(id);
    learners.add(id);
    and(id, change.demote(id));
  }

  public void remove(long id) {
    voters.remove(id);
    learners.remove(id);
    and(id, change.remove(id));
  }

  public void describe(long id, String context) {
    and(id, change.updateContext(id, context));
  }

  private void and(long id, MembershipChange longer) {
    touched.add(id);
    change = longer;
  }
}
