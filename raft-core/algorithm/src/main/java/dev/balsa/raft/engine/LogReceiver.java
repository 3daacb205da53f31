// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.engine;

import dev.balsa.raft.log.RaftLog;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.InstallSnapshotResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.PeerViolation.Kind;
import dev.balsa.raft.model.SnapshotFetch;
import dev.balsa.raft.model.SnapshotMetadata;
import java.util.List;

/**
 * Takes what the leader of the current term sends: entries, heartbeats and snapshots (paper,
 * sections 5.3 and 7).
 */
final class LogReceiver {
  private final Raft raft;
  private final SnapshotFetches fetches;

  /** The last route of an answer; nearly all go to one leader. */
  private Route replied;

  LogReceiver(Raft raft) {
    this(raft, new SnapshotFetches(raft));
  }

  private LogReceiver(Raft raft, SnapshotFetches fetches) {
    this.raft = raft;
    this.fetches = fetches;
  }

  /** The same for the twin {@code raft}. */
  LogReceiver copy(Raft raft) {
    return new LogReceiver(raft, fetches.copy(raft));
  }

  SnapshotFetches fetches() {
    return fetches;
  }

  void onAppendEntries(AppendEntries append) {
    if (!isFromLeader(append)) {
      return;
    }
    RaftLog log = raft.log();
    if (contradictsCommitted(append)) {
      raft.out()
          .violation(
              append.from(),
              Kind.TRUNCATES_COMMITTED,
              "after " + append.prev() + ", commit " + log.commitId());
      return;
    }
    if (append.prev().index() < log.commitIndex()) {
      // An old message: what it brings up to our commit is here, and what lies beyond comes again.
      acknowledge(append.route().from(), log.commitIndex());
      return;
    }
    if (!log.holds(append.prev())) {
      EntryId hint = log.lastNotAbove(append.prev().term(), append.prev().index());
      raft.out()
          .sendAfterPersist(
              new AppendEntriesResponse(
                  replyTo(append), raft.term(), true, append.prev().index(), hint));
      return;
    }
    List<Entry> entries = append.entries();
    int known = countKnown(entries);
    int taken = countTaken(entries, known);
    if (known < taken) {
      long at = entries.get(known).index();
      if (at <= log.lastIndex()) {
        raft.changes().truncateFrom(at);
      }
      for (int i = known; i < taken; i++) {
        raft.changes().append(entries.get(i));
      }
    }
    // Not the end of our log: what lies beyond these entries may be of an older term, and is not
    // known to be the leader's. To commit or acknowledge it could commit what is yet truncated.
    long validated = append.prev().index() + taken;
    raft.changes().maybeCommit(Math.min(append.commit(), validated));
    acknowledge(append.route().from(), validated);
  }

