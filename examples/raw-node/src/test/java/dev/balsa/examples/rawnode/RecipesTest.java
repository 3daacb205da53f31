// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.MemoryLog;
import dev.balsa.raft.RawNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs the recipes of docs/2-algorithm/pure-core.md for what a host must do itself. */
class RecipesTest {
  private static final LeaseReads LEASES = LeaseReads.ofMillis(500);

  private record Node(RawNode raft, MemoryLog log) {}

  private final List<Node> nodes = new ArrayList<>();
  private final Queue<Message> network = new ArrayDeque<>();
  private RawNode first;
  private long isolated;
  private long nowNanos;

  static void promoteLearners(RawNode raft) {
    Membership membership = raft.status().membership();
    for (Member member : membership.members()) {
      long id = member.id();
      if (member.autoPromote() && !membership.isVoter(id) && raft.isCaughtUp(id)) {
        raft.proposeMembership(MembershipChange.none().promote(id));
      }
    }
  }

  static void followPriorities(RawNode raft) {
    Status status = raft.status();
    Member best = status.membership().member(status.self().id());
    if (best == null || status.transferee() != 0) {
      return;
    }
    for (Member member : status.membership().members()) {
      boolean isEligible = status.membership().isVoter(member.id()) && raft.isCaughtUp(member.id());
      if (isEligible && member.priority() > best.priority()) {
        best = member;
      }
    }
    if (best.id() != status.self().id()) {
      raft.transferLeadership(best.id());
    }
  }

  private void enableLeases(RawNode raft) {
    new Leases(raft, LEASES, () -> nowNanos).configure();
  }

  @BeforeEach
  void electTheFirstMember() {
    List<Member> founders = List.of(Member.of(1, "a"), Member.of(2, "b"), Member.of(3, "c"));
    founders.forEach(founder -> start(Membership.bootstrap(founders)));
    first = nodes.get(0).raft();
    first.campaign();
    run(5, raft -> {});
  }

  @Test
  void promotesOnlyMarkedLearnersThatHaveCaughtUp() {
    start(Membership.NONE);
    start(Membership.NONE);
    first.proposeMembership(
        MembershipChange.none()
            .addLearner(Member.of(4, "d").withAutoPromote())
            .addLearner(Member.of(5, "e")));
    isolated = 4;
    run(50, RecipesTest::promoteLearners);
    isolated = 0;
    run(50, raft -> {});
    assertThat(first.status().membership().learners().toArray()).containsExactly(4, 5);

    run(5, RecipesTest::promoteLearners);
    assertThat(first.status().membership().voters().toArray()).containsExactly(1, 2, 3, 4);
  }

  @Test
  void leadershipMovesToTheReachableVoterWithTheHighestPriority() {
    first.proposeMembership(MembershipChange.none().setPriority(2, 5).setPriority(3, 9));
    isolated = 3;
    run(50, raft -> {});
    assertThat(first.status().leader()).isEqualTo(1);

    run(50, RecipesTest::followPriorities);
    assertThat(first.status().leader()).isEqualTo(2);

    isolated = 0;
    run(50, RecipesTest::followPriorities);
    assertThat(first.status().leader()).isEqualTo(3);
  }

  @Test
  void newClusterGetsALeaseThatEndsWithoutAQuorum() {
    assertThat(first.proposeLeaseReads(LEASES).isAccepted()).as("at feature level 0").isFalse();

    run(20, this::enableLeases);
    assertThat(leaseHolders()).containsExactly(1L);
    assertThat(new Leases(first, LEASES, () -> nowNanos).readIndex())
        .hasValue(first.status().hardState().commit());

    isolated = 1;
    run(6, this::enableLeases);
    assertThat(leaseHolders()).isEmpty();

    run(50, this::enableLeases);
    assertThat(leaseHolders()).hasSize(1).doesNotContain(1L);
  }

  private List<Long> leaseHolders() {
    return nodes.stream()
        .map(Node::raft)
        .filter(raft -> new Leases(raft, LEASES, () -> nowNanos).readIndex().isPresent())
        .map(raft -> raft.status().self().id())
        .toList();
  }

  private void start(Membership membership) {
    long id = nodes.size() + 1L;
    MemoryLog log = new MemoryLog(membership);
    RaftConfig config = RaftConfig.builder(new MemberId(id, 100 + id)).build();
    nodes.add(new Node(new RawNode(config, log.recover(), 0), log));
  }

  /** Lets ticks of 100 ms pass. Every member runs the recipe after each. */
  private void run(int ticks, Consumer<RawNode> recipe) {
    for (int tick = 0; tick < ticks; tick++) {
      nowNanos += 100_000_000;
      for (Node node : nodes) {
        node.raft().observeClock(nowNanos);
        node.raft().tick();
        recipe.accept(node.raft());
        handleReadies(node);
      }
      while (!network.isEmpty()) {
        Message message = network.remove();
        if (message.from() != isolated && message.to() != isolated) {
          Node node = nodes.get((int) message.to() - 1);
          node.raft().step(message);
          handleReadies(node);
        }
      }
    }
  }

  private void handleReadies(Node node) {
    RawNode raft = node.raft();
    raft.observeClock(nowNanos);
    while (raft.hasReady()) {
      Ready ready = raft.ready();
      network.addAll(ready.messages());
      node.log().write(ready.persist());
      network.addAll(ready.messagesAfterPersist());
      raft.onPersisted(ready.number());
      ready.committed().forEach(entry -> raft.onApplied(entry.index()));
      ready.fetches().forEach(f -> raft.onFetched(f, node.log().read(f.range(), f.maxBytes())));
      raft.observeClock(nowNanos);
    }
  }
}
