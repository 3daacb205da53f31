// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.trace.TraceEvent;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicationTest extends PlayedCore {
  private void sendAfter(long index) {
    Entry entry = Entry.of(new EntryId(1, index + 1), EntryType.NORMAL, new byte[1]);
    say(new AppendEntries(TO_TWO, 1, new EntryId(1, index), List.of(entry), 0));
  }

  private void reject(long index, long hint) {
    hear(new AppendEntriesResponse(FROM_TWO, 1, true, index, new EntryId(1, hint)));
  }

  private void hearAfter(int ticks) {
    tick(ticks);
    hear(new HeartbeatResponse(FROM_TWO, 1, 0, false));
  }

  @Test
  void aLeaderThatGoesBehindWhatWasAcknowledged() {
    lead();
    hear(new AppendEntriesResponse(FROM_TWO, 1, false, 5, EntryId.ZERO));
    hear(new AppendEntriesResponse(FROM_TWO, 1, false, 3, EntryId.ZERO));
    sendAfter(5);
    breaks(Property.PROGRESS, () -> sendAfter(4));
  }

  @Test
  void aLeaderThatTriesWhatWasRuledOut() {
    lead();
    sendAfter(9);
    reject(9, 6);
    sendAfter(6);
    reject(6, 2);
    breaks(Property.PROGRESS, () -> sendAfter(3));
  }

  @Test
  void aSnapshotMayBeAllThatAFollowerIsOwed() {
    lead();
    sendAfter(1);
    reject(1, 0);
    say(new InstallSnapshot(TO_TWO, 1, new SnapshotMetadata(new EntryId(1, 1), THREE)));
    hear(new AppendEntriesResponse(FROM_TWO, 1, false, 1, EntryId.ZERO));
    hearAfter(0);
    hearAfter(3 * ELECTION_TICKS);
    hearAfter(1);
    assertThat(checkers.verdict().violation()).isNull();
  }

  @Test
  void whoHasNoVoteIsOwedOnlyWhatIsCommitted() {
    lead();
    IdSet none = IdSet.EMPTY;
    view.on(
        new TraceEvent.Configured(
            new Membership(
                EntryId.ZERO, THREE.members(), IdSet.of(1, 3), none, IdSet.of(2), none, false, 0)));
    sendAfter(1);
    hearAfter(0);
    hearAfter(3 * ELECTION_TICKS);
    hearAfter(1);
    view.on(new TraceEvent.Committed(1));
    hearAfter(1);
    hearAfter(3 * ELECTION_TICKS);
    breaks(Property.PROGRESS, () -> hearAfter(1));
  }

  /** The leader has applied entry 1 of 2, and its follower waits for too long. */
  private void neglectWithCorrupt(long index) {
    lead();
    append(1);
    append(1);
    view.on(new TraceEvent.Committed(1));
    view.on(new TraceEvent.Applied(1));
    view.readMarksFrom(() -> List.of(new EntryId(1, index)), List::of);
    sendAfter(1);
    hearAfter(0);
    hearAfter(3 * ELECTION_TICKS);
  }

  @Test
  void aCorruptEntryExcusesNoLeader() {
    neglectWithCorrupt(1);
    breaks(Property.PROGRESS, () -> hearAfter(1));
  }

  @Test
  void aLeaderThatGivesUpOnWhoLives() {
    lead();
    sendAfter(1);
    hearAfter(0);
    hearAfter(3 * ELECTION_TICKS);
    sendAfter(1);
    hearAfter(0);
    hearAfter(2 * ELECTION_TICKS);
    hearAfter(1);
    hearAfter(0);
    breaks(Property.PROGRESS, () -> hearAfter(1));
  }
}
