// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.testkit.Directories;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.spi.AbstractInterruptibleChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real members and files. The agents run by hand, on a test clock, with an interval of an hour. */
@Timeout(300)
@Tag("slow")
class BackupAgentTest {
  private static final long MINUTE = Duration.ofMinutes(1).toMillis();
  private static final long HOUR = 60 * MINUTE;
  private static final long MIB = 1 << 20;
  private static final long HALTS = Long.MIN_VALUE;

  @TempDir Path directory;
  private final List<Member> members = new ArrayList<>();
  private int keep = 2;
  private String backupsName = "backups";
  private long elapsedMillis;
  private long startEpochMillis = Instant.now().toEpochMilli();
  private ToLongFunction<Path> freeBytes = BackupSpace::usableBytes;

  private static final class Sum extends SumMachine {
    volatile long error;

    Sum() {
      requireEqualState();
    }

    @Override
    protected Long apply(Long amount, long index) {
      if (amount == HALTS) {
        throw new IllegalStateException("injected");
      }
      return super.apply(amount, index);
    }

    @Override
    protected Long state() {
      return total + error;
    }
  }

  private final class TestClock implements NanoClock {
    @Override
    public long nanoTime() {
      return TimeUnit.MILLISECONDS.toNanos(elapsedMillis);
    }

    @Override
    public long epochMillis() {
      return startEpochMillis + elapsedMillis;
    }
  }

  /** Like a file on a hung mount: neither a write nor closing it returns. */
  private static final class HungFile extends AbstractInterruptibleChannel {
    final CompletableFuture<Long> mountReturns = new CompletableFuture<>();
    volatile boolean isWriting;

    long write() {
      begin();
      isWriting = true;
      return mountReturns.join();
    }

    @Override
    protected void implCloseChannel() {
      mountReturns.join();
    }
  }

  private final class Member {
    final Sum machine = new Sum();
    final Path data;
    final BalsaServer<Long, Long, Sum> server;
    final RaftNode<?> node;
    BackupAgent agent;
    final LogEngine log;

    Member(int id, String founders, String... arguments) throws IOException {
      this(directory.resolve("data-" + members.size()), id, founders, arguments);
    }

    Member(Path data, int id, String founders, String... arguments) throws IOException {
      this.data = data;
      var settings =
          Map.of(
              "id",
              id,
              "members",
              founders,
              "data-dir",
              data,
              "wal.segment-bytes",
              "256KB",
              "node.request-timeout",
              "60s",
              "node.trailing-entries",
              3);
      server = BalsaServer.of(machine).defaults(settings).start(arguments);
      node = server.group().node();
      // A server does not give out its log, which these agents share with it.
      log =
          FieldSupport.extraction()
              .fieldValue("host.context.storage", LogEngine.class, node.host());
      members.add(this);
      restartAgent();
    }

    void restartAgent() {
      agent =
          new BackupAgent(
              node, log, new BackupPlan(backups(), HOUR, keep), space(), new TestClock());
    }

    BackupSpace space() {
      var layout = new DataLayout(data, data.resolve("wal"), null);
      return new BackupSpace(layout, MIB, path -> freeBytes.applyAsLong(path));
    }

    void write() throws Exception {
      server.group().proposeOnce(UUID.randomUUID().toString(), 1L).get();
    }

    void pollAfter(long millis) {
      elapsedMillis += millis;
      agent.poll();
    }

    /** Writes, and returns the next backup. An election can fail an attempt. */
    Path backUp() throws Exception {
      write();
      List<Path> before = files();
      await(
          () -> {
            pollAfter(2 * HOUR);
            return !before.containsAll(files());
          });
      return files().get(0);
    }

    Path folder() {
      return BackupFolder.of(backups(), node).path();
    }

    List<Path> files() throws IOException {
      return new BackupFolder(folder()).upTo(Long.MAX_VALUE);
    }
  }

  private Path backups() {
    return directory.resolve(backupsName);
  }

  private Member sole(String founder, String... arguments) throws IOException {
    Member member = new Member(1, founder, arguments);
    awaitSettled(member.node);
    return member;
  }

