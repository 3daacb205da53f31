// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.control.SkipControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SkipId;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.wal.engine.LogComparison;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.engine.LogOpener;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.engine.RecoveryReport;
import dev.balsa.raft.wal.segment.FormerClusters;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedCrash;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import dev.balsa.raft.wal.snapshot.SnapshotName;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Forcing, moving, comparing and exporting, on the simulated file system. */
class OfflineRecoveryTest {
  private static final long CLUSTER = 0x1234_5678_9abc_def0L;
  private static final Path DIRECTORY = Path.of("/data/log");
  private static final Members MOVED = Members.of("1=x:1", "2=y:2", "3=z:3");
  private static final Membership FIRST =
      Members.none()
          .and(1, "a:1", "http://a:1")
          .and(2, "b:2", "")
          .and(3, "c:3", "")
          .withClientAddress(1, "client-1")
          .membership();

  /** Member 1 is on its way out, and member 2 is bound to a directory. */
  private static final Membership JOINT =
      new Membership(
          new EntryId(2, 8),
          List.of(FIRST.member(1), FIRST.member(2).bound(22), FIRST.member(3)),
          IdSet.of(2, 3),
          IdSet.of(1, 2, 3),
          IdSet.EMPTY,
          IdSet.EMPTY,
          true,
          1);

  private static final List<String> ALL = List.of("snapshot", "c5", "c6", "c7", "c9", "c10");

  private SimulatedFileSystem files = new SimulatedFileSystem();

  /** Records what it is given. */
  private static final class Recorder implements StateMachine<Void> {
    final List<String> seen = new ArrayList<>();

    @Override
    public void apply(Batch<Void> batch) {
      seen.add(new String(batch.command(0), StandardCharsets.UTF_8).strip());
    }

    @Override
    public Snapshot snapshot() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void restore(InputStream in) throws IOException {
      seen.add(new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  private WalConfig config(Path directory) {
    return WalConfig.of(directory, files).withSectorBytes(512).withSegmentBytes(8192);
  }

  private OfflineRecovery recovery() {
    return OfflineRecovery.of(config(DIRECTORY));
  }

  private static Entry command(long term, long index) {
    return Entry.of(
        new EntryId(term, index),
        EntryType.NORMAL,
        ("c" + index + " ".repeat(20)).getBytes(StandardCharsets.UTF_8));
  }

  private static void write(Wal wal, long group, HardState state, Entry... entries)
      throws IOException {
    wal.write(
        List.of(new GroupWrite(group, new Persist(null, List.of(entries), state, null, true))));
  }

  private static void change(Wal wal, GroupChange change) throws IOException {
    LogEngine.Submission submission = wal.submitChanges(List.of(change));
    while (!submission.advance()) {
      assertThat(submission.waitsForRoom()).isFalse();
    }
  }

  @Test
  void aShardIsNotForcedFromAnEmptyOrPartialCopy() throws IOException {
    Membership voter =
        Membership.bootstrap(
            List.of(
                Member.of(1, Members.sharedAddress(1)), Member.of(2, Members.sharedAddress(2))));
    Membership other = Membership.bootstrap(List.of(voter.member(2)));
    files = new SimulatedFileSystem();
    LogOpener.format(config(DIRECTORY), CLUSTER, new MemberId(1, 11), 1);
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      wal.bootstrap(Shards.CATALOG_GROUP, SnapshotMetadata.bootstrap(FIRST));
      wal.bootstrap(1, SnapshotMetadata.bootstrap(voter));
      wal.bootstrap(2, SnapshotMetadata.bootstrap(other));
      wal.bootstrap(3, SnapshotMetadata.bootstrap(voter));
      write(wal, 2, new HardState(1, 0, 1), command(1, 1));
      write(wal, 3, new HardState(1, 0, 1), command(1, 1));
    }
    assertThat(recovery().forceMembership().warnings())
        .anyMatch(line -> line.startsWith("shard 1 is lost"))
        .anyMatch(line -> line.startsWith("shard 2 will not serve"));
    assertThat(votersOf(1, 2, 3)).containsExactly(IdSet.EMPTY, IdSet.of(2), IdSet.of(1));
    recovery().withDataLossAccepted(true).forceMembership();
    assertThat(votersOf(1, 2, 3)).containsExactly(IdSet.EMPTY, IdSet.of(1), IdSet.of(1));
  }

  @Test
  void forcingKeepsTheOriginFromLevel4() throws IOException {
    Membership founded = FIRST.withFounding(new Founding(5, 1));
    files = new SimulatedFileSystem();
    LogOpener.format(config(DIRECTORY), CLUSTER, new MemberId(1, 11), 1);
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      for (int level = 3; level <= 4; level++) {
        wal.bootstrap(level, SnapshotMetadata.bootstrap(founded.withFeatureLevel(level)));
        write(wal, level, new HardState(1, 0, 1), command(1, 1));
      }
    }
    recovery().forceMembership();
    recovery().forceMembership();
    assertThat(recovery().inspect().memberships().get(3L).originId()).isZero();
    assertThat(recovery().inspect().memberships().get(4L).originId()).isEqualTo(5);
  }

