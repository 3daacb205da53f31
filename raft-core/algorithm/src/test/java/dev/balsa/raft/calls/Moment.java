// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.calls;

import static dev.balsa.raft.testkit.TestNode.id;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The situations in which a host can find member 1, each with a check that it was reached. */
enum Moment {
  OUTSIDER(() -> TestNode.outsider(1).start(), at -> !at.membership().contains(1)),
  NO_LEADER(() -> TestNode.member(1, 3).start(), at -> at.leader() == 0),
  FOLLOWER(Moment::follower, at -> at.appliedIndex() == 2),
  LEARNER(Moment::learner, at -> at.leader() == 2 && !at.membership().isVoter(1)),
  READING_OLD_ENTRIES(Moment::readingOldEntries, at -> at.appliedIndex() == 0),
  PRE_CANDIDATE(() -> follower().campaign(), at -> at.role() == RoleType.PRE_CANDIDATE),
  CANDIDATE(Moment::candidate, at -> at.role() == RoleType.CANDIDATE),
  NEW_LEADER(() -> TestNode.member(1, 3).start().becomeLeader(), Moment::leads),
  LEADER(Moment::leader, at -> leads(at) && at.appliedIndex() == 1),
  SOLE_VOTER(() -> TestNode.member(1, 1).start().becomeLeader(), Moment::leads),
  LEADER_WITH_LEASES(Moment::leased, at -> at.membership().leaseReads().isOn()),
  TRANSFERRING(Moment::transferring, at -> at.transferee() == 3),
  LEADER_REMOVING_ITSELF(
      () -> changing(MembershipChange.none().remove(1)), at -> !at.membership().contains(1)),
  LEADER_DEMOTING_ITSELF(
      () -> changing(MembershipChange.none().demote(1)), at -> !at.membership().isVoter(1)),
  JOINT_LEADER(Moment::joint, at -> leads(at) && at.membership().isJoint()),
  JOINT_FOLLOWER(() -> deposed(joint()), at -> !leads(at) && at.membership().isJoint()),
  FETCHING_SNAPSHOT(() -> offered(follower()), at -> at.snapshotIndex() == 0),
  SNAPSHOT_RECEIVED(() -> installed(follower().holdReadies(true)), Moment::awaitsRestore),
  WRITING_SNAPSHOT(() -> installed(follower().holdWrites(true)), Moment::awaitsRestore),
  RESTORING_SNAPSHOT(() -> installed(follower().holdApplies(true)), Moment::awaitsRestore),
  LEADER_RESTORING_SNAPSHOT(
      () -> installed(follower().holdApplies(true)).becomeLeader(),
      at -> leads(at) && awaitsRestore(at)),
  REPAIRING(Moment::repairing, at -> at.leader() == 2),
  FOUNDED_LEADER(Moment::founded, at -> leads(at) && !at.membership().founding().isNone()),
  FOUNDED_FOLLOWER(() -> deposed(founded()), at -> !at.membership().founding().isNone()),
  REFOUNDING(() -> refound(founded()), at -> at.membership().isSoleVoter(1)),
  WITHDRAWN(Moment::withdrawn, at -> at.leader() == 0);

  private static final SnapshotMetadata OFFER =
      new SnapshotMetadata(id(1, 9), TestNode.boundVoters(1, 2, 3));

  @SuppressWarnings("ImmutableEnumChecker") // stateless
  private final Supplier<TestNode> setUp;

  @SuppressWarnings("ImmutableEnumChecker") // stateless
  private final Predicate<Status> isReached;

  Moment(Supplier<TestNode> setUp, Predicate<Status> isReached) {
    this.setUp = setUp;
    this.isReached = isReached;
  }

  /** A new member in this situation. */
  TestNode reach() {
    TestNode node = setUp.get();
    if (!isReached.test(node.status())) {
      throw new AssertionError(this + " was not reached: " + node.status());
    }
    return node;
  }

  private static boolean leads(Status status) {
    return status.role() == RoleType.LEADER;
  }

  private static boolean awaitsRestore(Status status) {
    return status.snapshotIndex() > status.appliedIndex();
  }

  private static TestNode follower() {
    return following(TestNode.member(1, 3).start());
  }

  private static TestNode following(TestNode node) {
    return node.receive(node.peer(2).appends(1, id(0, 0), 2, 1, 1, 1));
  }

  private static TestNode learner() {
    return deposed(changing(MembershipChange.none().demote(1)));
  }

  private static TestNode readingOldEntries() {
    TestNode node = TestNode.member(1, 3).terms(1, 1).start().holdFetches(true);
    return node.receive(node.peer(2).beats(1, id(1, 2)));
  }

  private static TestNode candidate() {
    TestNode node = follower().campaign().holdWrites(true);
    return node.receive(node.peer(2).preVotes(2, true));
  }

  private static TestNode leader() {
    return committed(TestNode.member(1, 3).start().becomeLeader());
  }

  private static TestNode committed(TestNode leader) {
    return leader.receive(leader.peer(2).accepts(1, leader.settle().status().last().index()));
  }

  private static TestNode leased() {
    TestNode leader = leader();
    leader.raw().raiseFeatureLevel(LeaseReads.FEATURE_LEVEL);
    committed(leader).raw().proposeLeaseReads(LeaseReads.ofMillis(500));
    return committed(leader);
  }

  private static TestNode transferring() {
    TestNode leader = leader();
    leader.transferTo(3);
    return leader;
  }

  private static TestNode changing(MembershipChange change) {
    TestNode leader = leader();
    leader.change(change);
    return leader;
  }

  private static TestNode joint() {
    return changing(MembershipChange.none().addVoter(Member.of(4, "")).remove(1).remove(3));
  }

  private static TestNode deposed(TestNode leader) {
    return leader.receive(leader.peer(2).beats(2, id(1, 2)));
  }

  private static TestNode offered(TestNode node) {
    node.receive(node.peer(2).offers(1, OFFER)).takeReady();
    return node;
  }

  private static TestNode installed(TestNode node) {
    return offered(node).completeSnapshotFetch(new TestNode.SnapshotFile(OFFER, List.of()));
  }

  private static TestNode repairing() {
    TestNode node = follower();
    node.restoreFromLeader();
    return node;
  }

  private static TestNode founded() {
    TestNode leader = leader();
    leader.raw().setFoundingId(77);
    leader.raw().raiseFeatureLevel(3);
    return committed(committed(leader).tick(1));
  }

  /** Begins the recovery from a lost quorum, which needs a founding. */
  static TestNode refound(TestNode node) {
    Status status = node.status();
    Founding successor = status.membership().founding().successor(status.last().index(), 1);
    Membership next = TestNode.boundVoters(1).withFeatureLevel(3).withFounding(successor);
    node.raw().beginRefounding(next, status.hardState().term() + 1);
    return node.settle();
  }

  private static TestNode withdrawn() {
    TestNode node = follower();
    node.raw().withdraw();
    return node.settle();
  }
}