  /** Whether this names another entry than the committed one at some index. No leader ever does. */
  private boolean contradictsCommitted(AppendEntries append) {
    if (isNotOurCommitted(append.prev())) {
      return true;
    }
    List<Entry> entries = append.entries();
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).index() > raft.log().commitIndex()) {
        return false;
      }
      if (isNotOurCommitted(entries.get(i).id())) {
        return true;
      }
    }
    return false;
  }

  /** Whether the leader has committed another entry at an index that is committed here. */
  private boolean reportsConflict(Message message, EntryId committed) {
    boolean isConflict = isNotOurCommitted(committed);
    if (isConflict) {
      String detail = "its entry " + committed + ", commit " + raft.log().commitId();
      raft.out().violation(message.from(), Kind.TRUNCATES_COMMITTED, detail);
    }
    return isConflict;
  }

  private boolean isNotOurCommitted(EntryId id) {
    RaftLog log = raft.log();
    if (id.index() > log.commitIndex()) {
      return false;
    }
    // Terms never fall along a log, so even a compacted entry is of no later term than the
    // snapshot.
    return log.termOf(id.index()) == RaftLog.UNKNOWN_TERM
        ? id.term() > log.snapshot().id().term()
        : !log.holds(id);
  }

  /**
   * How many of these entries the log holds already. Only a real conflict truncates: an old message
   * that arrives late must not cut off what was acknowledged since.
   */
  private int countKnown(List<Entry> entries) {
    int known = 0;
    while (known < entries.size() && raft.log().holds(entries.get(known).id())) {
      known++;
    }
    return known;
  }

  /**
   * How many of these entries the log will hold: all, but with a disk without room no command that
   * is not there yet. What keeps the cluster alive is taken, such as a new leader's first entry or
   * a change of members, and the few commands before it, without which it could not be.
   */
  private int countTaken(List<Entry> entries, int known) {
    int taken = entries.size();
    while (taken > known
        && raft.isStorageFull()
        && entries.get(taken - 1).type() == EntryType.NORMAL) {
      taken--;
    }
    return taken;
  }

  void onHeartbeat(Heartbeat heartbeat) {
    if (!isFromLeader(heartbeat)) {
      return;
    }
    if (reportsConflict(heartbeat, heartbeat.commit())) {
      return;
    }
    if (raft.replacements().revealsLoss(heartbeat)) {
      return;
    }
    // By term and index, so that Log Matching vouches for everything before it.
    raft.changes().maybeCommitKnown(heartbeat.commit());
    if (heartbeat.needsAck()) {
      raft.out()
          .send(
              new HeartbeatResponse(
                  replyTo(heartbeat),
                  raft.term(),
                  heartbeat.round(),
                  raft.isStorageFull(),
                  repair().wantedFrom()));
    }
  }

  void onInstallSnapshot(InstallSnapshot offer) {
    if (!isFromLeader(offer)) {
      return;
    }
    SnapshotMetadata snapshot = offer.snapshot();
    if (reportsConflict(offer, snapshot.id())) {
      return;
    }
    MemberId leader = offer.route().from();
    if (!repair().wants(snapshot) && maybeFastForward(snapshot, leader)) {
      return;
    }
    fetches.onOffer(new SnapshotFetch(leader, snapshot));
    raft.out().send(new InstallSnapshotResponse(replyTo(offer), raft.term(), snapshot.id(), true));
  }

  /** Whether the log makes the snapshot needless: because it is old, or because they agree. */
  private boolean maybeFastForward(SnapshotMetadata snapshot, MemberId leader) {
    RaftLog log = raft.log();
    if (snapshot.index() > log.commitIndex() && !log.holds(snapshot.id())) {
      return false;
    }
    fetches.cancel();
    raft.changes().maybeCommitKnown(snapshot.id());
    acknowledge(leader, Math.max(snapshot.index(), log.commitIndex()));
    return true;
  }

  /**
   * Without a leader, any member's snapshot may replace corrupt entries. It holds only what was
   * committed by the sender's term, which this member has reached by now, so no leader that this
   * member can still follow contradicts it.
   */
  void onRepairResponse(RepairResponse response) {
    SnapshotMetadata snapshot = response.snapshot();
    boolean isWaiting =
        raft.leader() == 0 && !fetches.isWanted() && repair().wantsSnapshotForCorrupt();
    if (isWaiting && snapshot != null && repair().replacesCorrupt(snapshot)) {
      fetches.onOffer(new SnapshotFetch(response.route().from(), snapshot));
    }
  }

  private void replaceCorrupt(SnapshotMetadata snapshot) {
    if (raft.log().holds(snapshot.id())) {
      // The entries after it stay: they may have been acknowledged.
      raft.changes().maybeCommit(snapshot.index());
      repair().maybeTake(snapshot);
    } else {
      repair().onReset(snapshot);
      raft.changes().reset(snapshot);
    }
  }

  /** The bytes are durable here as a file. */
  void onSnapshotReceived(SnapshotMetadata snapshot) {
    SnapshotFetch wanted = fetches.onReceived(snapshot.id());
    if (wanted == null) {
      return;
    }
    MemberId leader = wanted.from();
    SnapshotMetadata offered = wanted.snapshot();
    if (!raft.foundings().admits(offered)) {
      return;
    }
    if (raft.leader() != leader.id() && repair().replacesCorrupt(offered)) {
      replaceCorrupt(offered);
      return;
    }
    if (raft.leader() != leader.id()) {
      // Another leader will offer its own; a log that has moved on meanwhile is not thrown away.
      return;
    }
    if (maybeFastForward(offered, leader)) {
      repair().maybeTake(offered);
    } else {
      repair().onReset(offered);
      raft.changes().reset(offered);
      acknowledge(leader, offered.index());
    }
  }

  /** Reports a failed fetch after its pause, so that the leader offers a snapshot again. */
  void onTick() {
    SnapshotFetch failed = fetches.maybeEndPause();
    if (failed != null && raft.leader() == failed.from().id()) {
      raft.out()
          .send(
              new InstallSnapshotResponse(
                  replyTo(failed.from()), raft.term(), failed.snapshot().id(), false));
    }
  }

  /** Told when durable: an acknowledgement counts towards commit, and must outlive a crash. */
  private void acknowledge(MemberId leader, long matching) {
    long index = repair().intactUpTo(matching);
    raft.out()
        .sendAfterPersist(
            new AppendEntriesResponse(replyTo(leader), raft.term(), false, index, EntryId.ZERO));
  }

  private Repair repair() {
    return raft.requests().repair();
  }

  private Route replyTo(Message message) {
    return replyTo(message.route().from());
  }

  private Route replyTo(MemberId member) {
    if (replied == null || !replied.to().equals(member)) {
      replied = raft.routeTo(member);
    }
    replied = raft.refreshed(replied);
    return replied;
  }

  /** Whether the sender is the one leader of this term; resets the election timer if so. */
  private boolean isFromLeader(Message message) {
    if (raft.elections().maybeFollow(message.from())) {
      return true;
    }
    raft.out()
        .violation(
            message.from(),
            Kind.SECOND_LEADER,
            "term " + raft.term() + " is led by " + MemberId.text(raft.leader()));
    return false;
  }
}
