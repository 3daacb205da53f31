// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.engine;

import dev.balsa.raft.log.RaftLog;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.FetchRequest;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.PeerViolation.Kind;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.state.StateSink;
import dev.balsa.raft.tracker.Departed;
import dev.balsa.raft.tracker.ForwardWindow;
import dev.balsa.raft.tracker.Progress;
import dev.balsa.raft.tracker.ProgressState;
import dev.balsa.raft.tracker.ProgressTracker;
import java.util.List;

/**
 * Brings the leader's log to every other member (paper, section 5.3; dissertation, section 10.2).
 *
 * <p>Proposals only append. What is to be sent is decided once for each Ready, so that all that
 * came in meanwhile shares one AppendEntries for each follower, and the commit index rides along.
 */
final class Replicator {
  private static final int MAX_REPEATED_PROBE_BYTES = 16 << 10;

  private final Raft raft;
  private final ProgressTracker tracker;
  private final Departed departed;

  /** The index of this leadership's first entry. */
  private final long termStart;

  /** Made before that entry is appended. */
  Replicator(Raft raft) {
    this(raft, new ProgressTracker(), new Departed(), raft.log().lastIndex() + 1);
    onMembership();
  }

  private Replicator(Raft raft, ProgressTracker tracker, Departed departed, long termStart) {
    this.raft = raft;
    this.tracker = tracker;
    this.departed = departed;
    this.termStart = termStart;
  }

  /** The same for the twin {@code raft}. */
  Replicator copy(Raft raft) {
    return new Replicator(raft, tracker.copy(), departed.copy(), termStart);
  }

  void encodeState(StateSink sink) {
    sink.put(termStart);
    tracker.encodeState(sink, raft.now(), raft.config().electionTicks());
    departed.encodeState(sink, raft.now());
  }

  Progress find(long id) {
    return tracker.find(id);
  }

  List<Progress> peers() {
    return tracker.all();
  }

  /**
   * Follows the configuration in force: new members are sent to at once. Those whom it leaves out
   * are sent to for a while yet, so that they learn of it and do not campaign.
   */
  void onMembership() {
    Membership membership = raft.membership();
    for (int i = 0; i < tracker.all().size(); i++) {
      Progress peer = tracker.all().get(i);
      if (!membership.contains(peer.id())) {
        departed.add(peer);
      }
    }
    for (Member member : membership.members()) {
      if (member.id() == raft.self().id()) {
        continue;
      }
      if (departed.isLeaving(member.id())) {
        // It comes back with nothing: what was acknowledged under its id may be on a disk that is
        // no more.
        tracker.remove(member.id());
        departed.onReturn(member.id());
      }
      Progress peer = tracker.find(member.id());
      if (peer == null) {
        tracker.add(newcomer(member));
      } else {
        peer.routeTo(raft.routeTo(member.id()));
      }
    }
  }

  /** The id is bound to a new incarnation, which shares nothing with the one before. */
  void onReplaced(Member member) {
    tracker.remove(member.id());
    tracker.add(newcomer(member));
  }

  private Progress newcomer(Member member) {
    Progress peer =
        new Progress(
            raft.routeTo(member.id()),
            raft.log().lastIndex() + 1,
            raft.now(),
            raft.settings().newWindow());
    ForwardWindow forwards = departed.forwardsOf(member.memberId());
    if (forwards != null) {
      // A copy of what it forwarded before it left may still be on its way: to take it for new
      // would apply it twice.
      peer.onReturn(forwards);
    }
    return peer;
  }

  /** Whether a forwarded proposal is certain to be new; its sender may have left by now. */
  boolean isNewRequest(MemberId from, RequestId request) {
    return raft.membership().contains(from.id())
        ? tracker.find(from.id()).forwards().maybeAdd(request)
        : departed.maybeAddForward(from, request);
  }

  /** More is committed: perhaps that somebody has left. */
  void onCommit() {
    if (!raft.isMembershipPending()) {
      departed.onCommitted(raft.now() + raft.config().electionTicks());
    }
  }

  /** Those who have had time enough to learn that they left are sent nothing any more. */
  void onTick() {
    departed.onTick(raft.now(), tracker);
  }

  /** When somebody's time is up, {@link Long#MAX_VALUE} if nobody's. */
  long dueAt() {
    return departed.dueAt();
  }

  /** Whether this directory left the configuration, and its id has come back without one. */
  boolean hasLeft(MemberId member) {
    if (member.incarnation() == 0 || departed.incarnationOf(member.id()) != member.incarnation()) {
      return false;
    }
    Member now = raft.membership().member(member.id());
    return now != null && now.memberId().incarnation() == 0;
  }

  long formerIncarnation(long id) {
    return departed.incarnationOf(id);
  }

