// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.trace.TraceEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DeletionCheckerTest {
  private final Verdict verdict = new Verdict();
  private final DeletionChecker checker =
      new DeletionChecker(verdict, 7, entry -> entry.type() == EntryType.NORMAL);

  /** A digit is a configuration with that one voter, and a letter a command. All have one term. */
  private void commit(long host, String history) {
    List<Entry> entries = new ArrayList<>();
    for (int each : history.chars().toArray()) {
      EntryId id = new EntryId(1, entries.size() + 1);
      entries.add(
          Character.isDigit(each)
              ? Entry.of(id, EntryType.CONFIGURATION, MembershipCodec.encode(only(each - '0')))
              : Entry.of(id, EntryType.NORMAL, new byte[] {(byte) each}));
    }
    start(host, SnapshotMetadata.bootstrap(Membership.NONE), entries);
  }

  private void start(long host, SnapshotMetadata snapshot, List<Entry> entries) {
    long last = snapshot.index() + entries.size();
    TraceEvent.Started started =
        new TraceEvent.Started(
            new MemberId(host, host),
            new HardState(1, 0, last),
            last,
            snapshot,
            snapshot.index() + 1,
            last,
            List.of(),
            snapshot.membership());
    checker.forget(host);
    checker.onCommitted(host, MemberLog.of(started, entries), last);
  }

  private static Membership only(long host) {
    return Cluster.membersOf(LongStream.of(host)).membership();
  }

  private void assertDeletionIsUnproven(long host) {
    checker.onDeleted(host);
    assertThat(verdict.violation()).isNotNull();
    assertThat(verdict.violation().property()).isEqualTo(Property.DELETION);
  }

  @Test
  void aReplicaThatMissedItsRemovalMayBeDeleted() {
    commit(4, "4a");
    commit(3, "4ab3c");
    checker.onDeleted(4);
    assertThat(verdict.violation()).isNull();
  }

  @Test
  void aLongerForkOfTheSameFoundingIsNoProof() {
    commit(3, "4a3b");
    commit(4, "4axyz4");
    assertDeletionIsUnproven(3);
  }

  @Test
  void aRestoredLeftoverWithCommandsOfItsOwnMustBeKept() {
    commit(3, "4a3bcd");
    commit(4, "4ax");
    assertDeletionIsUnproven(4);
  }

  @Test
  void aRemovalBeforeTheReplicaMovedBackIsNoProof() {
    commit(4, "4a34");
    assertDeletionIsUnproven(4);
  }

  @Test
  void compactedCommandsCount() {
    commit(3, "3ab");
    start(3, new SnapshotMetadata(new EntryId(1, 3), only(3).at(new EntryId(1, 1))), List.of());
    assertDeletionIsUnproven(3);
  }
}