  private List<IdSet> votersOf(long... groups) throws IOException {
    List<IdSet> voters = new ArrayList<>();
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      for (long group : groups) {
        voters.add(wal.recover(group).snapshot().membership().voters());
      }
    }
    return voters;
  }

  /**
   * Group 7 has a snapshot at 4, is committed up to 6, and has a joint configuration at 8. Group 8
   * has no snapshot, group 9 is deleted, and group 10 was deleted and readmitted.
   */
  private void writeLog(Path directory, long member, int lastOf7, int lastOf8) throws IOException {
    try (Wal wal = Wal.openOrFormat(config(directory), CLUSTER, member, new Random(member))) {
      for (long group = 7; group <= 10; group++) {
        wal.bootstrap(group, SnapshotMetadata.bootstrap(FIRST));
        write(wal, group, new HardState(3, 2, 0), command(2, 1));
      }
      change(wal, GroupChange.delete(9));
      change(wal, GroupChange.delete(10));
      change(wal, GroupChange.readmit(10));
      for (int i = 2; i <= lastOf7; i++) {
        Entry joint = Entry.of(JOINT.id(), EntryType.CONFIGURATION, MembershipCodec.encode(JOINT));
        write(wal, 7, new HardState(3, 2, Math.min(i, 6)), i == 8 ? joint : command(2, i));
      }
      SnapshotMetadata snapshot = new SnapshotMetadata(new EntryId(2, 4), FIRST);
      try (SnapshotStore.Sink sink = wal.snapshots().create(7, snapshot)) {
        sink.write("snapshot".getBytes(StandardCharsets.UTF_8));
        sink.commit();
      }
      Persist.Compaction compaction = new Persist.Compaction(snapshot, 1);
      wal.write(List.of(new GroupWrite(7, new Persist(null, List.of(), null, compaction, true))));
      for (int i = 2; i <= lastOf8; i++) {
        write(wal, 8, null, command(2, i));
      }
    }
  }

  @BeforeEach
  void writeLog() throws IOException {
    writeLog(DIRECTORY, 1, 10, 3);
  }

  private List<String> state(Path directory, long group) throws IOException {
    Recorder recorder = new Recorder();
    OfflineRecovery.of(config(directory)).replay(group, recorder);
    return recorder.seen;
  }

  private Map<Path, String> contents() {
    Map<Path, String> contents = new TreeMap<>();
    files.files().forEach(file -> contents.put(file, HexFormat.of().formatHex(files.bytes(file))));
    return contents;
  }

  private void flip(String text) {
    for (Path file : files.files()) {
      int at = new String(files.bytes(file), StandardCharsets.ISO_8859_1).indexOf(text);
      if (at >= 0) {
        files.flipBit(file, 8L * at);
        return;
      }
    }
    throw new AssertionError(text + " is in no file");
  }

  @Test
  void forcingKeepsTheWholeLogUnderANewClusterId() throws IOException {
    LogIdentity before;
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      before = wal.identity();
    }
    RecoveryReport report = recovery().forceMembership(Members.of("1=n:1", "2=b:2"));

