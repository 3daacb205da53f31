// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.Findings;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The checks that follow new commands, in virtual time with ticks of one second. */
class EarlyCheckTest {
  record State(long total, String padding) {}

  private class Machine extends TypedStateMachine<Long, Long, State> implements Total {
    private final String rejection = deployedRejection;
    long total;
    String padding = "";
    Runnable onView = () -> {};

    Machine() {
      super(Codec.LONG, Codec.LONG, Codec.of(State.class));
      if (isBinding) {
        requireEqualState();
      }
    }

    @Override
    public long total() {
      return total;
    }

    @Override
    protected Long apply(Long amount, long index) {
      if (amount < 0) {
        throw RejectedException.of("negative", rejection);
      }
      total += amount;
      return amount;
    }

    @Override
    protected State state() {
      onView.run();
      return new State(total, padding);
    }

    @Override
    protected void restoreState(State state) {
      total = state.total();
      padding = state.padding();
    }
  }

  private final class BySnapshot extends Machine implements Checked {
    @Override
    public Snapshot canonicalState() {
      return snapshot();
    }
  }

  private final NodeOptions.Builder options =
      NodeOptions.builder()
          .stateCheckInterval(Duration.ZERO)
          .earlyStateCheckInterval(Duration.ofMinutes(1))
          .tick(Duration.ofSeconds(1))
          .requestTimeout(Duration.ofSeconds(50));
  private String deployedRejection = "too low";
  private boolean isBinding = true;
  private Group group;
  private int keys;

  private void start() {
    start(null, id -> new Machine());
  }

  private void start(Path directory, Function<Long, Total> machines) {
    group = new Group(directory, machines, RaftHost.supportedFeatureLevel(), options.build());
    group.run(Duration.ofSeconds(10));
  }

  private Machine machine(long id) {
    return (Machine) group.machines.get(id);
  }

  private Findings findings() {
    return machine(group.leader()).checks.findings();
  }

  private void write() {
    group.await(group.clientOf(group.leader()).proposeOnce("key " + keys++, 1L));
  }

  private void writeAndWait() {
    write();
    group.run(Duration.ofMinutes(2));
  }

  private void writeFor(Duration time) {
    for (long i = 0; i < time.toSeconds() / 10; i++) {
      write();
      group.run(Duration.ofSeconds(10));
    }
  }

  private void restart(long id) {
    group.crash(id);
    group.start(id);
    group.run(Duration.ofSeconds(30));
  }

  private long checks() {
    return group.nodes.values().stream()
        .mapToLong(node -> node.metrics().stateChecks.value())
        .sum();
  }

  private void assertHealthy() {
    assertThat(group.problems()).isEmpty();
    for (RaftNode<?> node : group.nodes.values()) {
      assertThat(group.gauge(node.self().id(), "groups_diverged")).isZero();
      assertThat(node.metrics().stateCheckWarnings.value()).isZero();
    }
  }

  @Test
  void theyAreOnUnlessAnIntervalIsSet() {
    Duration same = Duration.ofHours(6);
    assertThat(
            List.of(
                NodeOptions.builder(),
                NodeOptions.builder().preset(),
                NodeOptions.builder().preset().stateCheckInterval(same),
                NodeOptions.builder().stateCheckInterval(same).preset()))
        .map(each -> each.build().earlyStateCheckInterval().toSeconds())
        .containsExactly(60L, 60L, 0L, 0L);
  }

  @Test
  void aSplitIsReportedWithinTwoMinutesWithTheLastEqualIndex() {
    start();
    writeAndWait();
    String lastEqual = "last found equal at index " + findings().index();
    long odd = group.follower();
    group.crash(odd);
    writeAndWait(); // an incomplete check does not count as equal
    group.start(odd);
    group.run(Duration.ofSeconds(10));
    machine(odd).total++;
    try (CapturedLog log = new CapturedLog()) {
      writeAndWait();
      assertThat(log.text()).contains("the replicas differ", lastEqual);
    }
    assertThat(group.leaderNode().oddMembers()).containsExactly(odd);
    assertThat(group.gauge(1, "groups_diverged")).isOne();
    assertThat(group.problems()).singleElement().asString().contains("replicas-differ", lastEqual);

    writeAndWait();
    assertThat(checks()).as("none during the repair").isEqualTo(3);
  }

