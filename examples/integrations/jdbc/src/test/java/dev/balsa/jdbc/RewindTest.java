// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.RewindMachines.InSql;
import dev.balsa.jdbc.RewindMachines.OnHeap;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.FileSink;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.LoggedCommand;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.rewind.OfflineReplay;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.DirectoryState.Skip;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.SkipId;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class RewindTest {
  @TempDir Path directory;
  private RewindCluster cluster;
  private int outputs;
  private final List<String> progress = new ArrayList<>();

  record Context(long clusterId, long group, MemberId member, Path directory)
      implements MachineContext {}

  @BeforeEach
  void createCluster() {
    cluster = new RewindCluster(directory.resolve("live"));
  }

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  private static TypedMachine<String, Long> machine(String kind, int version) {
    return kind.equals("heap")
        ? new OnHeap(version)
        : new InSql(kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite(), version);
  }

  @ParameterizedTest
  @CsvSource({"heap,1", "heap,2", "heap,3", "sqlite,4", "h2,5"})
  void rewindsToRandomIndexesEqualTheLiveStates(String kind, long seed) throws IOException {
    Random random = new Random(seed);
    cluster.start(() -> machine(kind, 1));
    cluster.write("first");
    cluster.backUp(2);
    runRandomSteps(random);
    cluster.skip(cluster.halt());
    runRandomSteps(random);
    cluster.start(() -> machine(kind, 2));
    cluster.await(cluster.leader().raiseApplicationVersion(2));
    cluster.tick(5);
    long migrated = cluster.node(1).status().appliedIndex();
    runRandomSteps(random);
    confirmAndStop();

    List<Long> indexes = new ArrayList<>(cluster.states.keySet());
    Collections.shuffle(indexes, random);
    indexes.add(0, cluster.states.lastKey());
    for (int i = 0; i < 8; i++) {
      long index = indexes.get(i);
      List<Path> backups = i % 2 == 0 ? cluster.backups.subList(0, 1) : cluster.backups;
      Backup result = rewind(machine(kind, 2), backups, index + 1);
      assertThat(stateIn(result, machine(kind, 2)))
          .as("the state at %s", index)
          .isEqualTo(cluster.states.get(index));
      assertThat(result.part(1).index()).isEqualTo(index);
      assertThat(result.part(1).applicationVersion()).isEqualTo(index < migrated ? 1 : 2);
    }
  }

  private void runRandomSteps(Random random) throws IOException {
    List<Integer> steps = new ArrayList<>(IntStream.range(0, 14).boxed().toList());
    Collections.shuffle(steps, random);
    for (int step : steps) {
      long member = 1L + random.nextInt(3);
      String name = "name" + random.nextInt(20); // repeats are retries or rejections
      switch (step) {
        case 0 -> cluster.await(cluster.node(3).takeSnapshot());
        case 1 ->
            cluster.await(
                cluster.leader().transferLeadership(cluster.leader().self().id() % 3 + 1));
        case 2 -> cluster.backUp(member);
        case 3, 4, 5 -> cluster.tick(random.nextInt(20));
        case 6, 7, 8, 9 -> cluster.until(cluster.group(member).execute(name)::isDone);
        default -> cluster.until(cluster.group(member).proposeOnce(name, name)::isDone);
      }
      cluster.tick(1);
      cluster.observe();
    }
  }

  @Test
  void aRestoredRewindHasEveryRowFromBeforeTheDeletion() throws IOException {
    cluster.start(() -> machine("sqlite", 1));
    cluster.write("a");
    cluster.backUp(3);
    long index = cluster.write("b");
    cluster.write(RewindMachines.CLEAR);
    confirmAndStop();
    LoggedCommand bad = history().get(2);
    assertThat(bad.text()).isEqualTo(RewindMachines.CLEAR);
    Backup result = rewind(machine("sqlite", 1), cluster.backups, bad.index());

    restoreInto("restored", result);
    cluster.start(() -> machine("sqlite", 1));
    assertThat(cluster.write("b")).as("a retry").isEqualTo(index);
    List<String> names = cluster.await(cluster.group(2).read(each -> ((InSql) each).names()));
    assertThat(names).containsExactly("a", "b");

    cluster.backUp(1);
    cluster.write("c");
    cluster.observe();
    confirmAndStop();
    assertRewindsToLastState("sqlite");
    assertThatThrownBy(
            () -> rewind(machine("sqlite", 1), List.of(Path.of(result.toString())), bad.index()))
        .hasMessageContaining("but the log belongs to");
  }

  private void restoreInto(String name, Backup backup) throws IOException {
    cluster.close();
    cluster = new RewindCluster(directory.resolve(name));
    for (long id = 1; id <= 3; id++) {
      RaftHost.builder()
          .self(id)
          .storage(Wal.in(cluster.log(id)))
          .machineDirectory(cluster.databases(id))
          .bootstrap(RewindCluster.FOUNDERS, "restore-1")
          .restore(backup);
    }
  }

  @Test
  void refusesABackupOfAnotherRestoreWithTheSameFileAndToken() throws IOException {
    startOnHeap();
    Backup original = Backup.open(cluster.backups.get(0));
    restoreInto("twin", original);
    startOnHeap();
    List<Path> foreign = cluster.backups;
    restoreInto("restored", original);
    startOnHeap();
    long index = cluster.write("a");
    cluster.observe();
    confirmAndStop();

    assertThatThrownBy(() -> rewind(new OnHeap(1), foreign, index))
        .hasMessageContaining("but the log of founding");
    assertRewindsToLastState("heap");
    assertThat(progress).noneMatch(line -> line.contains("no founding id"));

    Path older = directory.resolve("older.tar");
    try (OutputStream out = Files.newOutputStream(older)) {
      new WithoutFounding(Backup.open(cluster.backups.get(0))).writeTo(out);
    }
    cluster.backups.set(0, older);
    assertRewindsToLastState("heap");
    assertThat(progress).anyMatch(line -> line.contains("no founding id"));
  }

  /** A backup as an earlier release writes it. */
  private record WithoutFounding(Backup backup) implements GroupImage {
    @Override
    public BackupPart part() {
      BackupPart part = backup.info().parts().get(0);
      return new BackupPart(
          part.group(),
          part.clusterId(),
          part.index(),
          part.takenAt(),
          part.featureLevel(),
          part.applicationVersion(),
          part.leaseReads(),
          part.isDurable(),
          part.files(),
          part.bytes(),
          part.shards(),
          part.omitted(),
          part.source(),
          0,
          "");
    }

    @Override
    public void copyTo(FileSink sink) throws IOException {
      backup.read(part -> sink);
    }

    @Override
    public void close() {}
  }

  @Test
  void followsTheFeatureLevelAndTheTime() throws IOException {
    cluster.maxFeatureLevel = 3;
    startOnHeap();
    long early = cluster.write("early");
    Instant time = ((OnHeap) cluster.machines.get(1L)).now();
    cluster.maxFeatureLevel = RaftHost.supportedFeatureLevel();
    cluster.start(() -> new OnHeap(1));
    cluster.await(cluster.leader().raiseFeatureLevel());
    long late = cluster.write("late");
    confirmAndStop();

    assertThat(history().get(0).time()).contains(time);
    assertThat(rewind(early).part(1).featureLevel()).isEqualTo(3);
    BackupPart raised = rewind(late).part(1);
    assertThat(raised.featureLevel()).isEqualTo(RaftHost.supportedFeatureLevel());
    assertThat(raised.source().isPermanent()).isTrue();
  }

  @Test
  void findsASkipDecisionBeyondTheTarget() throws IOException {
    startOnHeap();
    long poison = cluster.halt();
    cluster.skip(poison);
    confirmAndStop();
    storeSkips(List.of());

    assertThat(history().get(0).status()).isEqualTo(LoggedCommand.Status.SKIPPED);
    OnHeap machine = new OnHeap(1);
    rewind(machine, cluster.backups, poison + 1);
    assertThat(machine.state().events()).isEmpty();
  }

  @Test
  void refusesToPassAnUndecidedSkipAndABackupThatIgnoresADecidedOne() throws IOException {
    startOnHeap();
    long index = cluster.write("a");
    var status = cluster.node(3).status();
    SkipId id = new SkipId(status.membership().founding().id(), status.last().term(), index);
    long later = cluster.backUp(1);
    confirmAndStop();

    storeSkips(List.of(new Skip(1, id, false)));
    assertThat(history().get(0).status()).isEqualTo(LoggedCommand.Status.UNCONFIRMED);
    assertThatThrownBy(() -> rewind(new OnHeap(1), cluster.backups.subList(0, 1), index + 1))
        .hasMessageContaining("whether index %s took effect", index);
    storeSkips(List.of(new Skip(1, id, true)));
    assertThatThrownBy(() -> rewind(later + 1))
        .hasMessageContaining("includes index %s, which the group has skipped", index);
  }

  @Test
  void namesTheReachableRange() throws IOException {
    long base = startOnHeap();
    cluster.write("a");
    if (cluster.leader().self().id() != 3) {
      cluster.await(cluster.leader().transferLeadership(3));
    }
    cluster.write("b");
    cluster.stop(1);
    cluster.stop(2);
    long commit = cluster.node(3).status().hardState().commit();
    var _ = cluster.group(3).propose("uncommitted");
    cluster.tick(1);
    cluster.close();

    LoggedCommand last = history().get(2);
    assertThat(last.status()).isEqualTo(LoggedCommand.Status.UNCONFIRMED);
    for (long before : List.of(base, last.index() + 1)) {
      assertThatThrownBy(() -> rewind(before))
          .hasMessageContaining("from %s to %s.", base + 1, commit + 1);
    }
    assertThat(rewind(base + 1).part(1).index()).isEqualTo(base);
    assertThat(rewind(commit + 1).part(1).index()).isEqualTo(commit);
  }

  @Test
  void replaysManyBatches() throws IOException {
    startOnHeap();
    for (int i = 0; i < 10; i++) {
      cluster.await(cluster.group(1).execute(String.valueOf(i).repeat(5_000)));
    }
    cluster.observe();
    confirmAndStop();

    assertThat(history()).hasSize(12);
    assertRewindsToLastState("heap");
  }

  @Test
  void refusesShardsAndANewerFeatureLevel() throws IOException {
    Membership newer =
        RewindCluster.FOUNDERS.membership().withFeatureLevel(RaftHost.supportedFeatureLevel() + 1);
    Wal.format(cluster.log(3), 77, 3, new Random(1));
    for (long group = 1; group <= 2; group++) {
      try (Wal log = Wal.open(cluster.log(3))) {
        log.bootstrap(group, SnapshotMetadata.bootstrap(newer));
      }
      assertThatThrownBy(this::history)
          .hasMessageContaining(group == 1 ? "use the release that wrote it" : "holds 2 groups");
    }
  }

  @Test
  void refusesAGap() throws IOException {
    cluster.trailingEntries = 0;
    long base = startOnHeap();
    cluster.write("a");
    long snapshot = cluster.backUp(3);
    long index = cluster.write("b");
    cluster.observe();
    confirmAndStop();

    assertThatThrownBy(() -> rewind(new OnHeap(1), cluster.backups.subList(0, 1), index))
        .hasMessageContaining(
            "ends at index %s, but the log begins only at %s", base, snapshot + 1);
    assertRewindsToLastState("heap");
  }

  @Test
  void doesNotCrossARecovery() throws IOException {
    startOnHeap();
    cluster.stop(1);
    cluster.stop(2);
    cluster.tick(100);
    RaftHost host = cluster.node(3).host();
    cluster.await(host.recover(cluster.await(host.planRecovery(1, 3))));
    long index = cluster.await(cluster.group(3).execute("a")).index();
    cluster.close();

    assertThatThrownBy(() -> rewind(index)).hasMessageContaining("a compaction or a recovery");
  }

  @Test
  void refusesADirectoryInTheMiddleOfARecovery() throws IOException {
    long base = startOnHeap();
    cluster.stop(1);
    cluster.stop(2);
    cluster.tick(100);
    RaftHost host = cluster.node(3).host();
    var _ = host.recover(cluster.await(host.planRecovery(1, 3)));
    cluster.until(() -> cluster.node(3).status().snapshotIndex() > base);
    cluster.close();

    assertThatThrownBy(() -> rewind(base + 1)).hasMessageContaining("stopped during a recovery");
  }

  @Test
  void refusesBackupsOfOtherFoundingsAndPassesOverCorruptOnes() throws IOException {
    startOnHeap();
    long index = cluster.write("a");
    cluster.backUp(1);
    cluster.write("b");
    cluster.observe();
    confirmAndStop();
    try (RewindCluster twin = new RewindCluster(directory.resolve("twin"))) {
      twin.start(() -> new OnHeap(1));
      twin.backUp(1);
      assertThatThrownBy(() -> rewind(new OnHeap(1), twin.backups, index))
          .hasMessageContaining("but the log belongs to");
    }

    byte[] newest = Files.readAllBytes(cluster.backups.get(1));
    Files.write(cluster.backups.get(1), Arrays.copyOf(newest, newest.length - 40));
    assertRewindsToLastState("heap");
  }

  @Test
  void refusesAWrongOrFailingMachine() throws IOException {
    cluster.start(() -> machine("sqlite", 1));
    long base = cluster.backUp(3);
    long poison = cluster.halt();
    cluster.await(cluster.leader().transferLeadership(cluster.leader().self().id() % 3 + 1));
    cluster.close();

    assertThatThrownBy(() -> rewind(machine("sqlite", 1), cluster.backups, poison + 1))
        .hasMessageContainingAll("cannot apply index " + poison, "rewind to before");
    assertThatThrownBy(() -> rewind(base + 1)).hasMessageContaining("holds a database");
    assertThatThrownBy(() -> rewind(cluster.machines.get(3L), cluster.backups, base + 1))
        .hasMessageContaining("has already run");

    Path own =
        inputs().keySet().stream()
            .filter(
                file -> file.startsWith(cluster.databases(3)) && file.endsWith("data/state.sqlite"))
            .findFirst()
            .orElseThrow()
            .getParent();
    Context members =
        new Context(
            77, 1, new LogInspector(cluster.log(3)).read(LogEngine::identity).member(), own);
    Map<String, UnaryOperator<MachineContext>> faults =
        Map.of(
            "opened an existing database", given -> members,
            "would overwrite",
                given -> {
                  given.checkOwner(members.owner());
                  return given;
                },
            "lost a page",
                given -> {
                  given.reportFailure(new CorruptDataException("lost a page", null));
                  return given;
                });
    faults.forEach(
        (message, fault) ->
            assertThatThrownBy(() -> rewind(sqliteWith(fault), cluster.backups, base + 1))
                .hasMessageContaining(message));
  }

  /** A machine that opens its database with another context. */
  private static StateMachine<?> sqliteWith(UnaryOperator<MachineContext> change) {
    InSql machine = new InSql(SqlDatabase.sqlite(), 1);
    return (StateMachine<?>)
        Proxy.newProxyInstance(
            RewindTest.class.getClassLoader(),
            new Class<?>[] {DurableStateMachine.class},
            (proxy, method, arguments) ->
                method.getName().equals("open")
                    ? machine.open(change.apply((MachineContext) arguments[0]))
                    : method.invoke(machine, arguments));
  }

  private long startOnHeap() throws IOException {
    cluster.start(() -> new OnHeap(1));
    return cluster.backUp(3);
  }

  /** A member stores its commit index with its next entry. */
  private void confirmAndStop() {
    cluster.write("later");
    cluster.write("last");
    cluster.close();
  }

  private void storeSkips(List<Skip> skips) throws IOException {
    try (Wal log = Wal.open(cluster.log(3))) {
      log.store(log.directoryState().skipping(skips));
    }
  }

  private void assertRewindsToLastState(String kind) throws IOException {
    Backup result = rewind(machine(kind, 1), cluster.backups, cluster.states.lastKey() + 1);
    assertThat(stateIn(result, machine(kind, 1))).isEqualTo(cluster.states.lastEntry().getValue());
  }

  private List<LoggedCommand> history() throws IOException {
    return new LogInspector(cluster.log(3))
        .read(
            log -> {
              List<LoggedCommand> commands = new ArrayList<>();
              new OfflineReplay(log, new OnHeap(1), line -> {})
                  .history(0, Long.MAX_VALUE, commands::add);
              return commands;
            });
  }

  private Backup rewind(long before) throws IOException {
    return rewind(new OnHeap(1), cluster.backups, before);
  }

  /** Also checks that no input changes, and that only a success leaves a file. */
  private Backup rewind(StateMachine<?> machine, List<Path> backups, long before)
      throws IOException {
    Map<Path, Long> inputs = inputs();
    Path parent = Files.createDirectory(directory.resolve("output" + outputs++));
    Path output = parent.resolve("rewound.tar");
    String[] expected = {};
    try {
      new LogInspector(cluster.log(3))
          .read(
              log ->
                  new OfflineReplay(log, machine, progress::add)
                      .rewind(backups, before, output, Instant.EPOCH));
      expected = new String[] {"rewound.tar"};
      return Backup.open(output);
    } finally {
      assertThat(inputs()).isEqualTo(inputs);
      assertThat(parent.toFile().list()).containsExactly(expected);
    }
  }

  private Map<Path, Long> inputs() throws IOException {
    Map<Path, Long> checksums = new TreeMap<>();
    try (Stream<Path> files = Files.walk(cluster.databases(3).getParent())) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        CRC32C crc = new CRC32C();
        crc.update(Files.readAllBytes(file));
        checksums.put(file, crc.getValue());
      }
    }
    return checksums;
  }

  private String stateIn(Backup backup, TypedMachine<?, ?> machine) throws IOException {
    if (!(machine instanceof InSql database)) {
      backup.read(part -> (name, size, data) -> machine.restore(data));
      return RewindMachines.stateOf(machine);
    }
    Path files = Files.createTempDirectory(directory, "unpacked");
    backup.read(part -> (name, size, data) -> Files.copy(data, files.resolve(name)));
    try (database) {
      database.open(new Context(backup.part(1).clusterId(), 1, new MemberId(1, 1), files));
      return database.describeState();
    }
  }
}