  /** Whether what a peer without a vote lacks would fit into one AppendEntries. */
  boolean lacksLittle(Progress peer) {
    RaftLog log = raft.log();
    long next = peer.match() + 1;
    // It is sent no more than that.
    long last = log.commitIndex();
    if (peer.state() != ProgressState.REPLICATE || next > last) {
      return peer.state() == ProgressState.REPLICATE;
    }
    return log.isCached(next)
        && log.slice(next, last, raft.config().maxBytesPerAppend()).size() == last - peer.match();
  }

  /**
   * The sender of an answer, marked as alive; null if it is not a peer, or not the one that
   * answered before.
   */
  Progress contact(Message message) {
    Progress peer = tracker.find(message.from());
    if (peer == null) {
      return null;
    }
    long incarnation = message.route().from().incarnation();
    if (peer.observedIncarnation() != 0 && peer.observedIncarnation() != incarnation) {
      // Not bound yet, but not the directory that acknowledged entries under this id so far.
      raft.out().violation(message.from(), Kind.WRONG_INCARNATION, "changed while leading");
      return null;
    }
    peer.onContact(raft.now(), incarnation);
    return peer;
  }

  /** Takes an answer; returns whether the peer is known to hold more than before. */
  boolean onAppendResponse(Progress peer, AppendEntriesResponse answer) {
    RaftLog log = raft.log();
    if (answer.rejected()) {
      // The follower has skipped the terms that it knows and we may not have; we skip ours. So the
      // search takes a step for each term, not for each entry.
      EntryId hint = answer.hint();
      peer.maybeBackOff(answer.index(), log.lastNotAbove(hint.term(), hint.index()).index());
      return false;
    }
    if (answer.index() > log.lastIndex()) {
      raft.out()
          .violation(
              answer.from(),
              Kind.IMPOSSIBLE_ACKNOWLEDGEMENT,
              answer.index() + " of " + log.lastIndex());
      return false;
    }
    boolean advanced = peer.maybeAdvance(answer.index());
    boolean connects =
        switch (peer.state()) {
          case PROBE -> answer.index() >= peer.match();
          case SNAPSHOT -> peer.match() + 1 >= log.firstIndex();
          case REPLICATE -> false;
        };
    if (connects) {
      peer.becomeReplicate();
    } else if (advanced && peer.state() == ProgressState.SNAPSHOT) {
      // It has installed a snapshot that this log has meanwhile been compacted past.
      peer.abandonSnapshot();
    }
    return advanced;
  }

  /** The peer lives: what it has not acknowledged may be lost. */
  void onHeartbeatResponse(Progress peer) {
    peer.onHeartbeatAnswered();
    // A fetch for a full peer may stay open until it has disk space, and blocks its probes.
    boolean isBlocked = peer.isStorageFull() && peer.isFetching();
    if ((peer.state() == ProgressState.REPLICATE || isBlocked) && peer.match() < peer.next() - 1) {
      // If the last append got lost, nothing else would ever show it: ask for the end of it,
      // however full the window. The answer frees the window or begins a probe; to send another
      // append instead, as if the oldest had arrived, would pile up on a peer that is only slow.
      if (raft.log().termOf(peer.next() - 1) != RaftLog.UNKNOWN_TERM) {
        sendAppend(peer, List.of());
      } else {
        offerSnapshot(peer);
      }
    } else if (peer.isOfferDue(raft.now(), raft.config().electionTicks())) {
      offerSnapshot(peer);
    }
    maybeOfferWanted(peer);
  }

  /**
   * Offers a peer the snapshot that it asked for, if it is new enough, and again with each answer
   * until it has it. Entries go on being sent: the peer's log is whole, and a commit may need it.
   */
  private void maybeOfferWanted(Progress peer) {
    SnapshotMetadata snapshot = raft.log().snapshot();
    if (peer.snapshotWanted() > 0
        && peer.snapshotWanted() <= snapshot.index()
        && peer.state() != ProgressState.SNAPSHOT) {
      raft.out().send(new InstallSnapshot(routeTo(peer), raft.term(), snapshot));
    }
  }

  /** At what index a peer waits for a newer snapshot than there is; 0 if none, or not yet. */
  long snapshotWantedAt() {
    RaftLog log = raft.log();
    long wantedAt = 0;
    for (int i = 0; i < tracker.all().size(); i++) {
      Progress peer = tracker.all().get(i);
      long wanted = awaitsFirstSnapshot(peer) ? log.appliedIndex() : peer.snapshotWanted();
      if (wanted > log.snapshot().index() && wanted <= log.appliedIndex()) {
        wantedAt = Math.max(wantedAt, wanted);
      }
    }
    return wantedAt;
  }

