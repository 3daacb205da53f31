// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.rewind.OfflineReplay;
import dev.balsa.raft.shard.ManualShards;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.kit.TestMachine;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which release's code runs an entry, with {@code runUntil} and {@code runsFrom}. */
@Tag("slow")
class EarlierReleaseTest {
  @TempDir Path directory;

  private static TestMachine<String, Long, Stamps> start(int oldest, int release) {
    return TestMachine.start(Codec.STRING, () -> Stamps.chain(oldest, release));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachVersionRunsTheCodeOfItsRelease(boolean isH2) {
    SqlDatabase database = isH2 ? SqlDatabase.h2() : SqlDatabase.sqlite();
    try (var test = TestMachine.start(Codec.STRING, () -> Stamps.chain(database, 1, 1))) {
      test.apply("first");
      test.restart(() -> Stamps.chain(database, 1, 3));
      for (int version = 1; version <= 3; version++) {
        test.raiseVersion(version);
        assertThat(test.apply("timer")).isEqualTo(version);
        assertThatThrownBy(() -> test.apply("reject")).hasMessageContaining("by-" + version);
        test.advance(Duration.ofSeconds(10L * version));
      }
      assertThat(test.read(Stamps::rows))
          .containsExactly("first:1", "fired by 1:1", "fired by 2:2", "fired by 3:3");
    }
  }

  @Test
  void aNullResultOfTheCopyIsStoredAsNull() {
    try (var test = start(1, 1)) {
      test.apply("first");
      test.restart(() -> Stamps.chain(1, 2));
      assertThat(test.applyOnce("key", "null").value()).isNull();
      test.restart(() -> Stamps.chain(1, 1));
      assertThat(test.applyOnce("key", "null").isDuplicate()).isTrue();
      assertThat(test.applyOnce("key", "null").value()).isNull();
    }
  }

  @ParameterizedTest
  @CsvSource({"1,2", "2,2", "1,3", "2,3", "3,3"})
  void aNewClusterIsRaisedBeforeItsFirstCommand(int oldest, int release) throws IOException {
    try (var cluster = new RewindCluster(directory)) {
      cluster.start(() -> Stamps.chain(oldest, release));
      assertThat(cluster.await(cluster.group(2).propose("first")).value()).isEqualTo(release);
    }
  }

  @Test
  void aNewClusterHoldsItsFirstCommandForAnAbsentFounder() throws IOException {
    try (var cluster = new RewindCluster(directory)) {
      // The first election and strict mode would wait for the founder too.
      cluster.isFoundedByMajority = true;
      cluster.running = 2;
      cluster.start(() -> new Stamps(SqlDatabase.sqlite(), 2).until(2, Stamps.chain(1, 1)));
      var first = cluster.group(1).propose("first");
      cluster.tick(50);
      assertThat(first).isNotDone();

      cluster.running = 3;
      cluster.start(() -> Stamps.chain(1, 2));
      assertThat(cluster.await(cluster.group(1).propose("second")).value()).isEqualTo(2);
    }
  }

  /** The kit's clock stands still, so both commands come in the millisecond of the raise. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void anOverdueDeadlineFiresBetweenTheFirstCommandsAfterTheRaise(int oldest) {
    try (var test = start(oldest, 2)) {
      var _ = TypedGroup.of(test.node(), test.read(machine -> machine)).propose("overdue");
      assertThat(test.apply("count timers")).isZero();
      assertThat(test.read(Stamps::rows)).containsExactly("fired by 2:2");
    }
  }

  @Test
  void aMigrationIsLoggedWithItsDuration() {
    try (var log = new CapturedLog();
        var test = start(3, 3)) {
      test.apply("first");
      assertThat(log.text())
          .containsPattern("group 1: the migration to application version 3 took \\d+ ms");
    }
  }

  @Test
  void anUpgradedMemberStoresTheRowsAndSessionsOfTheOldOnes() throws IOException {
    try (var cluster = new RewindCluster(directory)) {
      cluster.start(() -> Stamps.chain(1, 1));
      cluster.write("first");
      Queue<Integer> releases = new ArrayDeque<>(List.of(1, 2, 3));
      cluster.start(() -> Stamps.chain(1, releases.remove()));
      for (String name : List.of("timer", "null", "reject", "last")) {
        cluster.until(cluster.group(3).proposeOnce(name, name)::isDone);
      }
      cluster.tick(150);
      assertThat(cluster.machines.values())
          .extracting(machine -> ((Stamps) machine).describeState())
          .containsOnly(((Stamps) cluster.machines.get(1L)).describeState());
      assertThat(((Stamps) cluster.machines.get(3L)).rows()).contains("fired by 1:1");
    }
  }

  @Test
  void withoutTheCopyNoDeadlineFiresAndCommandsAreRejected() {
    try (var test = start(1, 1)) {
      test.apply("timer");
      test.restart(() -> Stamps.chain(2, 2));
      test.advance(Duration.ofMinutes(1));
      assertThat(test.read(Stamps::rows)).containsExactly("timer:1");
      assertThatThrownBy(() -> test.apply("second")).hasMessageContaining("VERSION_TOO_LOW");

      test.restart(() -> Stamps.chain(1, 2));
      test.apply("third");
      assertThat(test.read(Stamps::rows)).containsExactly("fired by 1:1", "third:1");
    }
  }

  @Test
  void anOldStateCanBeRaisedWithoutTheCopy() {
    try (var log = new CapturedLog();
        var test = start(1, 1)) {
      test.apply("first");
      test.restart(() -> Stamps.chain(3, 3));
      assertThat(log.lines("It rejects commands until the raise")).hasSize(1);
      assertThatThrownBy(() -> test.apply("early")).hasMessageContaining("VERSION_TOO_LOW");
      test.raiseVersion(3);
      assertThat(test.apply("second")).isEqualTo(3);
    }
  }

  @Test
  void aBuildFromBeforeTheMigrationOfItsVersionIsRefused() {
    try (var test = start(2, 3)) {
      test.apply("first");
      Stamps early = withoutMigrations(3).until(3, Stamps.chain(2, 2));
      assertThatThrownBy(() -> test.restart(() -> early))
          .hasStackTraceContaining("has run a migration to version 3 that this code lacks");
      test.restart(() -> Stamps.chain(2, 3));
      assertThat(test.read(Stamps::rows)).containsExactly("first:3");
    }
  }

  @Test
  void anyOtherMissingMigrationIsAWarning() {
    try (var log = new CapturedLog();
        var test = start(3, 3)) {
      test.apply("first");
      test.restart(() -> withoutMigrations(3));
      assertThat(test.apply("second")).isEqualTo(3);
      assertThat(log.lines("migration to version 3 was edited or removed")).hasSize(1);
    }
  }

  private static Stamps withoutMigrations(int release) {
    return new Stamps(SqlDatabase.sqlite(), release) {
      @Override
      public List<Migration> migrations() {
        return List.of();
      }
    };
  }

  @Test
  void aMemberThatReplaysTheLogNeedsTheCopy() throws IOException {
    try (var cluster = new RewindCluster(directory)) {
      cluster.start(() -> Stamps.chain(1, 1));
      cluster.write("old");
      cluster.stopAll();
      // Each member lacks its database now, as a new one does, and has no snapshot either.
      for (long id = 1; id <= 3; id++) {
        Files.move(cluster.databases(id), directory.resolve("aside" + id));
      }
      Queue<Integer> oldest = new ArrayDeque<>(List.of(1, 1, 2));
      cluster.start(() -> Stamps.chain(oldest.remove(), 2));
      cluster.until(cluster.node(3).terminated()::isDone);
      assertThatThrownBy(cluster.node(3).terminated()::join)
          .hasStackTraceContaining("start the build that the group ran at version");
      cluster.forget(3);
      cluster.until(cluster.group(1).proposeOnce("new", "new")::isDone);
      assertThat(((Stamps) cluster.machines.get(1L)).rows()).containsExactly("old:1", "new:1");
    }
  }

  /** The log has no command before the raise, so only its time entries can stop the member. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aNewMemberNeverMissesADeadlineOfTheSchema(int founder) throws IOException {
    try (var cluster = new RewindCluster(directory)) {
      cluster.start(() -> Stamps.seeded(1, founder));
      if (founder == 1) {
        cluster.start(() -> Stamps.seeded(1, 2));
        cluster.await(cluster.leader().raiseApplicationVersion(2));
      }
      assertThat(((Stamps) cluster.machines.get(1L)).rows()).containsExactly("fired by 1:0");
      cluster.join(Stamps.seeded(2, 2));
      assertThatThrownBy(() -> cluster.node(4).terminated().getNow(null))
          .hasStackTraceContaining("start the build that the group ran at version");
      cluster.forget(4);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewMemberNeedsNoCopyIfNoneHasHadADeadline(boolean isSeeded) throws IOException {
    try (var cluster = new RewindCluster(directory)) {
      cluster.start(() -> isSeeded ? Stamps.seeded(2, 2) : Stamps.chain(1, 2));
      cluster.write("new");
      Stamps added = isSeeded ? Stamps.seeded(2, 2) : Stamps.chain(2, 2);
      cluster.join(added);
      assertThat(added.rows()).isEqualTo(((Stamps) cluster.machines.get(1L)).rows());
    }
  }

  /** Only host 3 lacks the copy. It applies the entries from before the shard's first raise. */
  @Test
  void aNewShardNeedsNoCopyIfNoneHasHadADeadline() {
    try (var cluster = new ManualShards(directory)) {
      List<Shards<String, Long, Stamps>> hosts = new ArrayList<>();
      for (int oldest : List.of(1, 1, 2)) {
        hosts.add(
            cluster.start(
                hosts.size() + 1,
                (host, founders) ->
                    Shards.<String, Long, Stamps>on(
                            host, Codec.STRING, id -> Stamps.chain(oldest, 2))
                        .founders(founders)
                        .supportedVersion(2)
                        .start()));
      }
      cluster.runUntil(() -> hosts.get(0).catalog().status().leader() != 0);
      cluster.await(hosts.get(0).create(3, Set.of(1L, 2L, 3L)));
      cluster.await(hosts.get(0).client(3).proposeOnce("new", "new"));
      assertThat(cluster.await(hosts.get(2).<List<String>>read(3, Stamps::rows)))
          .containsExactly("new:2");
    }
  }

  @Test
  void aLeaderWithoutTheCopyLetsNoOverdueDeadlineFire() throws IOException {
    try (var cluster = new RewindCluster(directory.resolve("live"))) {
      cluster.start(() -> Stamps.chain(1, 1));
      cluster.write("overdue");
      cluster.backUp(1);
      cluster.start(() -> Stamps.chain(2, 2));
      cluster.await(cluster.leader().raiseApplicationVersion(2));
      long last = cluster.write("new");
      assertThat(((Stamps) cluster.machines.get(1L)).rows()).contains("fired by 2:1");
      cluster.stopAll();
      // A member with the copy would apply the log as this replay does.
      assertThat(rowsIn(rewind(cluster, Stamps.chain(1, 2), last))).containsExactly("fired by 2:1");
    }
  }

  @Test
  void theCopyDecidesWhichUndecodableCommandIsSkipped() throws IOException {
    class Skipping extends Stamps {
      Skipping() {
        super(SqlDatabase.sqlite(), 1);
      }

      @Override
      protected boolean skipsUndecodable(long index) {
        return true;
      }
    }
    try (var test = TestMachine.start(Codec.STRING, () -> (Stamps) new Skipping())) {
      test.apply("first");
      test.restart(() -> new Stamps(SqlDatabase.sqlite(), 2).until(2, new Skipping()));
      // A command without a payload, and an entry that is no operation at all.
      for (byte[] entry : List.of(new byte[] {1, 0}, new byte[] {1, 127})) {
        var skipped = RunningNode.of(test.node()).proposeChecked(CheckedEntry.of(entry));
        assertThat(test.apply("next")).isEqualTo(1);
        assertThatThrownBy(() -> skipped.getNow(null).value()).hasMessageContaining("skipped");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberWithoutTheCopyNeverMissesATimerOfTheOthers(boolean leads) throws IOException {
    try (var cluster = new RewindCluster(directory)) {
      cluster.start(() -> Stamps.chain(1, 1));
      cluster.write("timer");
      Queue<Integer> oldest = new ArrayDeque<>(List.of(1, 1, 2));
      cluster.start(() -> Stamps.chain(oldest.remove(), 2));
      if (leads != (cluster.leader().self().id() == 3)) {
        cluster.await(cluster.leader().transferLeadership(leads ? 3 : 1));
      }
      cluster.tick(150);
      if (leads) {
        cluster.await(cluster.leader().raiseApplicationVersion(2));
        cluster.write("new");
        cluster.tick(5);
        assertThat(cluster.machines.values())
            .extracting(machine -> ((Stamps) machine).rows())
            .containsOnly(List.of("fired by 2:1", "new:2"));
      } else {
        assertThatThrownBy(() -> cluster.node(3).terminated().getNow(null))
            .hasStackTraceContaining("start the build that the group ran at version");
        cluster.forget(3);
      }
    }
  }

  /** With only a timer between the backup and the raise, no command would show the gap. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRewindFromAnOldBackupNeedsTheCopy(boolean hasCommand) throws IOException {
    try (var cluster = new RewindCluster(directory.resolve("live"))) {
      cluster.start(() -> Stamps.chain(1, 1));
      cluster.write("timer");
      cluster.backUp(1);
      cluster.start(() -> Stamps.chain(1, 2));
      cluster.tick(150);
      if (hasCommand) {
        cluster.write("old");
      }
      cluster.await(cluster.leader().raiseApplicationVersion(2));
      cluster.write("new");
      List<String> rows = ((Stamps) cluster.machines.get(1L)).rows();
      long before = cluster.write("later");
      cluster.write("last");
      cluster.stopAll();

      assertThatThrownBy(() -> rewind(cluster, Stamps.chain(2, 2), before))
          .hasStackTraceContaining("start the build that the group ran at version");
      assertThat(rowsIn(rewind(cluster, Stamps.chain(1, 2), before)))
          .isEqualTo(rows)
          .contains("fired by 1:1", "new:2");
    }
  }

  private Backup rewind(RewindCluster cluster, Stamps machine, long before) throws IOException {
    Path output = Files.createTempDirectory(directory, "output").resolve("rewound.tar");
    new LogInspector(cluster.log(3))
        .read(
            log ->
                new OfflineReplay(log, machine, line -> {})
                    .rewind(cluster.backups, before, output, Instant.EPOCH));
    return Backup.open(output);
  }

  private List<String> rowsIn(Backup backup) throws IOException {
    Path files = Files.createTempDirectory(directory, "unpacked");
    backup.read(part -> (name, size, data) -> Files.copy(data, files.resolve(name)));
    try (Stamps machine = Stamps.chain(2, 2)) {
      machine.open(
          new RewindTest.Context(backup.part(1).clusterId(), 1, new MemberId(1, 1), files));
      return machine.rows();
    }
  }

  @Test
  void closingTheOwnerClosesEachCopyOnce() {
    Stamps first = new Stamps(SqlDatabase.sqlite(), 1);
    Stamps second = new Stamps(SqlDatabase.sqlite(), 2).until(2, first);
    Stamps third = new Stamps(SqlDatabase.sqlite(), 3).until(3, second);
    TestMachine.start(Codec.STRING, () -> third).close();
    assertThat(List.of(first.closes, second.closes, third.closes)).containsExactly(1, 1, 1);
  }

  @Test
  void aFailureInTheCopyIsSkippedAsOneInApplyIs() throws IOException {
    class Failing extends Stamps {
      Failing() {
        super(SqlDatabase.sqlite(), 1);
      }

      @Override
      protected Long apply(String name, long index) throws Exception {
        Long result = super.apply(name, index);
        return name.equals(RewindMachines.POISON) ? Long.valueOf(name) : result;
      }
    }
    try (var cluster = new RewindCluster(directory)) {
      cluster.start(Failing::new);
      cluster.write("first");
      cluster.start(() -> new Stamps(SqlDatabase.sqlite(), 2).until(2, new Failing()));
      cluster.skip(cluster.halt());
      cluster.write("second");
      assertThat(((Stamps) cluster.machines.get(1L)).rows()).containsExactly("first:1", "second:1");
    }
  }
}