    assertThat(report.losses()).isEmpty();
    assertThat(report.warnings()).anyMatch(text -> text.contains("entries 7 to 10 of group 7"));
    assertThat(state(DIRECTORY, 7)).isEqualTo(ALL);
    assertThat(state(DIRECTORY, 8)).containsExactly("c1", "c2", "c3");
    assertThat(state(report.oldFiles(), 7)).isEqualTo(ALL);
    assertThat(recovery().inspect().memberships())
        .containsOnlyKeys(7L, 8L, 10L)
        .allSatisfy(
            (group, forced) -> {
              assertThat(forced.voters()).isEqualTo(IdSet.of(1));
              assertThat(forced.isJoint()).isFalse();
              assertThat(forced.learners()).isEqualTo(IdSet.of(2));
              assertThat(forced.member(2)).isEqualTo(Member.of(2, "b:2").withAutoPromote());
              assertThat(forced.featureLevel()).isEqualTo(group == 7 ? 1 : 0);
            });
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      assertThat(wal.identity().clusterId()).isEqualTo(report.clusterId()).isNotEqualTo(CLUSTER);
      assertThat(wal.identity().member()).isEqualTo(before.member());
      assertThat(wal.identity().bootEpoch()).isGreaterThan(before.bootEpoch());
      assertThat(wal.formerClusterIds()).containsExactly(CLUSTER);
      assertThat(wal.recover(7).hardState()).isEqualTo(new HardState(3, 0, 6));
      Member self = wal.recover(7).snapshot().membership().member(1);
      assertThat(Members.noteOf(self)).isEqualTo("http://n:1");
      assertThat(self.clientAddress()).contains("client-1");
      assertThat(wal.deletedGroups()).containsExactly(9L);
      assertThat(wal.tombstone(9)).isEqualTo(new Tombstone(3, new EntryId(2, 1)));
      assertThat(wal.tombstone(10)).isNull();
    }
    RecoveryReport again = recovery().forceMembership();
    assertThat(again.oldFiles()).isNotEqualTo(report.oldFiles());
    assertThat(again.clusterId()).isNotIn(CLUSTER, report.clusterId());
  }

  @Test
  void dryRunsAndRefusalsChangeNothing() throws IOException {
    Map<Path, String> before = contents();
    OfflineRecovery dry = recovery().withDryRun(true);
    assertThat(dry.forceMembership().warnings()).isNotEmpty();
    assertThat(dry.setAddresses(MOVED).oldFiles()).isNull();
    assertThat(dry.exportBackup(Path.of("/data/backup")).groups()).hasSize(3);
    assertThatThrownBy(() -> recovery().forceMembership(Members.of("2=b:2")))
        .hasMessageContaining("belongs to member 1, which is not in the list");
    assertThatThrownBy(() -> recovery().setAddresses(Members.of("1=a:1", "2=A:1")))
        .hasMessageContaining("shares the address");
    assertThatThrownBy(() -> OfflineRecovery.of(config(Path.of("/data/none"))).forceMembership())
        .hasMessageContaining("there is no log");
    assertThat(contents()).isEqualTo(before);

    try (Wal wal = Wal.open(config(DIRECTORY))) {
      assertThatThrownBy(() -> recovery().forceMembership()).hasMessageContaining("Stop it first");
      assertThatThrownBy(() -> dry.setAddresses(MOVED)).hasMessageContaining("Stop it first");
      assertThatThrownBy(() -> recovery().exportBackup(Path.of("/data/backup")))
          .hasMessageContaining("Stop it first");
      assertThat(wal.identity().clusterId()).isEqualTo(CLUSTER);
    }
  }

  @Test
  void aFullDiskLeavesTheOldLog() throws IOException {
    Map<Path, String> before = contents();
    files.limitCapacity(files.usedBytes() + 9000);
    assertThatThrownBy(() -> recovery().forceMembership())
        .hasMessageContaining("The old log is unchanged");
    assertThat(contents()).isEqualTo(before);
  }

  @Test
  void membersWithLogsOfDifferentLengthsAgreeAfterAMove() throws IOException {
    Path longer = Path.of("/data/longer");
    Path shorter = Path.of("/data/shorter");
    writeLog(longer, 2, 12, 3);
    writeLog(shorter, 3, 6, 1);
    // A mistyped list on one member is corrected by running the command again.
    long mistaken = recovery().setAddresses(Members.of("1=x:1", "2=typo:2", "3=z:3")).clusterId();
    long moved = recovery().setAddresses(MOVED).clusterId();

    assertThat(moved).isNotIn(CLUSTER, mistaken);
    assertThat(OfflineRecovery.of(config(longer)).setAddresses(MOVED).clusterId()).isEqualTo(moved);
    assertThat(OfflineRecovery.of(config(shorter)).setAddresses(MOVED).clusterId())
        .isEqualTo(moved);
    assertThat(recovery().setAddresses(MOVED).oldFiles()).isNull();
    assertThat(state(DIRECTORY, 7)).isEqualTo(ALL);
    try (Wal one = Wal.open(config(DIRECTORY));
        Wal two = Wal.open(config(longer));
        Wal three = Wal.open(config(shorter))) {
      IndexRange common = new IndexRange(5, 10);
      assertThat(one.read(7, common, 1 << 20)).hasSize(6).isEqualTo(two.read(7, common, 1 << 20));
      assertThat(one.recover(7).snapshot()).isEqualTo(three.recover(7).snapshot());
      assertThat(one.recover(7).hardState()).isEqualTo(new HardState(3, 2, 6));
      assertThat(one.tombstone(10)).isEqualTo(new Tombstone(3, new EntryId(2, 1)));
      assertThat(one.recover(10).hardState().term()).isEqualTo(4);
    }
    Membership joint = recovery().inspect().memberships().get(7L);
    assertThat(joint.withMembers(JOINT.members())).isEqualTo(JOINT);
    assertThat(joint.member(2)).isEqualTo(Member.of(2, "y:2").bound(22));
  }

  @Test
  void comparingNamesTheFurthestOfEachGroup() throws IOException {
    Path other = Path.of("/data/other");
    Path behind = Path.of("/data/behind");
    writeLog(other, 2, 12, 2);
    writeLog(behind, 3, 6, 1);
    assertThat(OfflineRecovery.compare(List.of(config(behind), config(DIRECTORY))).furthest())
        .containsExactly(DIRECTORY);
    LogComparison split = OfflineRecovery.compare(List.of(config(DIRECTORY), config(other)));
    assertThat(split.furthest()).isEmpty();
    assertThat(split.furthestByGroup())
        .isEqualTo(
            Map.of(7L, List.of(other), 8L, List.of(DIRECTORY), 10L, List.of(DIRECTORY, other)));

    try (Wal wal = Wal.open(config(behind))) {
      write(wal, 7, null, command(3, 7));
    }
    assertThat(OfflineRecovery.compare(List.of(config(other), config(behind))).furthestByGroup())
        .as("a later term beats a longer log")
        .containsEntry(7L, List.of(behind));
    recovery().forceMembership();
    assertThatThrownBy(() -> OfflineRecovery.compare(List.of(config(DIRECTORY), config(other))))
        .hasMessageContaining("compare members of one cluster");
  }

  @Test
  void comparingWarnsOfAGroupThatAnotherMemberDeletedLater() throws IOException {
    Path other = Path.of("/data/other");
    writeLog(other, 2, 10, 5);
    List<WalConfig> both = List.of(config(DIRECTORY), config(other));
    try (Wal wal = Wal.open(config(other))) {
      change(wal, GroupChange.delete(8));
    }
    assertThat(OfflineRecovery.compare(both).warnings())
        .anyMatch(text -> text.matches(".*other deleted .* group 8 at index 5.*without its last.*"))
        .anyMatch(text -> text.contains("group 10 at index 1 and was readmitted"))
        .noneMatch(text -> text.contains("group 9"));

    try (Wal wal = Wal.open(config(DIRECTORY))) {
      write(wal, 8, null, command(2, 4), command(2, 5), command(2, 6));
      write(wal, 10, null, command(2, 1));
    }
    assertThat(OfflineRecovery.compare(both).warnings()).as("the groups went on").isEmpty();
  }

  @Test
  void aBackupHoldsTheSnapshotAndAllLaterCommands() throws IOException {
    Path file = Path.of("/data/backup");
    recovery().exportBackup(file);
    files.crash(CrashMode.LOSE_ALL, new Random(1));
    LogBackup backup = LogBackup.open(files, file);
    assertThat(backup.groups()).containsExactly(7L, 8L, 10L);
    Recorder recorder = new Recorder();
    backup.restore(7, recorder);
    assertThat(recorder.seen).isEqualTo(ALL);
    recorder.seen.clear();
    backup.restore(8, recorder);
    backup.applyAfter(7, 7, recorder);
    assertThat(recorder.seen).containsExactly("c1", "c2", "c3", "c9", "c10");
    assertThatThrownBy(() -> backup.applyAfter(7, 3, recorder)).hasMessageContaining("compacted");
    assertThatThrownBy(() -> recovery().exportBackup(file)).hasMessageContaining("exists already");
    files.flipBit(file, 400);
    assertThatThrownBy(() -> LogBackup.open(files, file)).hasMessageContaining("is corrupt");
  }

  /** Joins its commands; "bad" throws after it has been added. */
  private static final class Words extends TypedStateMachine<String, String, String> {
    String text = "";

    Words() {
      super(Codec.STRING, Codec.STRING, Codec.STRING);
    }

    @Override
    protected String apply(String word, long index) {
      text += word;
      if (word.equals("bad")) {
        throw new IllegalArgumentException(word);
      }
      return text;
    }

    @Override
    protected String state() {
      return text;
    }

    @Override
    protected void restoreState(String state) {
      text = state;
    }
  }

  @Test
  void backupAndReplayLeaveOutASkippedEntry() throws IOException {
    SkipControl skipper = TypedControl.find(new Words()).orElseThrow().skipper();
    List<byte[]> commands =
        List.of(plain("a"), plain("bad"), plain("b"), skipper.decisionEntry(new SkipId(1, 2, 2)));
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      wal.bootstrap(11, SnapshotMetadata.bootstrap(FIRST));
      for (int index = 1; index <= commands.size(); index++) {
        Entry entry = Entry.of(new EntryId(2, index), EntryType.NORMAL, commands.get(index - 1));
        write(wal, 11, new HardState(2, 0, index), entry);
      }
    }
    Path file = Path.of("/data/backup");
    recovery().exportBackup(file);
    Words restored = new Words();
    Words replayed = new Words();

    LogBackup.open(files, file).restore(11, restored);
    recovery().replay(11, replayed);

    assertThat(restored.text).isEqualTo("ab");
    assertThat(replayed.text).isEqualTo("ab");
  }

  /** The entry of a command without a key or session. */
  private static byte[] plain(String word) {
    return HexFormat.of().parseHex("0100" + HexFormat.of().formatHex(Codec.STRING.encode(word)));
  }

  @Test
  void aCorruptEntryIsGivenUpOnlyOnRequest() throws IOException {
    flip("c7 ");
    assertThatThrownBy(() -> recovery().forceMembership())
        .hasMessageContaining("group 7 loses entries 7 to 10")
        .hasMessageContaining("--accept-data-loss");
    assertThatThrownBy(() -> recovery().exportBackup(Path.of("/data/backup")))
        .hasMessageContaining("--accept-data-loss");
    assertThatThrownBy(() -> recovery().withDataLossAccepted(true).setAddresses(MOVED))
        .hasMessageContaining("is corrupt");

    recovery().withDataLossAccepted(true).forceMembership();
    assertThat(new LogInspector(config(DIRECTORY)).inspect().isClean()).isTrue();
    assertThat(state(DIRECTORY, 7)).containsExactly("snapshot", "c5", "c6");
    assertThat(state(DIRECTORY, 8)).containsExactly("c1", "c2", "c3");
  }

  @Test
  void anOlderCopyStaysRefusedAfterAMoveAndIsForcedOnlyOnRequest() throws IOException {
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      wal.store(DirectoryState.NEW.refused(Transport.HandshakeRefusal.OLDER_COPY, "a copy"));
    }
    recovery().setAddresses(MOVED);
    assertThatThrownBy(() -> recovery().forceMembership()).hasMessageContaining("(a copy)");
    recovery().withDataLossAccepted(true).forceMembership();
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      assertThat(wal.directoryState().refusal()).isNull();
    }
    assertThat(state(DIRECTORY, 7)).isEqualTo(ALL);
  }

  @Test
  void aReplacementThatNeverCaughtUpIsForcedFromTheFilesItSetAside() throws IOException {
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      wal.store(DirectoryState.NEW.refused(Transport.HandshakeRefusal.OLDER_COPY, "a copy"));
    }
    try (LogEngine empty = Wal.in(config(DIRECTORY), new Random(9)).withRepair().open()) {
      assertThat(empty.storedGroups()).isEmpty();
    }
    assertThatThrownBy(() -> recovery().forceMembership()).hasMessageContaining("not caught up");
    recovery().withDataLossAccepted(true).forceMembership();
    assertThat(state(DIRECTORY, 7)).isEqualTo(ALL);
    assertThat(state(DIRECTORY, 8)).containsExactly("c1", "c2", "c3");
  }

  @Test
  void withoutSegmentsTheSnapshotsAreForcedOnRequest() throws IOException {
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      wal.store(DirectoryState.NEW);
    }
    files.files().stream()
        .filter(file -> file.toString().endsWith(".wal"))
        .toList()
        .forEach(files::remove);
    assertThatThrownBy(() -> recovery().forceMembership()).hasMessageContaining("has lost data");
    recovery().withDataLossAccepted(true).forceMembership();
    assertThat(state(DIRECTORY, 7)).containsExactly("snapshot");
  }

  @Test
  void aLogWithoutGroupsIsNeitherForcedNorExported() throws IOException {
    WalConfig joiner = config(Path.of("/data/joiner"));
    Wal.format(joiner, CLUSTER, 1, new Random(1));
    assertThatThrownBy(() -> OfflineRecovery.of(joiner).forceMembership(MOVED))
        .hasMessageContaining("holds no data");
    assertThatThrownBy(() -> OfflineRecovery.of(joiner).exportBackup(Path.of("/data/backup")))
        .hasMessageContaining("holds no data");
  }

  @Test
  void listsThatDifferOnlyInAClientAddressGiveDifferentClusters() throws IOException {
    long one = recovery().setAddresses(MOVED.withClientAddress(2, "client-2")).clusterId();
    assertThat(recovery().setAddresses(MOVED).clusterId()).isNotEqualTo(one);
    assertThat(recovery().setAddresses(Members.of("3=z:3", "1=x:1", "2=y:2")).oldFiles()).isNull();
  }

  @Test
  void aCorruptSnapshotCostsNothingIfTheLogIsComplete() throws IOException {
    flip("snapshot");
    assertThat(recovery().forceMembership().losses()).isEmpty();
    assertThat(state(DIRECTORY, 7))
        .containsExactly("c1", "c2", "c3", "c4", "c5", "c6", "c7", "c9", "c10");
  }

  @Test
  void partsOfDifferentLeadersLogsAreNotJoined() throws IOException {
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      write(
          wal,
          8,
          new HardState(5, 0, 0),
          Entry.of(
              new EntryId(5, 3), EntryType.NORMAL, "replaced".getBytes(StandardCharsets.UTF_8)));
      write(wal, 8, null, command(5, 4));
    }
    // The whole batch is lost, with its truncation.
    EarlierRelease.strip(files, 512);
    for (Path file : files.files()) {
      int at = new String(files.bytes(file), StandardCharsets.ISO_8859_1).indexOf("replaced");
      if (at >= 0) {
        files.zeroSector(file, at / 512 * 512L);
      }
    }
    recovery().withDataLossAccepted(true).forceMembership();
    assertThat(state(DIRECTORY, 8)).containsExactly("c1", "c2", "c3");
  }

  @Test
  @Tag("slow")
  void anyLostSectorLeavesAPrefixOfEachGroup() throws IOException {
    SimulatedFileSystem intact = files;
    for (Path file : intact.files()) {
      for (long at = 0; at < intact.bytes(file).length; at += 512) {
        files = intact.copy();
        files.zeroSector(file, at);
        RecoveryReport report = recovery().withDataLossAccepted(true).forceMembership(MOVED);
        String all = String.join(",", ALL);
        String kept = String.join(",", state(DIRECTORY, 7)).replace("c1,c2,c3,c4", "snapshot");
        assertThat(all).as("%s at %d", file, at).startsWith(kept);
        assertThat(kept).startsWith("snapshot");
        assertThat(kept.equals(all) || !report.losses().isEmpty()).isTrue();
      }
    }
  }

  @Test
  @Tag("slow")
  void everyCrashLeavesAWholeLogOrOneThatTheSameCommandFinishes() throws IOException {
    SimulatedFileSystem intact = files;
    Random random = new Random(1);
    int refusals = 0;
    for (int point = 1; crashes(intact, point); point++) {
      SimulatedFileSystem crashed = files;
      for (CrashMode mode :
          List.of(CrashMode.LOSE_ALL, CrashMode.KEEP_ALL, CrashMode.KEEP_SUBSET)) {
        files = crashed.copy();
        files.crash(mode, random);
        try {
          Wal.open(config(DIRECTORY)).close();
          assertThat(state(DIRECTORY, 7)).as("%s at %d", mode, point).isEqualTo(ALL);
        } catch (WalException e) {
          assertThat(e).hasMessageContaining("run the same command again");
          assertThat(e.isDamage()).isFalse();
          refusals++;
        }
        long id = recovery().setAddresses(MOVED).clusterId();
        files.crash(CrashMode.LOSE_ALL, random);
        assertThat(recovery().inspect().clusterId()).isEqualTo(id).isNotEqualTo(CLUSTER);
        assertThat(state(DIRECTORY, 7)).isEqualTo(ALL);
        assertThat(state(DIRECTORY.resolve("before-recovery-1"), 7)).isEqualTo(ALL);
        assertThat(FormerClusters.read(config(DIRECTORY))).containsExactly(CLUSTER);
      }
    }
    assertThat(refusals).isPositive();
  }

  /** Forcing shares the rewrite and the swap, and differs only in what it writes. */
  private boolean crashes(SimulatedFileSystem intact, int point) throws IOException {
    files = intact.copy();
    int[] changes = {0};
    files.observe(
        (operation, path, count) -> {
          if (operation.isChange() && ++changes[0] >= point) {
            throw new SimulatedCrash("power cut");
          }
        });
    try {
      recovery().setAddresses(MOVED);
      return false;
    } catch (SimulatedCrash e) {
      return true;
    } finally {
      files.observe((operation, path, count) -> {});
    }
  }

  /** What a crash on Windows leaves between the two renames that replace an open snapshot. */
  private Path interruptSnapshotReplacement() throws IOException {
    Path directory = DIRECTORY.resolve("snapshots");
    String name = files.list(directory).get(0);
    Path replaced = directory.resolve(name + ".1.replaced");
    files.rename(directory.resolve(name), replaced);
    files.syncDirectory(directory);
    return replaced;
  }

  @Test
  void halfReplacedSnapshotIsVerifiedAndOfferedToRepair() throws IOException {
    var before = SnapshotName.list(config(DIRECTORY));
    interruptSnapshotReplacement();
    assertThat(SnapshotName.list(config(DIRECTORY))).hasSize(1).isEqualTo(before);
    LogInspector inspector = new LogInspector(config(DIRECTORY));
    assertThat(inspector.inspect().snapshots().get(0).finished()).isTrue();
    assertThat(inspector.inspect().isClean()).isTrue();
    flip("snapshot");
    assertThat(inspector.inspect().isClean()).isFalse();
  }

  @Test
  void halfReplacedSnapshotIsKeptWithTheOldLog() throws IOException {
    String name = interruptSnapshotReplacement().getFileName().toString();
    recovery().forceMembership();
    assertThat(state(DIRECTORY, 7)).isEqualTo(ALL);
    assertThat(files.list(DIRECTORY.resolve("before-recovery-1/snapshots"))).containsExactly(name);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void halfReplacedSnapshotIsRecoveredFromACorruptLog(boolean isSetAside) throws IOException {
    try (Wal wal = Wal.open(config(DIRECTORY))) {
      wal.store(DirectoryState.NEW);
    }
    interruptSnapshotReplacement();
    List<Path> segments =
        files.files().stream().filter(file -> file.toString().endsWith(".wal")).sorted().toList();
    if (isSetAside) {
      files.remove(segments.get(0));
      try (LogEngine empty = Wal.in(config(DIRECTORY), new Random(9)).withRepair().open()) {
        assertThat(empty.storedGroups()).isEmpty();
      }
    } else {
      segments.forEach(files::remove);
    }
    recovery().withDataLossAccepted(true).forceMembership();
    assertThat(state(DIRECTORY, 7)).startsWith("snapshot");
  }
}