  /** Messages to the peer are being dropped: pipelining more would be in vain. */
  void onUnreachable(Progress peer) {
    if (peer.state() == ProgressState.REPLICATE) {
      peer.becomeProbe();
    }
  }

  /**
   * The peer said whether its disk has room. What is in flight it may not take, so how far it is
   * has to be found out again: from the end, for an answer may have been lost of what it did take,
   * and commands are not sent to it again.
   */
  void onStorageFull(Progress peer, boolean full) {
    if (full && !peer.isStorageFull()) {
      peer.onBecameFull(raft.log().lastIndex());
    }
    peer.onStorageFull(full);
  }

  /** Sends whatever the windows allow. */
  void flush() {
    List<Progress> peers = tracker.all();
    for (int i = 0; i < peers.size(); i++) {
      flush(peers.get(i));
    }
  }

  private void flush(Progress peer) {
    RaftLog log = raft.log();
    while (!isSentAll(peer) && !peer.isPaused()) {
      long last = lastToSend(peer);
      if (log.termOf(peer.next() - 1) == RaftLog.UNKNOWN_TERM) {
        offerSnapshot(peer);
      } else if (awaitsFirstSnapshot(peer)) {
        break;
      } else if (mustBeginWithSnapshot(peer)) {
        offerSnapshot(peer);
      } else if (peer.next() > last) {
        if (peer.state() != ProgressState.PROBE) {
          break;
        }
        sendAppend(peer, List.of());
      } else if (log.isCached(peer.next())) {
        sendAppend(peer, log.slice(peer.next(), last, raft.config().maxBytesPerAppend()));
      } else {
        peer.onFetch(true);
        long end = peer.isStorageFull() ? last : log.lastColdIndex(last);
        IndexRange cold = new IndexRange(peer.next(), end);
        raft.out().fetch(new FetchRequest(peer.id(), cold, raft.config().maxBytesPerAppend()));
      }
    }
    maybeSendCommit(peer);
  }

  /**
   * Without an applied entry there is no state to send, and the peer may be needed for a commit.
   */
  private boolean mustBeginWithSnapshot(Progress peer) {
    return peer.next() == 1
        && raft.settings().emptyPeersNeedSnapshot()
        && raft.log().appliedIndex() > 0;
  }

  private boolean awaitsFirstSnapshot(Progress peer) {
    return mustBeginWithSnapshot(peer) && raft.log().snapshot().index() == 0;
  }

  /** Whether the whole log is in flight to the peer, or acknowledged by it. */
  private boolean isSentAll(Progress peer) {
    return peer.state() == ProgressState.REPLICATE && peer.next() > raft.log().lastIndex();
  }

  /** The last entry that the peer is sent now; below its next one if none. */
  private long lastToSend(Progress peer) {
    if (peer.isOnlyAsked()) {
      // It lives, but has not said a word to what it was sent: its disk may hang. To send all of it
      // again with each answer to a heartbeat would fill the way to it.
      return peer.next() - 1;
    }
    // Whoever has no vote here may have one by the log of another member, to which a promotion got
    // that came to nothing. With an uncommitted entry of a later term it would refuse that one its
    // vote, and never stand itself: if this leader fails, nobody could be elected.
    boolean votes = raft.membership().isVoter(peer.id());
    long last = votes ? raft.log().lastIndex() : raft.log().commitIndex();
    return peer.isStorageFull() ? lastTakenWithoutRoom(peer, last) : last;
  }

  /**
   * The last entry that a peer without room takes, together with the commands before it, if one
   * append holds them all. Others it would refuse, again and again; its heartbeats' answers say
   * when there is room. After a restart the commands have to be fetched, and that entry with them.
   */
  private long lastTakenWithoutRoom(Progress peer, long last) {
    RaftLog log = raft.log();
    long next = peer.next();
    long taken = Math.max(termStart, raft.membership().id().index());
    boolean isSent =
        next <= taken
            && taken <= last
            && (log.isCached(next)
                ? log.slice(next, taken, raft.config().maxBytesPerAppend()).size()
                    == taken - next + 1
                : taken <= log.durableIndex());
    return isSent ? taken : next - 1;
  }

  /**
   * Whether a quorum can take commands, as far as is known: what the others refuse would only stand
   * in the way of what they take.
   */
  boolean hasRoom() {
    List<Progress> peers = tracker.all();
    boolean isAnyFull = false;
    for (int i = 0; i < peers.size(); i++) {
      isAnyFull |= peers.get(i).isStorageFull();
    }
    return !isAnyFull || raft.quorum().reached(id -> takesCommands(id) ? 1 : 0) > 0;
  }

