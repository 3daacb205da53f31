// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.backup.replay.LogFingerprint;
import dev.balsa.raft.backup.replay.LogFingerprint.Match;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.spi.GroupWrite;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A backup that passes for one of this log would give a rewind a state that never existed. */
class LogFingerprintTest {
  private static final long LAST = 21;
  private static final long TERM = 3;

  private static Entry entry(long term, long index, int content) {
    return Entry.of(new EntryId(term, index), EntryType.NORMAL, new byte[] {(byte) content});
  }

  private static Entry original(long index) {
    return entry(TERM, index, (int) index);
  }

  private static MemoryLogEngine log(long first, LongFunction<Entry> entries) throws IOException {
    MemoryLogEngine log = TestCluster.disk(1, 100);
    log.bootstrap(1, new SnapshotMetadata(new EntryId(TERM, first - 1), Membership.NONE));
    List<Entry> all = LongStream.rangeClosed(first, LAST).mapToObj(entries).toList();
    log.write(List.of(new GroupWrite(1, new Persist(null, all, null, null, true))));
    return log;
  }

  private static String describe(MemoryLogEngine log, long first) {
    return new LogFingerprint(log, 1).describe(LAST, TERM, first);
  }

  private static Match compare(String lastEntries, MemoryLogEngine log, long term)
      throws IOException {
    BackupPart part =
        new BackupPart(
            1,
            1,
            LAST,
            Instant.EPOCH,
            7,
            1,
            LeaseReads.OFF,
            false,
            1,
            0,
            Optional.empty(),
            List.of(),
            BackupPart.Source.UNKNOWN,
            1,
            lastEntries);
    return new LogFingerprint(log, 1).compare(part, term);
  }

  @Test
  void anyOneEntryWithOtherDataOrAnotherTermShowsAnotherHistory() throws IOException {
    String backup = describe(log(2, LogFingerprintTest::original), 2);
    assertThat(compare(backup, log(2, LogFingerprintTest::original), TERM)).isEqualTo(Match.SAME);

    for (long index = 2; index <= LAST; index++) {
      for (Entry other : List.of(entry(TERM, index, -1), entry(TERM - 1, index, (int) index))) {
        var log = log(2, each -> each == other.index() ? other : original(each));
        assertThat(compare(backup, log, TERM)).as("with %s", other).isEqualTo(Match.OTHER);
      }
    }
  }

  @Test
  void logsThatWereCompactedDifferentlyAreComparedByTheirCommonEnd() throws IOException {
    for (long first = 2; first <= LAST; first++) {
      String whole = describe(log(2, LogFingerprintTest::original), 2);
      var compacted = log(first, LogFingerprintTest::original);
      assertThat(compare(whole, compacted, TERM)).isEqualTo(Match.SAME);
      assertThat(compare(describe(compacted, first), log(2, LogFingerprintTest::original), TERM))
          .isEqualTo(Match.SAME);
      assertThat(compare(whole, log(first, index -> entry(TERM, index, -1)), TERM))
          .isEqualTo(Match.OTHER);
    }
  }

  @Test
  void withoutACommonEntryOnlyTheTermCanShowAnotherHistory() throws IOException {
    String backup = describe(log(2, LogFingerprintTest::original), 2);
    var empty = log(LAST + 1, LogFingerprintTest::original);

    assertThat(compare(backup, empty, TERM)).isEqualTo(Match.UNKNOWN);
    assertThat(compare(backup, empty, 0)).isEqualTo(Match.UNKNOWN);
    assertThat(compare(backup, empty, TERM + 1)).isEqualTo(Match.OTHER);
    String withoutTerm = new LogFingerprint(empty, 1).describe(LAST, -1, LAST + 1);
    assertThat(compare(withoutTerm, empty, TERM)).isEqualTo(Match.UNKNOWN);
  }

  @Test
  void aCorruptEntryOnlyShortensTheFingerprint() throws IOException {
    var corrupt = log(2, LogFingerprintTest::original);
    corrupt.corrupt(1, 10);

    assertThat(compare(describe(corrupt, 2), log(2, LogFingerprintTest::original), TERM))
        .isEqualTo(Match.SAME);
  }

  @Test
  void anOlderBackupProvesNothingAndTheResultOfAnUndoMatchesNoLog() throws IOException {
    var log = log(2, LogFingerprintTest::original);

    assertThat(compare("", log, TERM)).isEqualTo(Match.UNKNOWN);
    assertThat(compare(LogFingerprint.NO_HISTORY, log, TERM)).isEqualTo(Match.OTHER);
  }
}
