// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Outcome;
import dev.balsa.raft.node.StateCheck.Verdict;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.spi.CorruptDataException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class StateCheckTest {
  @TempDir private Path directory;
  private final Map<Long, Long> edits = new HashMap<>();
  private final Map<Long, List<Long>> schemas = new HashMap<>();
  private Group group;

  private interface Writer {
    void write(OutputStream out) throws IOException;
  }

  private final class Machine extends Total.Durable implements Checked {
    final List<String> events = new CopyOnWriteArrayList<>();
    final long id;
    volatile Writer more = out -> {};

    Machine(long id) {
      super(directory.resolve("db" + id));
      this.id = id;
    }

    @Override
    public Snapshot canonicalState() {
      long total = total() + edits.getOrDefault(id, 0L);
      events.add("view " + total);
      return new Snapshot() {
        @Override
        public void writeTo(OutputStream out) throws IOException {
          out.write(Codec.LONG.encode(total + schemaFingerprints().size()));
          more.write(out);
        }

        @Override
        public void release() {
          events.add("release");
        }
      };
    }

    @Override
    protected List<Long> schemaFingerprints() {
      return schemas.getOrDefault(id, List.of());
    }

    @Override
    protected void installDatabase(Path from, long index) throws IOException {
      events.add("install");
      super.installDatabase(from, index);
    }

    @Override
    public void close() {
      events.add("close");
    }
  }

  private void start() {
    start(options -> {});
    add(5);
  }

  private void start(Consumer<NodeOptions.Builder> changes) {
    NodeOptions.Builder options = NodeOptions.builder().trailingEntries(0);
    changes.accept(options);
    group = new Group(directory, Machine::new, RaftHost.supportedFeatureLevel(), options.build());
  }

  private void add(long amount) {
    group.await(group.clientOf(group.leader()).proposeOnce("key " + amount, amount));
  }

  private Machine machine(long id) {
    return (Machine) group.machines.get(id);
  }

  private StateCheck check(long id) {
    return group.await(group.nodes.get(id).checkState());
  }

  private void restart(long id) {
    group.crash(id);
    group.start(id);
    group.run(Duration.ofSeconds(3));
  }

  /** Begins a check on the leader, and lets every replica take its view but not hash it. */
  private CompletableFuture<StateCheck> beginHeldCheck() {
    group.heldAgent = "check";
    CompletableFuture<StateCheck> check = group.nodes.get(group.leader()).checkState();
    group.runUntil(() -> Group.IDS.stream().noneMatch(id -> machine(id).events.isEmpty()));
    return check;
  }

  @Test
  void everyMemberNamesTheOddOneUntilItIsFoundEqual() {
    start();
    assertThat(check(group.follower()).verdict()).isEqualTo(Verdict.EQUAL);
    edits.put(2L, 1L);
    StateCheck check = check(2);
    assertThat(check.verdict()).isEqualTo(Verdict.DIVERGED);
    assertThat(check.toString()).contains("member 2 ODD (the state differs)");

    group.await(group.nodes.get(1L).takeSnapshot());
    group.restartAll();
    group.run(Duration.ofSeconds(1));
    for (long id : Group.IDS) {
      assertThat(group.nodes.get(id).oddMembers()).containsExactly(2L);
      assertThat(group.gauge(id, "odd_member")).isEqualTo(2);
      assertThat(group.gauge(id, "groups_diverged")).isEqualTo(1);
      assertThat(group.gauge(id, "groups_odd")).isEqualTo(id == 2 ? 1 : 0);
    }
    assertThat(machine(2).events).doesNotContain("install");

    group.crash(2);
    group.run(Duration.ofSeconds(3));
    assertThat(check(1).verdict()).isEqualTo(Verdict.INCOMPLETE);
    assertThat(group.gauge(1, "odd_member")).isEqualTo(2);
    edits.clear();
    group.start(2);
    assertThat(check(1).verdict()).isEqualTo(Verdict.EQUAL);
    group.run(Duration.ofSeconds(1));
    Group.IDS.forEach(id -> assertThat(group.gauge(id, "groups_diverged")).isZero());
  }

  @Test
  void withoutAMajorityNoMemberIsBlamed() {
    start();
    long leader = group.leader();
    long down = group.follower();
    edits.put(leader, 1L);
    group.crash(down);
    StateCheck check = check(leader);
    assertThat(check.verdict()).isEqualTo(Verdict.UNDECIDED);
    assertThat(check.members(Outcome.NOT_COMPARED)).containsExactly(down);
    assertThat(RunningNode.of(group.nodes.get(leader)).undecidedMembers())
        .hasSize(2)
        .doesNotContain(down);
    assertThat(group.gauge(leader, "groups_diverged")).isEqualTo(1);
    assertThat(group.gauge(leader, "odd_member")).isZero();
  }

  @Test
  void aRollingSchemaChangeRaisesNoAlarm() {
    start();
    for (long id : Group.IDS) {
      schemas.put(id, List.of(7L));
      restart(id);
      StateCheck check = check(id);
      assertThat(check.verdict()).isEqualTo(id == 3 ? Verdict.EQUAL : Verdict.INCOMPLETE);
      assertThat(check.members(Outcome.EQUAL)).hasSize(id == 3 ? 3 : 2);
      assertThat(group.gauge(id, "groups_diverged")).isZero();
    }
  }

  @Test
  void replayingACheckEntryTakesNoView() {
    start();
    check(1);
    group.restartAll();
    group.assertTotal(5);
    Group.IDS.forEach(id -> assertThat(machine(id).events).isEmpty());
  }

  @Test
  void writesAndFlushesGoOnWhileViewsWaitAndARestartedReplicaIsLeftOut() {
    start();
    long follower = group.follower();
    CompletableFuture<StateCheck> check = beginHeldCheck();
    add(6);
    group.await(group.nodes.get(follower).takeSnapshot());
    restart(follower);
    group.run(Duration.ofSeconds(30));
    assertThat(check).isNotDone();
    group.heldAgent = "";
    assertThat(group.await(check).verdict()).isEqualTo(Verdict.INCOMPLETE);
    assertThat(check.join().members(Outcome.NOT_COMPARED)).containsExactly(follower);
    assertThat(machine(group.leader()).events).containsExactly("view 5", "release");
  }

  @Test
  void anInstallReleasesTheViewFirstAndRaisesNoAlarm() {
    start();
    long follower = group.follower();
    CompletableFuture<StateCheck> check = beginHeldCheck();
    group.await(group.nodes.get(follower).restoreFromLeader());
    group.runUntil(() -> machine(follower).events.contains("install"));
    assertThat(machine(follower).events).containsExactly("view 5", "release", "install");
    group.heldAgent = "";
    assertThat(group.await(check).members(Outcome.NOT_COMPARED)).containsExactly(follower);
    assertThat(check(follower).verdict()).isEqualTo(Verdict.EQUAL);
  }

  @Test
  void stoppingInterruptsAnEndlessHashBeforeTheDatabaseCloses() throws Exception {
    start();
    long leader = group.leader();
    CountDownLatch isWriting = new CountDownLatch(1);
    machine(leader).more =
        out -> {
          isWriting.countDown();
          while (true) {
            out.write(new byte[4096]);
          }
        };
    CompletableFuture<StateCheck> check = beginHeldCheck();
    Agent worker =
        group.host(leader).agents().stream().filter(a -> a.name().equals("check")).findAny().get();
    Thread thread = new Thread(worker::doWork);
    thread.setDaemon(true);
    thread.start();
    isWriting.await();
    group.await(group.host(leader).stopGroup(1));
    thread.join();
    assertThat(machine(leader).events).containsExactly("view 5", "release", "close");
    assertThat(group.failureOf(check)).isInstanceOf(RefusedException.class);
  }

  @Test
  void theViewHasTheCommandsBeforeItsEntryEvenWithinOneBatch() throws Exception {
    Machine machine = new Machine(1);
    machine.open(null);
    machine.checks.observe(
        new CheckControl.Observer() {
          @Override
          public void onCheck(long id, long index, Callable<CheckControl.View> view) {
            assertThatCode(view::call).doesNotThrowAnyException();
          }

          @Override
          public void releaseView() {}
        });
    byte[] add = Operation.CODEC.encode(new Operation.Plain(Log.amount(3)));
    new Log(machine).applyBatch(List.of(add, machine.checks.checkEntry(1), add));
    assertThat(machine.events).containsExactly("view 3");
    assertThat(machine.total()).isEqualTo(6);
  }

  @Test
  void checksOfAllMembersAtOnceEachCompareAllReplicas() {
    start();
    group.heldAgent = "check";
    var checks = group.nodes.values().stream().map(node -> node.checkState()).toList();
    group.run(Duration.ofSeconds(2));
    assertThat(machine(1).events).containsExactly("view 5");
    group.heldAgent = "";
    checks.forEach(check -> assertThat(group.await(check).verdict()).isEqualTo(Verdict.EQUAL));
  }

  @Test
  void answersThatTakeASecondStillCount() {
    start();
    Queue<Runnable> delayed = new ArrayDeque<>();
    group.network.intercept(
        (message, delivery) -> {
          if (message instanceof MemberQuery query && query.isAnswer()) {
            delayed.add(delivery);
          } else {
            delivery.run();
          }
        });
    CompletableFuture<StateCheck> check = group.nodes.get(1L).checkState();
    for (int second = 0; second < 20 && !check.isDone(); second++) {
      group.run(Duration.ofSeconds(1));
      while (!delayed.isEmpty()) {
        delayed.remove().run();
      }
    }
    assertThat(check.getNow(null).verdict()).isEqualTo(Verdict.EQUAL);
  }

  @Test
  void aViewThatThrowsFailsOnlyThatReplicasCheckAndCorruptionIsReported() {
    start();
    long follower = group.follower();
    machine(follower).more =
        out -> {
          throw new IllegalStateException("bad\nline");
        };
    StateCheck check = check(group.leader());
    assertThat(check.members(Outcome.FAILED)).containsExactly(follower);
    assertThat(check.toString()).contains("bad?line");
    assertThat(group.nodes.get(follower).state()).isEqualTo(NodeState.RUNNING);

    List<IOException> reported = new CopyOnWriteArrayList<>();
    machine(follower).checks.onCorruption = reported::add;
    CorruptDataException corrupt = new CorruptDataException("page 7", null);
    machine(follower).more =
        out -> {
          throw new IllegalStateException(corrupt);
        };
    assertThat(check(group.leader()).verdict()).isEqualTo(Verdict.INCOMPLETE);
    assertThat(reported).containsExactly(corrupt);
  }

  @Test
  void aMachineWithoutAViewIsComparedByItsSessions() {
    group = new Group(null, id -> new Total.InMemory());
    assertThat(check(1).toString()).startsWith("EQUAL");
    ((Total.InMemory) group.machines.get(3L)).restoreState(9L);
    add(5);
    assertThat(check(1).toString()).contains("member 3 UNDECIDED (the sessions differ)");
  }

  @Test
  void theEntriesHaveAFixedFormat() {
    Checks checks = new Total.InMemory().checks;
    assertThat(HexFormat.of().formatHex(checks.checkEntry(9))).isEqualTo("010d000000000000000009");
    byte[] found = checks.findingsEntry(new Findings(1, 2, List.of(3L), List.of()));
    assertThat(HexFormat.of().formatHex(found))
        .isEqualTo(
            "010d01"
                + "0000000000000001"
                + "0000000000000002"
                + "000000010000000000000003"
                + "00000000");
  }

  @Test
  void thePeriodicCheckRunsAlthoughAllMembersRestartMoreOften() {
    start(options -> options.stateCheckInterval(Duration.ofSeconds(40)));
    edits.put(3L, 1L);
    for (int round = 0; round < 6; round++) {
      group.restartAll();
      group.run(Duration.ofSeconds(15));
    }
    assertThat(group.gauge(1, "odd_member")).isEqualTo(3);
  }

  @Test
  void aSleepingGroupWakesOnlyForItsOneCheckPerPeriod() {
    start(
        options -> options.stateCheckInterval(Duration.ofMinutes(15)).tick(Duration.ofSeconds(1)));
    Members members = Members.none().and(1, "m1", "").and(2, "m2", "").and(3, "m3", "");
    for (long id : Group.IDS) {
      // A host's only group never sleeps.
      group.await(group.host(id).groupAsync(2, new Total.InMemory(), members));
    }
    group.run(Duration.ofMinutes(16));
    machine(1).events.clear();
    HostMetrics.Counter wakeUps = group.nodes.get(1L).metrics().groupWakeUps;
    int minutesAwake = 0;
    for (int minute = 0; minute < 30; minute++) {
      long before = wakeUps.value();
      group.run(Duration.ofMinutes(1));
      minutesAwake += wakeUps.value() > before ? 1 : 0;
    }
    assertThat(machine(1).events).containsExactly("view 0", "release", "view 0", "release");
    assertThat(minutesAwake).as("two checks of two groups").isBetween(2, 4);
  }
}