  private Member sole() throws IOException {
    return sole("1=" + FreePorts.address());
  }

  private static List<Path> list(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.toList();
    }
  }

  @AfterEach
  void close() {
    members.forEach(member -> member.server.close());
  }

  @Test
  void prunesOnlyItsOwnOlderBackupsWhateverTheirDates() throws Exception {
    Member member = sole();
    Path first = member.backUp();
    Files.move(first, first.resolveSibling("29990101T000000Z-index-1.tar.gz"));
    Files.createFile(first.resolveSibling("unverified.tgz.partial"));
    Path note = Files.createFile(first.resolveSibling("before-upgrade.tar.gz"));
    Path folder = Files.createDirectory(first.resolveSibling("20000101T000000Z-index-0.tar.gz"));
    member.backUp();
    Path third = member.backUp();
    Path ahead = Files.copy(third, first.resolveSibling("20000101T000000Z-index-9999.tar.gz"));
    member.backUp();
    Path fourth = member.files().get(1);
    assertThat(list(member.folder())).containsExactlyInAnyOrder(note, folder, ahead, third, fourth);
  }

  @Test
  void anIdleGroupKeepsItsEarlierStateAndIsNotOverdue() throws Exception {
    Member member = sole();
    Path earlier = member.backUp();
    Path latest = member.backUp();
    String name = latest.getFileName().toString().replaceFirst("^\\d{4}", "2000");
    Path replaced = Files.move(latest, latest.resolveSibling(name));
    member.pollAfter(3 * HOUR);
    assertThat(member.files()).hasSize(2).contains(earlier).doesNotContain(replaced);
    assertThat(member.agent.isOverdue()).isFalse();
  }

  @Test
  void aRestartAddsABackupOnlyIfTheLastOneIsCorrupt() throws Exception {
    Member member = sole();
    assertThat(member.agent.isOverdue()).isTrue();
    member.pollAfter(0);
    Path first = member.files().get(0);
    long time = member.agent.lastEpochSeconds();
    member.write();
    member.restartAgent();
    member.pollAfter(20 * MINUTE);
    assertThat(member.files()).containsExactly(first);
    assertThat(member.agent.lastEpochSeconds()).isPositive().isEqualTo(time);
    assertThat(member.agent.isOverdue()).isFalse();

    Files.writeString(first, "corrupt");
    member.restartAgent();
    member.pollAfter(0);
    assertThat(member.files()).hasSize(2);
  }

  @Test
  void clockJumpsNeitherAddNorDelayBackups() throws Exception {
    Member member = sole();
    Path first = member.backUp();
    member.write();
    for (int jump = 0; jump < 29; jump++) {
      startEpochMillis += 1007 * MINUTE;
      member.pollAfter(MINUTE);
    }
    assertThat(member.files()).containsExactly(first);
    assertThat(member.agent.isOverdue()).isFalse();
    startEpochMillis -= 10_000 * HOUR;
    member.pollAfter(61 * MINUTE);
    assertThat(member.files()).hasSize(2);
  }

  @Test
  void failuresBackOffUntilTheDirectoryWorks() throws Exception {
    Files.createFile(backups());
    Member member = sole();
    for (int second = 0; second < 300; second++) {
      member.pollAfter(1000);
    }
    assertThat(member.agent.failures()).as("after 0, 5, 15, 35, 75 and 155 s").isEqualTo(6);
    assertThat(member.agent.isOverdue()).isTrue();
    Files.delete(backups());
    member.pollAfter(MINUTE);
    assertThat(member.files()).hasSize(1);
    assertThat(member.agent.isOverdue()).isFalse();
  }

  @Test
  void lowSpaceSkipsOrAbortsTheBackupAndPrunesNothing() throws Exception {
    Member member = sole();
    List<Path> good = List.of(member.backUp(), member.backUp());
    long snapshot = member.node.status().snapshotIndex();
    member.write();
    Files.createFile(member.folder().resolve("unverified.tgz.partial"));
    freeBytes = path -> 20 * MIB;
    member.pollAfter(90 * MINUTE);
    assertThat(member.node.status().snapshotIndex()).isEqualTo(snapshot);
    assertThat(list(member.folder())).hasSameElementsAs(good);

    AtomicInteger checks = new AtomicInteger();
    freeBytes = path -> checks.getAndIncrement() == 0 ? 21 * MIB : 20 * MIB;
    member.pollAfter(MINUTE);
    assertThat(checks).hasValue(2);
    assertThat(member.agent.failures()).isEqualTo(2);
    assertThat(member.agent.isOverdue()).isTrue();
    assertThat(list(member.folder())).hasSameElementsAs(good);
  }

  @Test
  void aDatabaseNeedsSpaceForItsCheckpoint() throws Exception {
    var layout = new DataLayout(directory, directory.resolve("wal"), directory);
    var space = new BackupSpace(layout, MIB, path -> 20 * MIB + 100);
    Path file = Files.createDirectories(directory.resolve("group-1/data")).resolve("state");
    Files.write(file, new byte[100]);
    space.requireForCapture().run();
    Files.write(file, new byte[101]);
    assertThatThrownBy(space::requireForCapture).hasMessageContaining("needs " + (20 * MIB + 101));
  }

  @Test
  void aFileThatFailsVerificationReplacesNothing() throws Exception {
    Member member = sole();
    List<Path> good = List.of(member.backUp(), member.backUp());
    member.write();
    freeBytes =
        path -> {
          try {
            Path partial = member.folder().resolve("unverified.tgz.partial");
            Files.writeString(partial, "rot", StandardOpenOption.WRITE);
            return Long.MAX_VALUE;
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
    member.pollAfter(2 * HOUR);
    assertThat(member.agent.failures()).isOne();
    assertThat(member.folder().resolve("unverified.tgz")).exists();
    assertThat(member.files()).hasSameElementsAs(good);
  }

  @Test
  void reportsWhetherTheLogReachesTheBackup() throws Exception {
    Member member = sole();
    assertThat(member.agent.isRewindable()).isFalse();
    member.backUp();
    assertThat(member.agent.isRewindable()).isTrue();
    for (int i = 0; i < 4; i++) {
      member.write();
    }
    member.node.takeSnapshot().get();
    await(() -> !member.agent.isRewindable());
  }

  private static long secondOf(Path backup) throws IOException {
    return Backup.peek(backup).takenAt().getEpochSecond();
  }

  @Test
  void keepsTheOldestBackupThatTheLogReachesAsOneOfThree() throws Exception {
    keep = 3;
    Member member = sole("1=" + FreePorts.address(), "--node.trailing-entries=100");
    assertThat(member.agent.reachEpochSeconds()).isZero();
    Path friday = member.backUp();
    member.backUp();
    member.backUp();
    Path sunday = member.backUp();
    Path monday = member.backUp();
    assertThat(member.files()).containsExactly(monday, sunday, friday);
    assertThat(member.agent.reachEpochSeconds()).isEqualTo(secondOf(friday));

    for (int i = 0; i < 101; i++) {
      member.write();
    }
    member.node.takeSnapshot().get();
    await(() -> member.node.status().firstIndex() > BackupFolder.indexOf(monday) + 1);
    Path tuesday = member.backUp();
    assertThat(member.files()).containsExactly(tuesday, monday, sunday);
    assertThat(member.agent.reachEpochSeconds()).isEqualTo(secondOf(tuesday));
  }

  private record Returned(Member member, Path abandoned) {}

  /** Backs up after so many further writes, and then starts from an earlier copy of the disk. */
  private Returned returnToAVolumeSnapshot(int writes) throws Exception {
    String founder = "1=" + FreePorts.address();
    String trailing = "--node.trailing-entries=100";
    Member first = sole(founder, trailing);
    first.server.close();
    Path snapshot = directory.resolve("volume-snapshot");
    Directories.copy(first.data, snapshot);
    Member abandoned = new Member(first.data, 1, founder, trailing);
    awaitSettled(abandoned.node);
    for (int i = 0; i < writes; i++) {
      abandoned.write();
    }
    Path foreign = abandoned.backUp();
    abandoned.server.close();

    Member member = new Member(snapshot, 1, founder, trailing);
    awaitSettled(member.node);
    return new Returned(member, foreign);
  }

  private static void writeBeyond(Member member, Path backup) throws Exception {
    while (member.node.status().last().index() <= BackupFolder.indexOf(backup)) {
      member.write();
    }
  }

  @Test
  void aBackupOfAnAbandonedHistoryPushesOutNoneOfThisOne() throws Exception {
    Returned returned = returnToAVolumeSnapshot(20);
    Member member = returned.member;
    member.backUp();
    Path earlier = member.files().get(1);
    writeBeyond(member, returned.abandoned);
    Path latest = member.backUp();
    assertThat(member.files()).containsExactly(latest, earlier);
  }

  @Test
  void aBackupOfAnAbandonedHistoryIsNeitherTheLastOneNorKeptForARewind() throws Exception {
    keep = 3;
    Returned returned = returnToAVolumeSnapshot(0);
    Member member = returned.member;
    Path foreign = returned.abandoned;
    writeBeyond(member, foreign);
    member.pollAfter(0);
    assertThat(member.files()).as("it does not continue from that backup").hasSize(2);
    Path own = member.files().get(0);
    member.backUp();
    member.backUp();
    member.backUp();
    assertThat(member.files()).hasSize(3).contains(own).doesNotContain(foreign);
  }

  @Test
  void reportsAVanishedFolderAcrossRestartsUntilTheVolumeReturns() throws Exception {
    Member member = sole();
    member.backUp();
    Path volume = Files.move(backups(), directory.resolve("volume"));
    member.restartAgent();
    Path local = member.backUp();
    assertThat(member.agent.hasFolderVanished()).isTrue();
    assertThat(local).exists();
    member.restartAgent();
    member.pollAfter(0);
    assertThat(member.agent.hasFolderVanished()).isTrue();

    Path beneath = Files.move(backups(), directory.resolve("beneath"));
    Files.move(volume, backups());
    member.pollAfter(MINUTE);
    assertThat(member.agent.hasFolderVanished()).isFalse();
    Files.move(backups(), volume);
    Files.move(beneath, backups());
    member.pollAfter(MINUTE);
    assertThat(member.agent.hasFolderVanished()).as("unmounted a second time").isTrue();
    Files.delete(member.folder().resolve(FolderWatch.NOTE));
    member.pollAfter(MINUTE);
    assertThat(member.agent.hasFolderVanished()).isFalse();
  }

  @Test
  void aFirstStartMovedFilesAndANewDirectoryAreNoVanishedFolder() throws Exception {
    Member member = sole();
    Path first = member.backUp();
    assertThat(member.agent.hasFolderVanished()).isFalse();
    Files.move(first, directory.resolve("off-site.tar.gz"));
    member.pollAfter(MINUTE);
    assertThat(member.agent.reachEpochSeconds()).isZero();
    member.restartAgent();
    member.backUp();
    assertThat(member.agent.hasFolderVanished()).isFalse();

    Files.move(backups(), directory.resolve("retired"));
    backupsName = "elsewhere";
    member.restartAgent();
    member.backUp();
    assertThat(member.agent.hasFolderVanished()).isFalse();
    assertThat(list(member.folder())).hasSize(1);
  }

  @Test
  void aHaltedMemberKeepsItsBackupsAndBecomesOverdue() throws Exception {
    Member member = sole();
    List<Path> good = List.of(member.backUp(), member.backUp());
    var _ = member.server.group().propose(HALTS);
    await(() -> member.node.haltedEntry().isPresent());
    member.pollAfter(3 * HOUR);
    assertThat(list(member.folder())).hasSameElementsAs(good);
    assertThat(member.agent.isOverdue()).isTrue();
  }

  @Test
  void neitherAnEmptyTwinNorARestoredClusterPrunesTheOldBackups() throws Exception {
    String founder = "1=" + FreePorts.address();
    Member old = sole(founder);
    List<Path> good = List.of(old.backUp(), old.backUp());
    old.server.close();
    List<Long> sums = new ArrayList<>();
    for (String source : List.of("", good.get(1).toString())) {
      String token = source.isEmpty() ? "" : "restore-1";
      Member next = sole(founder, "--restore-from=" + source, "--cluster-token=" + token);
      sums.add(awaitServed(() -> next.server.group().read(Sum::total)));
      for (int i = 0; i < 3; i++) {
        next.backUp();
      }
      assertThat(next.files()).hasSize(2);
      next.server.close();
    }
    assertThat(sums).containsExactly(0L, 2L);
    assertThat(good).allMatch(Files::exists);
    assertThat(list(backups())).hasSize(3);
  }

  @Test
  void aHungWriteDoesNotBlockTheStop() throws Exception {
    Member member = sole();
    HungFile file = new HungFile();
    freeBytes = path -> file.write();
    var schedule = new BackupSchedule(new BackupPlan(backups(), HOUR, 2), member.space());
    schedule.start(member.node);
    try {
      await(() -> file.isWriting);
      await(CompletableFuture.runAsync(schedule::close)::isDone);
    } finally {
      file.mountReturns.complete(0L);
      await(() -> list(member.folder()).isEmpty());
    }
  }

  private void startThree() throws IOException {
    String founders =
        "1=%s,2=%s,3=%s".formatted(FreePorts.address(), FreePorts.address(), FreePorts.address());
    List<RaftNode<?>> nodes = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      nodes.add(new Member(id, founders, "--node.repair=false").node);
    }
    awaitSettled(nodes);
  }

  private void checkState() {
    awaitServed(
        () ->
            members.stream()
                .filter(each -> RunningNode.of(each.node).servingTerm() != 0)
                .findFirst()
                .orElse(members.get(0))
                .node
                .checkState());
  }

  @Test
  void membersHaveTheirOwnSlotsAndFolders() throws Exception {
    startThree();
    startEpochMillis = 0;
    for (Member member : members) {
      member.backUp();
      List<Long> slots = new ArrayList<>();
      for (int minute = 0; minute < 60; minute++) {
        if (member.agent.millisSinceSlot() == 0) {
          slots.add(elapsedMillis % HOUR);
        }
        elapsedMillis += MINUTE;
      }
      assertThat(slots).containsExactly(members.indexOf(member) * 20L * MINUTE);
    }
    assertThat(list(backups())).hasSize(3);
  }

  @Test
  void aStateThatIsRecoveredDuringABackupReplacesNoOldOne() throws Exception {
    startThree();
    Member member = members.get(0);
    List<Path> good = List.of(member.backUp(), member.backUp());
    BackupFolder old = new BackupFolder(member.folder());
    freeBytes =
        path -> {
          freeBytes = BackupSpace::usableBytes;
          members.subList(1, 3).forEach(other -> other.server.close());
          RaftHost host = member.node.host();
          await(
              () ->
                  host.planRecovery(1, 1)
                      .thenCompose(host::recover)
                      .handle((result, failure) -> !member.folder().equals(old.path()))
                      .join());
          awaitServed(member.node::readIndex);
          return Long.MAX_VALUE;
        };
    member.backUp();
    assertThat(old.upTo(Long.MAX_VALUE)).hasSameElementsAs(good);
  }

  @Test
  void aMemberWhoseStateDiffersPrunesNothing() throws Exception {
    startThree();
    Member member = members.get(2);
    List<Path> good = List.of(member.backUp(), member.backUp());
    member.machine.error = 1;
    members.get(1).machine.error = 2;
    await(
        () -> {
          checkState();
          return RunningNode.of(member.node).undecidedMembers().contains(3L);
        });
    Path doubtful = member.backUp();
    assertThat(member.files()).hasSize(3).containsAll(good);

    members.get(1).machine.error = 0;
    await(
        () -> {
          checkState();
          return member.node.oddMembers().contains(3L);
        });
    member.pollAfter(3 * HOUR);
    assertThat(member.files()).hasSize(3).containsAll(good).contains(doubtful);
    assertThat(member.agent.isOverdue()).isTrue();
  }
}