  @Test
  void aBusyGroupIsCheckedQuietlyAndAnIdleOneNotAtAll() {
    start();
    group.run(Duration.ofMinutes(3));
    assertThat(checks()).isZero();
    try (CapturedLog log = new CapturedLog()) {
      writeFor(Duration.ofMinutes(6));
      group.run(Duration.ofMinutes(2));
      assertThat(log.text()).doesNotContain("state check");
    }
    long whileBusy = checks();
    assertThat(whileBusy).isBetween(5L, 7L);
    group.run(Duration.ofMinutes(5));
    assertThat(checks()).isEqualTo(whileBusy);
    assertHealthy();
    assertThat(Diagnosis.notices(group.reports())).isEmpty();
  }

  @Test
  void commandsBeforeARestartAreChecked() {
    start();
    write();
    machine(3).total++;
    group.run(Duration.ofSeconds(2));
    group.nodes.values().forEach(node -> group.await(node.takeSnapshot()));
    group.restartAll();
    group.run(Duration.ofMinutes(2));
    assertThat(group.leaderNode().oddMembers()).containsExactly(3L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeployThatRewordsARejectionIsOnlyANotice(boolean hashesSnapshot) {
    start(null, id -> hashesSnapshot ? new BySnapshot() : new Machine());
    deployedRejection = "the amount must not be negative";
    for (long id : Group.IDS) {
      group.await(group.nodes.get(id).takeSnapshot());
      restart(id);
      assertThat(group.failureOf(group.clientOf(group.leader()).proposeOnce("bad " + id, -1L)))
          .isInstanceOf(RejectedException.class);
      group.run(Duration.ofMinutes(2));
      assertHealthy();
      assertThat(Diagnosis.notices(group.reports()))
          .singleElement()
          .asString()
          .contains("only the sessions differ");
    }
    machine(2).total++;
    writeAndWait();
    assertThat(group.leaderNode().oddMembers())
        .as("the sessions hide no split")
        .containsExactly(2L);
  }

  @Test
  void eachHostLogsOnceThatTheyAreOff() {
    options.stateCheckInterval(Duration.ofHours(1));
    try (CapturedLog log = new CapturedLog()) {
      start();
      writeAndWait();
      assertThat(log.text()).containsOnlyOnce("member 2: no group gets early state checks");
    }
  }

  private void rewordOnOneMemberUntilTheScheduledCheck() {
    options.stateCheckInterval(Duration.ofMinutes(2));
    start();
    deployedRejection = "the amount must not be negative";
    restart(3);
    group.failureOf(group.clientOf(group.leader()).proposeOnce("bad", -1L));
    group.run(Duration.ofMinutes(5));
  }

  @Test
  void aRewordedRejectionIsOnlyANoticeInAScheduledCheckToo() {
    rewordOnOneMemberUntilTheScheduledCheck();
    assertHealthy();
    assertThat(findings().epochMillis()).as("the schedule advances").isPositive();
    assertThat(Diagnosis.notices(group.reports()))
        .singleElement()
        .asString()
        .contains("only the sessions differ on host 3");

    machine(2).total++;
    group.run(Duration.ofMinutes(5));
    assertThat(group.leaderNode().oddMembers())
        .as("the sessions hide no split")
        .containsExactly(2L);
  }

  @Test
  void withoutABindingStateAScheduledCheckGoesByTheSessions() {
    isBinding = false;
    rewordOnOneMemberUntilTheScheduledCheck();
    assertThat(RunningNode.of(group.leaderNode()).undecidedMembers()).containsExactly(3L);
    assertThat(group.leaderNode().oddMembers()).isEmpty();
  }

  @Test
  void aDeployCanMakeTheStateBinding() {
    isBinding = false;
    start();
    isBinding = true;
    for (long id : Group.IDS) {
      restart(id);
      writeAndWait();
      assertHealthy();
    }
    assertThat(group.await(group.leaderNode().checkState()).verdict())
        .isEqualTo(StateCheck.Verdict.EQUAL);
  }

  @Test
  void aStateThatIsNotBindingIsANoticeUntilAnyMemberFindsItEqual() {
    isBinding = false;
    start();
    machine(3).total++;
    try (CapturedLog log = new CapturedLog()) {
      writeAndWait();
      writeAndWait();
      assertThat(log.text()).containsOnlyOnce("may have diverged");
    }
    assertThat(group.problems()).isEmpty();
    assertThat(group.leaderNode().metrics().stateCheckWarnings.value()).isEqualTo(2);
    assertThat(Diagnosis.notices(group.reports()))
        .singleElement()
        .asString()
        .contains("state() differs on host 3");

    machine(3).total--;
    group.await(group.nodes.get(group.follower()).checkState());
    assertThat(Diagnosis.notices(group.reports())).isEmpty();
  }

  @Test
  void theyDoNotPostponeTheRegularCheck() {
    options.stateCheckInterval(Duration.ofHours(6)).earlyStateCheckInterval(Duration.ofSeconds(10));
    start();
    writeFor(Duration.ofSeconds(30));
    assertThat(checks()).isPositive();
    assertThat(findings().epochMillis()).isZero();
    writeFor(Duration.ofMinutes(10));
    long regular = findings().epochMillis();
    writeAndWait();
    assertThat(findings().epochMillis()).isPositive().isEqualTo(regular);
  }

  @Test
  void theNextCheckWaitsAHundredTimesAsLongAsTheLastTook() {
    start();
    write();
    machine(group.leader()).onView =
        () -> {
          group.tickOnly();
          group.tickOnly();
        };
    group.runUntil(() -> checks() == 1);
    writeFor(Duration.ofSeconds(190));
    assertThat(checks()).isOne();
    writeFor(Duration.ofSeconds(20));
    assertThat(checks()).isEqualTo(2);
  }

  @Test
  void aLargeStateOnTheHeapGetsNoneAlsoAfterARestart() {
    start();
    write();
    Group.IDS.forEach(id -> machine(id).padding = "x".repeat(5 << 20));
    try (CapturedLog log = new CapturedLog()) {
      writeAndWait();
      writeAndWait();
      writeAndWait();
      assertThat(log.text()).containsOnlyOnce("gets no early state checks, because its state has");
    }
    assertThat(checks()).as("the first finds out the size").isOne();

    group.nodes.values().forEach(node -> group.await(node.takeSnapshot()));
    group.restartAll();
    writeAndWait();
    assertThat(checks()).isZero();
  }

  @Test
  void aLargeDatabaseGetsNone(@TempDir Path directory) throws IOException {
    start(directory, id -> new Total.Durable(directory.resolve("db" + id)));
    Path data = directory.resolve("member" + group.leader() + "/group-1/data");
    Path large = Files.createDirectories(data).resolve("large");
    try (RandomAccessFile sparse = new RandomAccessFile(large.toFile(), "rw")) {
      sparse.setLength(513L << 20);
    }
    writeAndWait();
    assertThat(checks()).isZero();
    Files.delete(large);
    group.run(Duration.ofMinutes(2));
    assertThat(checks()).isOne();
  }

  @Test
  void manyGroupsTakeTurnsAndThenSleep() {
    start();
    Members members = Members.none().and(1, "m1", "").and(2, "m2", "").and(3, "m3", "");
    List<RaftNode<Applied<Long>>> others = new ArrayList<>();
    for (long id = 2; id <= 11; id++) {
      others.add(group.await(group.host(1).groupAsync(id, new Machine(), members)));
      group.await(group.host(2).groupAsync(id, new Machine(), members));
      group.await(group.host(3).groupAsync(id, new Machine(), members));
    }
    group.run(Duration.ofSeconds(40));
    others.forEach(node -> group.await(TypedClient.of(Codec.LONG, node).propose(1L)));
    group.heldAgent = "check";
    group.run(Duration.ofMinutes(2));
    group.heldAgent = "";
    group.run(Duration.ofSeconds(4));
    assertThat(checks()).as("one at a time on each host").isBetween(1L, 3L);
    group.run(Duration.ofMinutes(3));
    assertThat(checks()).isEqualTo(others.size());

    long wakeUps = group.leaderNode().metrics().groupWakeUps.value();
    group.run(Duration.ofMinutes(3));
    assertThat(group.leaderNode().metrics().groupWakeUps.value()).isEqualTo(wakeUps);
    assertThat(group.gauge(1, "groups_sleeping")).isEqualTo(others.size() + 1L);
  }
}
