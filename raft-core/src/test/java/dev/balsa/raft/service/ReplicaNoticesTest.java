// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.CapturedLog;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReplicaNoticesTest {
  private static final Duration FAST = Duration.ofHours(8);

  /** Each command returns the replicated time in seconds. */
  private static final class Clock extends SumMachine implements Timed, Total {

    @Override
    protected Long apply(Long command, long index) {
      return now().getEpochSecond();
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return Optional.empty();
    }

    @Override
    public void onTime(Instant now) {}
  }

  private final Group group = new Group(null, id -> new Clock());

  private List<String> notices() {
    return Diagnosis.notices(group.reports());
  }

  private long stampAndRun(int seconds) {
    long time = group.await(group.clientOf(group.leader()).propose(0L)).value();
    group.run(Duration.ofSeconds(seconds));
    return time;
  }

  private double lead(long id) {
    return (double) group.gauge(id, "replicated_time_lead_seconds");
  }

  @Test
  void timeThatStaysAheadIsReportedUntilAnOutageHasUsedUpTheLead() {
    stampAndRun(1);
    assertThat(lead(1)).isZero();
    Group.IDS.forEach(id -> group.wallOffsets.put(id, FAST));
    group.run(Duration.ofSeconds(1));
    long jumped = stampAndRun(15);
    assertThat(notices()).isEmpty();

    group.wallOffsets.clear();
    group.run(Duration.ofSeconds(1));
    assertThat(stampAndRun(1)).isGreaterThan(jumped);
    for (long id : Group.IDS) {
      assertThat(lead(id)).isBetween(FAST.toSeconds() - 2.0, FAST.toSeconds() + 1.0);
    }
    assertThat(notices())
        .singleElement()
        .asString()
        .containsPattern("the replicated time of group 1 is up to 28\\d{3} s ahead")
        .contains("runbook.md#replicated-time-is-ahead");

    Group.IDS.forEach(group::crash);
    group.jump(FAST);
    Group.IDS.forEach(group::start);
    stampAndRun(1);
    assertThat(notices()).isEmpty();
  }

  @Test
  void onlyALeadOfAMinuteOnAMajorityIsANotice() {
    stampAndRun(1);
    group.wallOffsets.put(1L, FAST.negated());
    group.wallOffsets.put(2L, Duration.ofSeconds(-55));
    assertThat(lead(1)).isGreaterThan(60);
    assertThat(notices()).isEmpty();

    group.wallOffsets.put(2L, Duration.ofSeconds(-65));
    assertThat(notices()).singleElement().asString().containsPattern("up to 6[45] s ahead");
  }

  @Test
  void aLeadDoesNotHideThatALearnerHasCaughtUp() {
    stampAndRun(1);
    MembershipChange demotion = MembershipChange.none().demote(group.follower());
    group.await(group.nodes.get(group.leader()).changeMembership(demotion));
    Group.IDS.forEach(id -> group.wallOffsets.put(id, FAST.negated()));
    stampAndRun(1);

    assertThat(notices()).hasSize(1);
    assertThat(group.problems())
        .singleElement()
        .satisfies(problem -> assertThat(problem.detail()).isEqualTo("a learner has caught up"));
  }

  @Test
  void aLeaderThatGivesUpItsRestoreSaysSoUntilItsStateIsReplaced() {
    try (CapturedLog log = new CapturedLog()) {
      long former = group.leader();
      group.crash(former);
      List.copyOf(group.nodes.values()).forEach(node -> group.await(node.restoreFromLeader()));
      group.runUntil(
          () -> group.nodes.values().stream().noneMatch(node -> node.condition().isRestoring()));
      long suspect = group.leader();

      assertThat(log.lines("gives up restoreFromLeader()"))
          .singleElement()
          .asString()
          .contains("ERROR", "member " + suspect);
      assertThat(notices())
          .singleElement()
          .asString()
          .contains("group 1: host " + suspect + " gave up", "run 'balsa-admin check'");

      group.start(former);
      group.run(Duration.ofSeconds(2));
      group.await(group.nodes.get(suspect).transferLeadership(former));
      group.await(group.nodes.get(suspect).restoreFromLeader());
      group.runUntil(() -> !group.nodes.get(suspect).condition().isRestoring());
      assertThat(notices()).isEmpty();
    }
  }
}
