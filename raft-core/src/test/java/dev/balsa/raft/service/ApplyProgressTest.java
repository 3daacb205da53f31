// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.Readiness;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.node.Agent;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The diagnosis of slow and blocked state machines. Each apply agent has a thread of its own. */
@Timeout(300)
@Tag("slow")
class ApplyProgressTest {
  private static final long SLOW = 1;

  private final class Machine extends SumMachine implements Total {
    private final Semaphore permits = new Semaphore(0);

    /** The semaphore's queue cannot tell: a thread stays in it after it has taken its permit. */
    volatile boolean isWaiting;

    void letPass() {
      isWaiting = false;
      permits.release();
    }

    long pass() {
      if (isGated) {
        isWaiting = true;
        permits.acquireUninterruptibly();
      }
      return 0;
    }

    @Override
    protected Long apply(Long amount, long index) {
      return amount == SLOW ? pass() : 0;
    }
  }

  private volatile boolean isGated;
  private final Group group = new Group(null, id -> new Machine());
  private final Map<Long, Thread> threads = new TreeMap<>();

  private Machine machine(long id) {
    return (Machine) group.machines.get(id);
  }

  private void gate() {
    isGated = true;
    group.heldAgent = "apply";
  }

  /** Lets each apply agent run until it is idle, or waits in its machine. */
  private void runApplyAgents() {
    for (long id : group.nodes.keySet()) {
      if (!threads.containsKey(id) || !threads.get(id).isAlive()) {
        Agent apply =
            group.host(id).agents().stream()
                .filter(agent -> agent.name().equals("apply"))
                .findAny()
                .orElseThrow();
        threads.put(id, new Thread(apply::doWork));
        threads.get(id).start();
      }
      Thread thread = threads.get(id);
      while (thread.isAlive() && !machine(id).isWaiting) {
        LockSupport.parkNanos(100_000);
      }
    }
  }

  /** Each second, the given members finish one slow call. */
  private void run(int seconds, List<Long> advancing) {
    for (int i = 0; i < seconds; i++) {
      for (int step = 0; step < 5; step++) {
        group.run(Duration.ofMillis(200));
        runApplyAgents();
      }
      for (long id : advancing) {
        if (machine(id).isWaiting) {
          machine(id).letPass();
        }
      }
      runApplyAgents();
    }
  }

  private void propose(int commands) {
    for (int i = 0; i < commands; i++) {
      var _ = group.clientOf(group.leader()).propose(SLOW);
    }
  }

  private Problem problem() {
    List<Problem> problems = group.problems();
    assertThat(problems).hasSize(1);
    return problems.get(0);
  }

  private long blockedGroups() {
    return group.nodes.keySet().stream().mapToLong(id -> group.gauge(id, "groups_blocked")).sum();
  }

  @AfterEach
  void release() throws InterruptedException {
    isGated = false;
    group.nodes.keySet().forEach(id -> machine(id).letPass());
    for (Thread thread : threads.values()) {
      thread.join();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aGroupIsBlockedOnceEveryReplicaHasBeenInOneCallForAMinute(boolean isQuery) {
    Readiness readiness = Readiness.of(group.nodes.get(group.follower()));
    group.runUntil(readiness::isReady);
    gate();
    if (isQuery) {
      for (long id : Group.IDS) {
        var _ = group.nodes.get(id).read(machine(id)::pass);
      }
    } else {
      propose(1);
    }
    run(55, List.of());
    assertThat(problem().kind()).isEqualTo(ProblemKind.APPLY_STALLED);
    assertThat(problem().next().action()).isEqualTo(Action.WAIT);
    assertThat(blockedGroups()).isZero();

    run(7, List.of());
    assertThat(problem().kind()).isEqualTo(ProblemKind.GROUP_BLOCKED);
    assertThat(problem().kind().severity()).isEqualTo(ProblemKind.Severity.CRITICAL);
    assertThat(problem().next().action()).isEqualTo(Action.RESTART_HOSTS);
    assertThat(Diagnosis.toleratedFailures(group.reports())).isZero();
    assertThat(blockedGroups()).isOne();
    assertThat(readiness.isReady()).isTrue();
    assertThat(Diagnosis.of(group.reports().subList(0, 2), List.of(3L)).problems())
        .as("a host that runs, but has not reported, may serve")
        .noneMatch(problem -> problem.kind() == ProblemKind.GROUP_BLOCKED);

    run(3, Group.IDS);
    assertThat(group.problems()).isEmpty();
    assertThat(blockedGroups()).isZero();
  }

  @Test
  void oneBlockedLeaderIsAWarningThatAdvisesItsRestart() {
    long leader = group.leader();
    gate();
    var _ = group.nodes.get(leader).read(machine(leader)::pass);
    run(62, List.of());

    assertThat(problem().kind()).isEqualTo(ProblemKind.APPLY_STALLED);
    assertThat(problem().next().action()).isEqualTo(Action.RESTART_HOSTS);
    assertThat(problem().hosts()).containsExactly(leader);
    assertThat(blockedGroups()).isZero();
  }

  @Test
  void aLongBatchThatAdvancesNeedsLessLoadAndNoRestart() {
    // A whole burst enters the log only if its type has run before, and was cheap.
    group.await(group.clientOf(group.leader()).propose(0L));
    gate();
    propose(100);
    run(70, Group.IDS);

    assertThat(problem().kind()).isEqualTo(ProblemKind.APPLY_STALLED);
    assertThat(problem().steps()).extracting(Step::action).containsExactly(Action.SEND_LESS);
    assertThat(group.gauge(group.leader(), "groups_replaying")).isZero();
    assertThat(problem().alternatives()).isEmpty();
    assertThat(blockedGroups()).isZero();
  }

  @Test
  void aReplayThatAdvancesIsNeverRestarted() {
    propose(100);
    group.run(Duration.ofSeconds(1));
    group.await(group.clientOf(group.leader()).propose(0L)); // stores the commit index
    long follower = group.follower();
    gate();
    group.crash(follower);
    group.start(follower);
    run(70, List.of(follower));

    assertThat(problem().detail()).contains("do not restart");
    assertThat(problem().steps()).extracting(Step::action).containsExactly(Action.WAIT);
    assertThat(problem().alternatives()).isEmpty();
    assertThat(group.gauge(follower, "groups_apply_stalled")).isOne();
    assertThat(group.gauge(follower, "groups_replaying")).isOne();

    run(6, List.of());
    assertThat(group.gauge(follower, "groups_apply_stalled")).isOne();
    assertThat(group.gauge(follower, "groups_replaying")).isZero();
  }
}