  private boolean takesCommands(long id) {
    if (id == raft.self().id()) {
      return true;
    }
    Progress peer = tracker.find(id);
    return !peer.isStorageFull() && raft.now() - peer.lastContact() < raft.config().electionTicks();
  }

  private void maybeSendCommit(Progress peer) {
    long commit = Math.min(peer.match(), raft.log().commitIndex());
    if (peer.state() == ProgressState.REPLICATE && commit > peer.sentCommit()) {
      sendHeartbeat(peer, 0, false);
    }
  }

  private void sendAppend(Progress peer, List<Entry> entries) {
    long bytes = 0;
    for (int i = 0; i < entries.size(); i++) {
      bytes += entries.get(i).bytes();
    }
    if (peer.wasProbed() && bytes > MAX_REPEATED_PROBE_BYTES) {
      // The first copy may still be crossing a slow link, overtaken by heartbeats. If it was lost,
      // the answer to an empty probe starts replication just as well.
      sendAppend(peer, List.of());
      return;
    }
    RaftLog log = raft.log();
    long prev = peer.next() - 1;
    long commit = log.commitIndex();
    raft.out().send(new AppendEntries(routeTo(peer), raft.term(), log.idAt(prev), entries, commit));
    long last = prev + entries.size();
    peer.onAppendSent(last, bytes);
    peer.onCommitSent(Math.min(commit, last));
  }

  private void offerSnapshot(Progress peer) {
    peer.becomeSnapshot(raft.log().snapshot().index(), raft.now());
    raft.out().send(new InstallSnapshot(routeTo(peer), raft.term(), raft.log().snapshot()));
  }

  /** Entries that were asked for a peer have been read. */
  void onFetched(long id, List<Entry> entries) {
    Progress peer = tracker.find(id);
    if (peer == null || !peer.isFetching()) {
      return;
    }
    if (peer.isStorageFull() && endsBefore(entries, lastToSend(peer))) {
      // Too much for one append, and a part of it would be refused. It counts as being fetched, so
      // that it is not asked for again until the peer has room.
      return;
    }
    peer.onFetch(false);
    boolean isCurrent =
        !entries.isEmpty()
            && entries.get(0).index() == peer.next()
            && raft.log().termOf(peer.next() - 1) != RaftLog.UNKNOWN_TERM
            && entries.stream().allMatch(entry -> raft.log().holds(entry.id()));
    // Nothing was sent to it since it asked, but its window may have been narrowed meanwhile.
    if (isCurrent && !peer.isPaused()) {
      sendAppend(peer, entries);
    }
  }

  private static boolean endsBefore(List<Entry> entries, long last) {
    return !entries.isEmpty() && entries.get(entries.size() - 1).index() < last;
  }

  /** Heartbeats for all, which carry the latest ReadIndex round. */
  void sendHeartbeats(long round) {
    List<Progress> peers = tracker.all();
    for (int i = 0; i < peers.size(); i++) {
      sendHeartbeat(peers.get(i), round, true);
    }
  }

  /**
   * Sends the commit point to silent peers whose heartbeats name too early an entry. A replacement
   * may have stopped before it caught up, and the directory that it replaced may be back at its
   * address. That one takes such heartbeats for delayed ones, and would not learn of its successor
   * until the next term. A voter that has not answered in this term needs only the term.
   */
  void remindSilentPeers() {
    RaftLog log = raft.log();
    Membership membership = raft.membership();
    for (int i = 0; i < tracker.all().size(); i++) {
      Progress peer = tracker.all().get(i);
      if (raft.now() - peer.lastContact() >= raft.config().electionTicks()
          && peer.route().to().incarnation() != 0
          && (peer.match() > 0 || !membership.isVoter(peer.id()))
          && peer.match() < Math.max(membership.id().index(), log.firstIndex() - 1)) {
        raft.out()
            .send(
                new AppendEntries(
                    routeTo(peer), raft.term(), log.commitId(), List.of(), log.commitIndex()));
      }
    }
  }

  private void sendHeartbeat(Progress peer, long round, boolean needsAck) {
    // Never beyond what this peer has acknowledged: it may not have the rest, or have another.
    long commit = Math.min(peer.match(), raft.log().commitIndex());
    boolean isKnown = raft.log().termOf(commit) != RaftLog.UNKNOWN_TERM;
    EntryId id = isKnown ? raft.log().idAt(commit) : EntryId.ZERO;
    raft.out().send(new Heartbeat(routeTo(peer), raft.term(), id, round, needsAck));
    peer.onCommitSent(commit);
  }

  /** The peer's route, with this leader's current founding. */
  Route routeTo(Progress peer) {
    peer.routeTo(raft.refreshed(peer.route()));
    return peer.route();
  }
}
