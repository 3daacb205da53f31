// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemoryLogTest {
  private static final Membership FOUNDERS = Membership.bootstrap(List.of(Member.of(1, "a")));

  private final MemoryLog log = new MemoryLog(FOUNDERS);

  @Test
  void newLogIsFresh() {
    log.write(Persist.NOTHING);

    assertThat(log.recover()).isEqualTo(RecoveredLog.fresh(snapshot(0, 0)));
  }

  @Test
  void recoversHardStateTermRunsAndConfigurations() {
    Entry configuration = Entry.of(new EntryId(1, 2), EntryType.CONFIGURATION, new byte[1]);
    HardState hardState = new HardState(3, 1, 2);
    List<Entry> entries = List.of(entry(1, 1), configuration, entry(3, 3));
    log.write(new Persist(null, entries, hardState, null, true));
    append(entry(3, 4));

    List<EntryId> runs = List.of(new EntryId(1, 1), new EntryId(3, 3));
    assertThat(log.recover())
        .isEqualTo(new RecoveredLog(hardState, snapshot(0, 0), 1, 4, runs, List.of(configuration)));
  }

  @Test
  void entriesReplaceTheWholeConflictingSuffix() {
    append(entry(1, 1), entry(1, 2), entry(1, 3));
    append(entry(2, 2));

    assertThat(read(1, 3)).containsExactly(entry(1, 1), entry(2, 2));
  }

  @Test
  void readStopsAtTheRangeOrTheByteLimitButReturnsOneEntry() {
    append(entry(1, 1), entry(1, 2), entry(1, 3));
    int two = 2 * entry(1, 1).bytes();

    assertThat(read(2, 2)).containsExactly(entry(1, 2));
    assertThat(read(4, 5)).isEmpty();
    assertThat(log.read(new IndexRange(1, 3), two)).containsExactly(entry(1, 1), entry(1, 2));
    assertThat(log.read(new IndexRange(1, 3), two - 1)).containsExactly(entry(1, 1));
    assertThat(log.read(new IndexRange(1, 3), 1)).containsExactly(entry(1, 1));
  }

  @Test
  void compactionKeepsTrailingEntriesAndDeletesOlderSnapshots() {
    append(entry(1, 1), entry(1, 2), entry(1, 3), entry(1, 4));
    log.saveSnapshot(new EntryId(1, 2), new byte[] {2});
    log.saveSnapshot(new EntryId(1, 3), new byte[] {3});
    compact(snapshot(1, 3), 3);

    assertThat(read(2, 4)).isEmpty();
    assertThat(read(3, 4)).containsExactly(entry(1, 3), entry(1, 4));
    assertThat(log.recover().snapshot()).isEqualTo(snapshot(1, 3));
    assertThat(log.loadSnapshot(new EntryId(1, 2))).isNull();
    assertThat(log.loadSnapshot(new EntryId(1, 3))).containsExactly(3);

    compact(snapshot(1, 4), 1);
    assertThat(log.recover().firstIndex()).isEqualTo(3);
  }

  @Test
  void resetRestartsTheLogAfterItsSnapshot() {
    append(entry(1, 1), entry(1, 2));
    log.write(new Persist(snapshot(2, 7), List.of(entry(2, 8)), null, null, true));

    assertThat(log.recover())
        .isEqualTo(
            new RecoveredLog(
                HardState.EMPTY, snapshot(2, 7), 8, 8, List.of(new EntryId(2, 8)), List.of()));
  }

  @Test
  void writeThatLeavesAGapIsRefusedAndStoresNothing() {
    append(entry(1, 1), entry(1, 2));
    compact(snapshot(1, 1), 2);
    RecoveredLog before = log.recover();
    Persist afterReset = new Persist(snapshot(2, 7), List.of(entry(2, 9)), null, null, true);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> append(entry(1, 4)))
        .withMessageContaining("from 2 to 3, but start at 4; write every Ready once, in order");
    assertThatIllegalArgumentException().isThrownBy(() -> append(entry(1, 1)));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> log.write(afterReset))
        .withMessageContaining("from 8 to 8, but start at 9");
    assertThat(log.recover()).isEqualTo(before);
  }

  @Test
  void snapshotsAreCopiedInAndOut() {
    EntryId id = new EntryId(1, 1);
    byte[] state = {1};
    log.saveSnapshot(id, state);
    state[0] = 2;
    log.loadSnapshot(id)[0] = 3;

    assertThat(log.loadSnapshot(id)).containsExactly(1);
  }

  @Test
  void restartedNodeAppliesWhatItsPredecessorCommitted() {
    RawNode first = start(1);
    run(first);
    assertThat(first.propose(List.of(new byte[] {42})).isAccepted()).isTrue();
    List<Entry> commands = run(first);

    assertThat(commands).hasSize(1);
    assertThat(run(start(2))).isEqualTo(commands);
  }

  private RawNode start(long bootEpoch) {
    RaftConfig config = RaftConfig.builder(new MemberId(1, 7)).bootEpoch(bootEpoch).build();
    RawNode node = new RawNode(config, log.recover(), 0);
    node.campaign();
    return node;
  }

  /** Handles all Readys, and returns the commands that they commit. */
  private List<Entry> run(RawNode node) {
    List<Entry> committed = new ArrayList<>();
    while (node.hasReady()) {
      Ready ready = node.ready();
      log.write(ready.persist());
      node.onPersisted(ready.number());
      committed.addAll(ready.committed());
      ready.committed().forEach(entry -> node.onApplied(entry.index()));
      ready.fetches().forEach(f -> node.onFetched(f, log.read(f.range(), f.maxBytes())));
    }
    return committed.stream().filter(entry -> entry.type() == EntryType.NORMAL).toList();
  }

  private void append(Entry... entries) {
    log.write(new Persist(null, List.of(entries), null, null, true));
  }

  private void compact(SnapshotMetadata snapshot, long firstIndex) {
    Persist.Compaction compaction = new Persist.Compaction(snapshot, firstIndex);
    log.write(new Persist(null, List.of(), null, compaction, false));
  }

  private List<Entry> read(long first, long last) {
    return log.read(new IndexRange(first, last), Integer.MAX_VALUE);
  }

  private static Entry entry(long term, long index) {
    return Entry.of(new EntryId(term, index), EntryType.NORMAL, new byte[] {(byte) index});
  }

  private static SnapshotMetadata snapshot(long term, long index) {
    return new SnapshotMetadata(new EntryId(term, index), FOUNDERS);
  }
}
