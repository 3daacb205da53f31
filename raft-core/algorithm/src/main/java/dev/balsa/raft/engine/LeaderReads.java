// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.engine;

import dev.balsa.raft.lease.ReadLease;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.state.StateSink;
import dev.balsa.raft.tracker.LeaderLease;
import dev.balsa.raft.tracker.Progress;

/**
 * Gives reads their index once it is certain that this leader was not deposed when they began
 * (dissertation, section 6.4).
 *
 * <p>That takes a quorum whose members say, after the read has begun, that they are still in this
 * term: they answer a round of heartbeats. A member that asks for its own clients says so by the
 * question itself. In a cluster of three it is a quorum with the leader, and is answered at once.
 */
final class LeaderReads {
  private final Raft raft;
  private final Replicator replicator;
  private final ReadIndexQueue queue;
  private final LeaderLease lease;

  LeaderReads(Raft raft, Replicator replicator) {
    this(raft, replicator, new ReadIndexQueue(), new LeaderLease(raft.membership().leaseReads()));
  }

  private LeaderReads(Raft raft, Replicator replicator, ReadIndexQueue queue, LeaderLease lease) {
    this.raft = raft;
    this.replicator = replicator;
    this.queue = queue;
    this.lease = lease;
  }

  /** The same for the twin {@code raft}. */
  LeaderReads copy(Raft raft, Replicator replicator) {
    return new LeaderReads(raft, replicator, queue.copy(), lease.copy());
  }

  void encodeState(StateSink sink) {
    queue.encodeState(sink);
    lease.encodeState(sink);
  }

  /** The latest lease, or null. */
  ReadLease lease() {
    if (!raft.membership().isVoter(raft.self().id())) {
      // A successor that has this configuration does not wait for this leader.
      return null;
    }
    return lease.lease(
        raft.log().commitIndex(),
        raft.membership().leaseReads(),
        raft.committedMembership().leaseReads());
  }

  boolean awaitsOldLease() {
    return lease.isWaiting();
  }

  boolean wantsRound() {
    return lease.wantsRound(raft.membership().leaseReads());
  }

  /** Returns whether this reading ends the wait for earlier leaders' leases. */
  boolean onClock(long nowNanos) {
    boolean isReleased =
        lease.isWaiting()
            && raft.predecessor()
                .hasReleased(raft.term(), this::termBelow, raft.log().commitId().term(), nowNanos);
    boolean ends = lease.onClock(nowNanos, raft.membership().leaseReads(), isReleased);
    raft.predecessor().onLeading(raft.term(), lease.waitEnd());
    return ends;
  }

  private long termBelow(long term) {
    long logged = raft.log().lastNotAbove(term - 1, raft.log().lastIndex()).term();
    // The committed entry may be in the snapshot only.
    return Math.max(logged, raft.log().commitId().term());
  }

  /**
   * Answers the waiting reads of peers, all of which arrived before this reading, from the lease.
   */
  void serveFromLease(long nowNanos) {
    ReadLease held = queue.hasWaiting() ? lease() : null;
    if (held != null && held.isValidAt(nowNanos)) {
      queue.takeWaitingOfPeers().forEach(read -> answer(read, held.index(), null));
    }
  }

  /**
   * Refuses the reads of peers while this leader waits for an old lease; they ask again. A follower
   * that received heartbeats but no answers would assume a one-way link and refuse its clients.
   */
  void maybeAskPeersToRetry() {
    if (lease.isWaiting() && queue.hasWaiting()) {
      Refusal refusal = raft.refusal(Refusal.Reason.NO_COMMIT_IN_TERM);
      queue.takeWaitingOfPeers().forEach(read -> answer(read, 0, refusal));
    }
  }

  /** The number of the latest round, 0 before the first. */
  long lastRound() {
    return queue.lastRound();
  }

  /** Takes a read of this member; false if there are too many. */
  boolean maybeAdd(RequestId request) {
    return queue.maybeAdd(new ReadIndexQueue.Read(request, null));
  }

  /**
   * Takes a read of another member; false if there are too many.
   *
   * @param hasCommittedInTerm whether this leader's commit index is known to be the latest
   */
  boolean maybeAdd(ReadIndex question, boolean hasCommittedInTerm) {
    Route replyTo = raft.routeTo(question.route().from());
    ReadIndexQueue.Read read = new ReadIndexQueue.Read(question.request(), replyTo);
    if (hasCommittedInTerm && confirms(question)) {
      answer(read, raft.log().commitIndex(), null);
      return true;
    }
    return queue.maybeAdd(read);
  }

  /** Whether the one who asks and this leader are a quorum that is in this term. */
  private boolean confirms(ReadIndex question) {
    Progress asker = replicator.find(question.from());
    return asker != null
        // Of an earlier term nothing follows: another leader may have been elected before this one,
        // or the question be older than the vote that deposes this one.
        && question.term() == raft.term()
        // An emptied directory under the old id has forgotten for whom it voted.
        && question.route().from().incarnation() == asker.observedIncarnation()
        && raft.quorum().reached(id -> id == raft.self().id() || id == asker.id() ? 1 : 0) > 0;
  }

  /** Whether there are reads for which no round has begun. */
  boolean hasWaiting() {
    return queue.hasWaiting();
  }

  /**
   * Starts a round for all that wait. Not before the first commit of this term: the commit index
   * may be behind what an earlier leader has acknowledged, and a read at it miss a write (section
   * 6.4, step 1).
   */
  void startRound() {
    queue.startRound(raft.log().commitIndex());
    lease.onRoundStarted(queue.lastRound(), raft.membership().leaseReads());
    replicator.sendHeartbeats(queue.lastRound());
    confirm();
  }

  /** Answers those whose round a quorum has answered. */
  void confirm() {
    long confirmed = raft.quorum().reached(this::answeredRound);
    lease.onConfirmed(confirmed);
    for (ReadIndexQueue.Round round = queue.pollConfirmed(confirmed);
        round != null;
        round = queue.pollConfirmed(confirmed)) {
      for (ReadIndexQueue.Read read : round.reads()) {
        answer(read, round.index(), null);
      }
    }
  }

  private long answeredRound(long id) {
    return id == raft.self().id() ? queue.lastRound() : replicator.find(id).ackedRound();
  }

  private void answer(ReadIndexQueue.Read read, long index, Refusal refusal) {
    if (read.replyTo() == null) {
      raft.requests().complete(new ReadState(read.request(), index, refusal));
    } else {
      raft.out()
          .send(new ReadIndexResponse(read.replyTo(), raft.term(), read.request(), index, refusal));
    }
  }

  /** Whoever waits is told that this member leads no more. */
  void onDeposed() {
    for (ReadIndexQueue.Read read : queue.drain()) {
      answer(read, 0, raft.refusal(Refusal.Reason.LEADER_CHANGED));
    }
  }
}
