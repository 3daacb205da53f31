// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MembershipChange;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Leadership stops moving when moving does not help. An election timeout is 10 ticks. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are asserted
@Tag("slow")
class UnhelpfulTransferTest {
  private final Map<Long, Integer> stallEnds = new TreeMap<>();
  private TestCluster cluster;
  private TestMember leader;
  private TestMember other;
  private int now;

  private void start(int size) {
    cluster = new TestCluster(size, 1, options -> {});
    cluster.tick(60);
    leader = cluster.leader();
    other = cluster.other(leader);
  }

  private void prefer(TestMember member, int priority) {
    cluster.tickUntilDone(
        leader.node().changeMembership(MembershipChange.none().setPriority(member.id, priority)));
  }

  private long term() {
    return cluster.all().stream().mapToLong(m -> m.status().hardState().term()).max().orElseThrow();
  }

  private void stallWhenReady(Predicate<TestMember> which, int ticks) {
    for (TestMember member : cluster.all().stream().filter(which).toList()) {
      member.onReady =
          term -> {
            member.held.add("apply");
            stallEnds.put(member.id, now + ticks);
          };
    }
  }

  /** Writes twice per election timeout; returns how many terms began. */
  private long run(int ticks) {
    long before = term();
    for (int end = now + ticks; now < end; now++) {
      if (now % 5 == 0) {
        leader.node().propose(Tally.command("a"));
      }
      cluster.tick(1);
      stallEnds.forEach(
          (id, at) -> {
            if (at == now) {
              cluster.member(id).held.clear();
            }
          });
    }
    return term() - before;
  }

  private void cutAllBut(TestMember member, TestMember bridge, boolean inbound) {
    for (TestMember peer : cluster.all()) {
      if (peer != bridge && peer != member) {
        cluster.network.dropSilently(inbound ? peer.id : member.id, inbound ? member.id : peer.id);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"3,70,2", "5,70,2", "3,200,3", "5,400,4"})
  void aStallThatFollowsLeadershipIsWaitedOut(int size, int stallTicks, int terms) {
    start(size);
    stallWhenReady(member -> true, stallTicks);
    leader.node().transferLeadership(other.id);
    assertThat(run(1_000)).isEqualTo(terms);
    assertThat(run(500)).isZero();
    assertThat(cluster.leader().held).isEmpty();

    stallWhenReady(member -> true, 1);
    cluster.leader().held.add("apply");
    assertThat(run(65)).as("a later hung leader leaves as soon as ever").isOne();
  }

  @Test
  void aPreferredLeaderWithAFullDiskFindsASuccessorThatCanWin() {
    start(5);
    prefer(leader, 1);
    cutAllBut(other, leader, true);
    leader.disk.fillUp();
    assertThat(run(60)).as("the failed transfer, the election and the next").isEqualTo(3);
    assertThat(run(100)).isZero();
    assertThat(cluster.leader()).isNotIn(leader, other);
  }

  @Test
  void aPriorityAndAStallDoNotPullAgainstEachOther() {
    start(3);
    stallWhenReady(member -> member == other, 70);
    prefer(other, 1);
    assertThat(run(1_000)).isEqualTo(3);
    assertThat(cluster.leader()).isSameAs(other);
  }

  @ParameterizedTest
  @CsvSource({"5,true", "5,false", "3,true"})
  void aPreferredMemberLeadsOnlyOnceItReachesTheOthers(int size, boolean inbound) {
    start(size);
    cutAllBut(other, leader, inbound);
    prefer(other, 1);
    assertThat(run(300)).isZero();
    cluster.network.healAll();
    assertThat(run(10)).isOne();
    assertThat(cluster.leader()).isSameAs(other);
  }

  @Test
  void theNextPriorityLeadsInPlaceOfOneThatIsCutOff() {
    start(5);
    TestMember second = cluster.other(leader, other);
    TestMember fourth = cluster.other(leader, other, second);
    cluster.network.dropSilently(other.id, fourth.id);
    prefer(other, 2);
    prefer(second, 1);
    assertThat(run(300)).isOne();
    assertThat(cluster.leader()).isSameAs(second);
  }

  @Test
  void aVoterThatIsDownDoesNotKeepLeadershipFromThePreferredMember() {
    start(5);
    cluster.cutOff(cluster.other(leader, other).id);
    prefer(other, 1);
    assertThat(run(40)).isOne();
    assertThat(cluster.leader()).isSameAs(other);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHungLeaderSkipsASuccessorThatCouldNotWin(boolean inbound) {
    start(5);
    TestMember next = cluster.member(leader.id % 5 + 1);
    cutAllBut(next, leader, inbound);
    leader.held.add("apply");
    assertThat(run(70)).isOne();
    assertThat(cluster.leader()).isNotIn(leader, next);
  }

  @Test
  void balancingGivesNothingToAHostThatReachesOnlyOneOther() {
    cluster = new TestCluster(5, 10, options -> options.balanceLeaders(true));
    cluster.tick(100);
    leader = cluster.member(1);
    other = cluster.member(2);
    cluster.cutOff(other.id);
    cluster.tick(100);
    cluster.network.heal(leader.id, other.id);
    cluster.network.heal(other.id, leader.id);
    long terms = terms();
    cluster.tick(300);
    assertThat(terms()).isEqualTo(terms);
    cluster.network.healAll();
    cluster.tick(60);
    assertThat(SleepingCluster.gauge(other, "leaders")).isEqualTo(2);
  }

  private long terms() {
    return leader.nodes.values().stream().mapToLong(n -> n.status().hardState().term()).sum();
  }
}
