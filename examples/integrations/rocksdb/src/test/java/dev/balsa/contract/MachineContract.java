// SPDX-License-Identifier: Apache-2.0
package dev.balsa.contract;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Verdict;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.shard.ManualShards;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.Replica;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.util.DataFiles;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The tests that a durable machine passes on every database. */
@Timeout(300)
public abstract class MachineContract<
    M extends TypedDurableStateMachine<Visit, Long> & VisitQueries> {
  protected static final Visit ALICE = new Visit("alice", Duration.ofDays(1));

  @TempDir protected Path root;

  protected abstract M machine();

  /** Adds the command to the pending write. */
  protected abstract void apply(M machine, Visit visit) throws Exception;

  protected abstract void commit(M machine, long index) throws Exception;

  private record Context(long clusterId, long group, MemberId member, Path directory)
      implements MachineContext {}

  protected MachineContext context(String name) throws IOException {
    return new Context(1, 1, new MemberId(1, 1), Files.createDirectories(root.resolve(name)));
  }

  @Test
  void closeKeepsFlushedBatchesAndDiscardsThePendingOne() throws Exception {
    MachineContext context = context(DataFiles.isWindows() ? "it's a b=%41#" : "it's a ?b=%41#");
    try (M machine = machine()) {
      assertThat(machine.open(context)).isZero();
      apply(machine, ALICE);
      commit(machine, 5);
      assertThat(machine.flush()).isCompletedWithValue(5L);
      apply(machine, ALICE);
      assertThat(machine.visits("alice")).isEqualTo(2);
    }
    try (M machine = machine()) {
      assertThat(machine.open(context)).isEqualTo(5);
      assertThat(machine.visits("alice")).isEqualTo(1);
      assertThat(machine.flush()).isCompletedWithValue(5L);
    }
  }

  @Test
  @Tag("slow")
  void refusesAnotherGroupsDatabaseAndCallsAfterClose() throws Exception {
    MachineContext own = context("a");
    machine().close();
    M closed = machine();
    closed.open(own);
    closed.close();
    assertThatThrownBy(closed::online).hasMessageContaining("not open");
    try (M machine = machine()) {
      assertThatThrownBy(() -> machine.open(new Context(1, 2, own.member(), own.directory())))
          .hasMessageContaining("belongs to cluster 1 group 1");
    }
  }

  @Test
  void aCheckpointOmitsLaterBatchesAndCanBeInstalledAgain() throws Exception {
    Path files = root.resolve(DataFiles.isWindows() ? "it's a b=%41#" : "it's a ?b=%41#");
    try (M source = machine();
        M target = machine()) {
      source.open(context("source"));
      apply(source, ALICE);
      commit(source, 1);
      var checkpoint = source.checkpoint(files);
      apply(source, ALICE);
      commit(source, 3);
      assertThat(source.flush()).isCompletedWithValue(3L);
      checkpoint.write();
      checkpoint.release();

      target.open(context("target"));
      for (int round = 0; round < 2; round++) {
        apply(target, new Visit("bob", Duration.ofDays(1)));
        commit(target, 9);
        target.install(files, 2);
        assertThat(target.visits("alice")).isEqualTo(1);
        assertThat(target.online()).containsExactly("alice");
        assertThat(target.flush()).isCompletedWithValue(2L);
      }
      assertThatThrownBy(() -> target.install(context("foreign").directory(), 10))
          .hasMessageContaining("on all members");
      assertThat(target.visits("alice")).isEqualTo(1);
    }
  }

  @Test
  @Tag("smoke")
  void aNewMemberReceivesRowsKeysDeadlinesAndVersionOverTheNetwork() throws Exception {
    String first = FreePorts.address();
    String second = FreePorts.address();
    M source = machine();
    M target = machine();
    try (var leader = member(1, first, source).bootstrap(Members.of(Map.of(1L, first))).start()) {
      TypedClient<Visit, Long> client = TypedClient.of(Visit.CODEC, leader);
      client.proposeOnce("a", ALICE).get();
      client.proposeOnce("b", new Visit("bob'; --", Duration.ofMillis(1))).get();
      await(() -> leader.read(source::online).get().size() <= 1);
      awaitSettled(leader);
      leader.raiseApplicationVersion(2).get();
      await(() -> leader.takeSnapshot().get() < leader.status().firstIndex());
      try (var joiner = member(2, second, target).join(first).start()) {
        leader.changeMembership(MembershipChange.none().addLearner(Member.of(2, second))).get();
        await(() -> joiner.applicationVersion() >= 2);
        assertThat(TypedClient.of(Visit.CODEC, joiner).proposeOnce("a", ALICE).get().value())
            .isEqualTo(1);
        assertThat(joiner.metrics().checkpointBytesReceived.value()).isPositive();
        assertThat(joiner.read(target::online).get()).containsExactly("alice");
        assertThat(joiner.read(() -> target.visits("bob'; --")).get()).isEqualTo(1);
        assertThat(TypedControl.find(target).orElseThrow().deadlineMillis())
            .isEqualTo(TypedControl.find(source).orElseThrow().deadlineMillis());
      }
    }
  }

  @Test
  @Tag("slow")
  void aStateCheckIsSilentThroughARestartAndAnInstallAndFindsAnEdit() throws Exception {
    // Strict mode would refuse the edit.
    try (ManualCluster<Long> cluster =
        new ManualCluster<>(root, this::machine, options -> options.strict(false))) {
      RaftNode<Applied<Long>> leader = cluster.node(1);
      TypedClient<Visit, Long> client = TypedClient.of(Visit.CODEC, leader);
      cluster.await(client.proposeOnce("a", ALICE));
      cluster.stop(2);
      cluster.await(client.proposeOnce("b", new Visit("bob", Duration.ofDays(1))));
      assertThat(cluster.await(leader.checkState()).verdict()).isEqualTo(Verdict.INCOMPLETE);
      long compacted = cluster.await(leader.takeSnapshot());
      cluster.runUntil(() -> leader.status().firstIndex() > compacted);
      cluster.start(2, machine());
      cluster.runUntil(() -> cluster.node(2).metrics().snapshotsInstalled.value() > 0);
      cluster.stop(3);
      cluster.start(3, machine());
      assertThat(cluster.await(leader.checkState()).verdict()).isEqualTo(Verdict.EQUAL);

      // Without a flush, H2 would replay the commands on top of the edit.
      cluster.await(cluster.node(3).takeSnapshot());
      cluster.stop(3);
      try (M editor = machine()) {
        MemberId member = new MemberId(3, 300);
        long index = editor.open(new Context(TestCluster.CLUSTER, 1, member, cluster.data(3)));
        apply(editor, ALICE);
        commit(editor, index);
        assertThat(editor.flush()).isCompletedWithValue(index);
      }
      cluster.start(3, machine());
      assertThat(cluster.await(leader.checkState()).toString())
          .contains("DIVERGED", "member 3 ODD (the state differs)");
      assertThat(leader.oddMembers()).containsExactly(3L);
    }
  }

  @Test
  @Tag("slow")
  void aRecoveredGroupKeepsRowsAndKeysAndReplacesTheOtherDatabases() throws Exception {
    try (ManualCluster<Long> cluster = new ManualCluster<>(root, this::machine)) {
      TypedClient<Visit, Long> client = TypedClient.of(Visit.CODEC, cluster.node(3));
      cluster.await(client.proposeOnce("kept", ALICE));
      cluster.stop(3);
      cluster.await(TypedClient.of(Visit.CODEC, cluster.node(1)).proposeOnce("lost", ALICE));
      cluster.stop(2);
      cluster.stop(1);
      cluster.start(3, machine());
      cluster.await(cluster.host(3).recover(cluster.await(cluster.host(3).planRecovery(1, 0))));
      cluster.stop(3);
      cluster.start(3, machine());
      M returned = machine();
      cluster.start(1, returned);
      cluster.start(2, machine());
      cluster.runUntil(
          () ->
              cluster.node(1).metrics().snapshotsInstalled.value() > 0
                  && cluster.node(2).metrics().snapshotsInstalled.value() > 0);

      client = TypedClient.of(Visit.CODEC, cluster.node(1));
      cluster.await(client.proposeOnce("kept", ALICE));
      assertThat(returned.visits("alice")).isEqualTo(1);
      cluster.await(client.proposeOnce("lost", ALICE));
      assertThat(returned.visits("alice")).isEqualTo(2);
      assertThat(cluster.data(1).resolveSibling("kept-1")).isNotEmptyDirectory();
      assertThat(cluster.await(cluster.node(3).checkState()).verdict()).isEqualTo(Verdict.EQUAL);
    }
  }

  @Test
  @Tag("slow")
  void aGroupIsRecoveredFromADatabaseThatIsAheadOfAllLogs() throws Exception {
    try (ManualCluster<Long> cluster = new ManualCluster<>(root, this::machine)) {
      List<Long> ids = List.of(1L, 2L, 3L);
      TypedClient<Visit, Long> client = TypedClient.of(Visit.CODEC, cluster.node(2));
      cluster.await(client.proposeOnce("logged", ALICE));
      Runnable restoreLogs = cluster.backUpLogs();
      cluster.await(client.proposeOnce("in all databases", ALICE));
      cluster.await(cluster.node(3).takeSnapshot());
      cluster.stop(3);
      cluster.await(client.proposeOnce("in two databases", ALICE));
      cluster.await(cluster.node(1).takeSnapshot());
      restoreLogs.run();
      for (long id : ids) {
        cluster.start(id, machine());
      }

      RecoveryPlan plan = cluster.await(cluster.host(3).planRecovery(1, 0));
      assertThat(plan.warnings()).singleElement().asString().contains("the database of host 1");
      cluster.await(cluster.host(3).recover(plan));
      cluster.runUntil(() -> cluster.node(1).status().membership().voters().size() == 3);
      for (long id : ids) {
        client = TypedClient.of(Visit.CODEC, cluster.node(id));
        cluster.await(client.proposeOnce("in two databases", ALICE));
        cluster.await(client.proposeOnce("new", ALICE));
      }
      assertThat(cluster.await(cluster.node(1).checkState()).verdict()).isEqualTo(Verdict.EQUAL);
      assertThat(cluster.data(3).resolveSibling("kept-1")).isNotEmptyDirectory();

      cluster.stop(1);
      M restarted = machine();
      cluster.start(1, restarted);
      cluster.await(TypedClient.of(Visit.CODEC, cluster.node(1)).proposeOnce("last", ALICE));
      assertThat(restarted.visits("alice")).isEqualTo(5);
    }
  }

  @Test
  @Tag("slow")
  void aBackupUnderWritesFoundsALargerClusterThatAMemberJoins() throws Exception {
    Path file = root.resolve("backup.tar");
    String old = FreePorts.address();
    AtomicLong acknowledged = new AtomicLong();
    long before;
    try (var node = member(1, old, machine()).bootstrap(Members.of(Map.of(1L, old))).start()) {
      TypedClient<Visit, Long> client = TypedClient.of(Visit.CODEC, node);
      node.raiseApplicationVersion(2).get();
      for (int i = 0; i < 50; i++) {
        client.proposeOnce("key " + i, new Visit("user " + i, Duration.ofDays(1))).get();
      }
      AtomicBoolean isOver = new AtomicBoolean();
      CompletableFuture<Void> writes =
          CompletableFuture.runAsync(
              () -> {
                while (!isOver.get()) {
                  acknowledged.set(client.propose(ALICE).join().value());
                }
              });
      await(() -> acknowledged.get() >= 5 || writes.isDone());
      before = acknowledged.get();
      try {
        node.backup(BackupWriter.to(file));
      } finally {
        isOver.set(true);
      }
      writes.get();
    }

    Backup backup = Backup.open(file);
    String first = FreePorts.address();
    String second = FreePorts.address();
    String third = FreePorts.address();
    Members founders = Members.of(Map.of(2L, first, 3L, second));
    M restored = machine();
    M joined = machine();
    try (var a =
            member(2, first, restored).bootstrap(founders, "restore-1").restore(backup).start();
        var b =
            member(3, second, machine()).bootstrap(founders, "restore-1").restore(backup).start()) {
      long visits = awaitServed(() -> a.read(() -> restored.visits("alice")));
      assertThat(visits).isBetween(before, acknowledged.get());
      assertThat(awaitServed(() -> a.read(restored::online))).hasSize(51);
      assertThat(a.applicationVersion()).isEqualTo(2);
      try (var c = member(4, third, joined).join(first).start()) {
        MembershipChange add = MembershipChange.none().addLearner(Member.of(4, third));
        awaitServed(
            () ->
                a.status().membership().contains(4)
                    ? CompletableFuture.completedFuture(true)
                    : (a.readyTerm() > 0 ? a : b).changeMembership(add).thenApply(done -> true));
        await(() -> c.applicationVersion() >= 2);
        TypedClient<Visit, Long> client = TypedClient.of(Visit.CODEC, c);
        Visit again = new Visit("user 49", Duration.ofDays(1));
        assertThat(awaitServed(() -> client.proposeOnce("key 49", again)).isDuplicate()).isTrue();
        assertThat(awaitServed(() -> client.proposeOnce("new", ALICE)).value())
            .isEqualTo(visits + 1);
      }
    }
    // The same calls at every start: the restore is not repeated over later writes.
    M restarted = machine();
    try (var a =
            member(2, first, machine()).bootstrap(founders, "restore-1").restore(backup).start();
        var b =
            member(3, second, restarted).bootstrap(founders, "restore-1").restore(backup).start()) {
      TypedClient<Visit, Long> client = TypedClient.of(Visit.CODEC, a);
      assertThat(awaitServed(() -> client.proposeOnce("new", ALICE)).isDuplicate()).isTrue();
      assertThat(awaitServed(() -> b.read(restarted::online))).hasSize(51);
    }
  }

  @Test
  @Tag("slow")
  void aCopiedShardHasRowsAndKeysOnOtherHostsAndAfterARestart() throws Exception {
    try (ManualShards cluster = new ManualShards(root)) {
      ManualShards.Starter<Shards<Visit, Long, M>> program =
          (host, founders) ->
              Shards.<Visit, Long, M>on(host, Visit.CODEC, id -> machine())
                  .founders(founders)
                  .start();
      Shards<Visit, Long, M> first = cluster.start(1, program);
      Shards<Visit, Long, M> second = cluster.start(2, program);
      cluster.start(3, program);
      cluster.await(first.create(1, Set.of(1L)));
      cluster.await(first.client(1).proposeOnce("before", ALICE));
      Backup backup = cluster.save(cluster.await(first.capture(1)));

      assertThat(cluster.await(second.createFrom(2, Set.of(2L, 3L), backup, 1))).isTrue();
      cluster.stop(2);
      cluster.stop(3);

      for (var shards : List.of(cluster.start(2, program), cluster.start(3, program))) {
        assertThat(cluster.await(shards.client(2).proposeOnce("before", ALICE)).value()).isOne();
        cluster.await(shards.client(2).proposeOnce("after", ALICE));
        assertThat(cluster.await(shards.<Long>read(2, copy -> copy.visits("alice")))).isEqualTo(2);
        assertThat(cluster.await(cluster.await(shards.replica(2)).node().checkState()).verdict())
            .isEqualTo(Verdict.EQUAL);
      }
      assertThat(cluster.await(first.<Long>read(1, source -> source.visits("alice")))).isOne();
    }
  }

  private RaftNodeBuilder<Applied<Long>> member(long id, String address, M machine) {
    return RaftNode.<Applied<Long>>builder()
        .self(id)
        .storage(Wal.in(WalConfig.of(root.resolve("log-" + id)).withSegmentBytes(1 << 20)))
        .machineDirectory(root.resolve("state-" + id))
        .transport(NettyTransport.builder().bind(address).build())
        .options(o -> o.trailingEntries(0).requestTimeout(Duration.ofMinutes(1)))
        .stateMachine(machine);
  }

  @Test
  @Tag("slow")
  void makesLinearizableProgressUnderMixedFaults() {
    // The simulator paces these clients at six calls a second, and under 300 count as vacuous.
    simulate(Faults.swarm(), Duration.ofSeconds(60));
  }

  @Test
  @Tag("slow")
  void makesLinearizableProgressUnderDatabaseFaults() {
    simulate(Profile.named("durable").faults(), Duration.ofSeconds(20));
  }

  @Test
  @Tag("slow")
  void agreesWithItsRunWithoutFaults() {
    SimulationReport report =
        Simulation.of(
                this::machine,
                Visit.CODEC,
                chance ->
                    new Visit("u" + chance.below(5), Duration.ofMillis(chance.between(1, 900))))
            .query(machine -> machine.visits("u1"))
            .failOnWarnings()
            .duration(Duration.ofSeconds(5))
            .seeds(Integer.getInteger("seeds", 1))
            .check();
    assertThat(report.toString()).contains("queries, equal replicas");
  }

  @Test
  void isLinearizableInAFewShortSeeds() {
    Simulation<?> simulation =
        Simulation.of(new VisitService())
            .members(3)
            .faults(Faults.swarm())
            .duration(Duration.ofSeconds(5));
    assertThat(simulation.seeds(2).check().acknowledged()).isPositive();
  }

  /**
   * Runs seeds until each situation has occurred, because a change to the simulator changes what a
   * seed draws. Run more with -Dseeds=N.
   */
  private void simulate(Faults faults, Duration duration) {
    int least = Integer.getInteger("seeds", 1);
    SimulationReport report = SimulationReport.NONE;
    long visits = 0;
    long equalChecks = 0;
    for (int seed = 0; seed < least || !hasCoverage(report) || equalChecks == 0; seed++) {
      assertThat(seed)
          .as("too few calls, crashes, installs or state checks in %s", report)
          .isLessThan(least + 20);
      VisitService service = new VisitService();
      SeedResult result =
          Simulation.of(service)
              .members(3)
              .clients(3)
              .faults(faults)
              .duration(duration)
              .digestEvery(32)
              .run(seed);
      assertThat(result.violation()).as("seed %s", seed).isNull();
      assertThat(service.visits).as("visits in seed %s", seed).isPositive();
      assertThat(service.checks)
          .as("state checks in seed %s", seed)
          .allMatch(
              check -> check.verdict() == Verdict.EQUAL || check.verdict() == Verdict.INCOMPLETE);
      equalChecks +=
          service.checks.stream().filter(check -> check.verdict() == Verdict.EQUAL).count();
      visits += service.visits;
      report = report.plus(result);
    }
    System.out.println(
        visits + " visits and " + equalChecks + " complete state checks in " + report);
    assertThat(visits).isGreaterThan(duration.toSeconds() * report.seeds());
    assertThat(report.reads()).isGreaterThan(10 * report.seeds());
    assertThat(report.undecided()).isZero();
  }

  private static boolean hasCoverage(SimulationReport report) {
    return report.vacuous() < report.seeds()
        && report.crashes() >= 10
        && report.marks().containsKey("a snapshot is restored");
  }

  /** The input says whether the call is a visit, or reads the count. */
  private final class VisitService implements Service<M, Applied<Long>, Boolean, Long> {
    /** The highest count that a client got. The report also counts retries and other groups. */
    long visits;

    final List<StateCheck> checks = new ArrayList<>();

    @Override
    public NodeListener onStart(Replica<M, Applied<Long>> replica) {
      checkRepeatedly(replica.node());
      return NodeListener.NONE;
    }

    /** Ends when the node stops, which refuses the delay. */
    private void checkRepeatedly(RaftNode<?> node) {
      var _ =
          node.after(Duration.ofSeconds(4))
              .thenCompose(
                  due -> node.checkState().thenAccept(checks::add).exceptionally(e -> null))
              .thenRun(() -> checkRepeatedly(node));
    }

    private Long observe(Long count) {
      visits = Math.max(visits, count);
      return count;
    }

    @Override
    public M machine() {
      return MachineContract.this.machine();
    }

    @Override
    public Call<M, Applied<Long>, Boolean, Long> call(Chance chance, long client, long sequence) {
      Visit visit = new Visit("alice", Duration.ofMillis(chance.between(1, 50)));
      return chance.oneIn(3)
          ? Call.read(false, machine -> machine.visits("alice"))
          : Call.inSession(true, Visit.CODEC, visit, this::observe);
    }

    @Override
    public Model<Long, Boolean, Long> model() {
      return Model.of(
          0L,
          (count, isVisit) -> {
            long next = isVisit ? count + 1 : count;
            return new Model.Step<>(next, next);
          });
    }

    @Override
    public String describeState(M machine) {
      return machine.describeState();
    }
  }
}
