// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MembershipChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A machine on bytes that gets more commands at once than it applies in a second. */
class LongBatchTest {
  private final TestCluster cluster = new TestCluster(1, 2, options -> options.inboxCapacity(2000));
  private final TestMember member = cluster.leader();
  private final Tally slow = member.machines.get(1L);

  private CompletableFuture<Integer> propose(long group, String command) {
    return member.nodes.get(group).propose(Tally.command(command));
  }

  private List<CompletableFuture<Integer>> proposeMany(int count) {
    cluster.tick(60);
    return IntStream.range(0, count).mapToObj(i -> propose(1, "c" + i)).toList();
  }

  @Test
  void itIsAnsweredInPartsAndInOrder() {
    var results = proposeMany(200);
    List<Long> answered = new ArrayList<>();
    slow.beforeApply =
        () -> {
          answered.add(results.stream().filter(CompletableFuture::isDone).count());
          cluster.pass(Duration.ofSeconds(5));
        };
    cluster.settle();

    assertThat(answered).hasSizeGreaterThan(2).isSorted().doesNotHaveDuplicates();
    assertThat(results.stream().map(CompletableFuture::join))
        .containsExactlyElementsOf(IntStream.rangeClosed(1, 200).boxed().toList());
  }

  @Test
  void aFailureInOnePartEndsTheCommandsOfAllLaterParts() {
    // After cheap commands the whole burst enters the log. After a slow batch it is applied in
    // parts.
    cluster.tickUntilDone(proposeMany(999).get(998));
    slow.beforeApply = () -> cluster.pass(Duration.ofMillis(100));
    cluster.tickUntilDone(propose(1, "slow"));
    var results = proposeMany(200);
    slow.poison = "c150";
    slow.beforeApply = () -> cluster.pass(Duration.ofSeconds(5));
    cluster.settle();

    assertThat(results.get(0)).isCompletedWithValue(1001);
    assertThat(slow.commands()).hasSize(1150);
    for (var later : results.subList(150, 200)) {
      assertThat(later)
          .failsWithin(Duration.ZERO)
          .withThrowableThat()
          .withCauseInstanceOf(OutcomeUnknownException.class);
    }
  }

  @Test
  void aSlowGroupRefusesOnlyItsOwnCalls() {
    var results = proposeMany(300);
    List<CompletableFuture<Integer>> own = new ArrayList<>();
    List<CompletableFuture<Integer>> others = new ArrayList<>();
    slow.beforeApply =
        () -> {
          if (!results.get(299).isDone()) {
            own.add(propose(1, "late"));
            others.add(propose(2, "other"));
            cluster.pass(Duration.ofSeconds(3));
          }
        };
    cluster.settle();

    assertThat(own).anyMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(others).allSatisfy(other -> assertThat(other).isCompleted());
    assertThat(results).allSatisfy(result -> assertThat(result).isCompleted());
  }

  @Test
  void aFullInboxStillTakesAMembershipChange() {
    assertThat(proposeMany(2000).get(1999)).isCompletedExceptionally();
    var change = member.node().changeMembership(MembershipChange.none().setPriority(member.id, 1));
    cluster.tickUntilDone(change);
    assertThat(change).isCompleted();
  }
}
