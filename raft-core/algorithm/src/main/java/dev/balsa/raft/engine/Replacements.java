// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.engine;

import static dev.balsa.raft.model.GatedFeature.MEMBER_REPLACEMENT;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.Replacement.Kind;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.state.StateSink;
import dev.balsa.raft.trace.TraceEvent;
import dev.balsa.raft.trace.TraceSink;
import org.jspecify.annotations.NullMarked;

/**
 * What a member may do while its id stands for votes and acknowledgements that it does not have.
 * {@link Reconfiguration#onReplacementRequest} is the leader's part.
 *
 * <pre>
 * INTACT     a heartbeat commits an entry that is missing   LOST
 * INTACT     a later leader addresses another incarnation   LOST
 * INTACT     the host reports a new data directory          REPLACING or UNSURE
 * UNSURE     all other founders have empty logs             INTACT
 * UNSURE     the host finds that the group has a history    REPLACING
 * REPLACING  a configuration binds this incarnation         INTACT
 * LOST       the host has compared the voters' logs         INTACT
 * </pre>
 *
 * <p>To Raft a new incarnation is a new server. It therefore answers only peers that name it, and
 * those have it from a configuration that follows the committed demotion of its predecessor.
 */
@NullMarked
public final class Replacements {
  private enum State {
    INTACT,
    LOST,
    UNSURE,
    REPLACING
  }

  private final Raft raft;
  private boolean isEnabled;
  private State state = State.INTACT;

  /** While UNSURE: the founders that have reported an empty log, and their highest term. */
  private IdSet empty = IdSet.EMPTY;

  private long highestTerm;

  private boolean hasResumed;

  Replacements(Raft raft) {
    this.raft = raft;
  }

  Replacements copy(Raft twin) {
    Replacements copy = new Replacements(twin);
    copy.isEnabled = isEnabled;
    copy.state = state;
    copy.empty = empty;
    copy.highestTerm = highestTerm;
    copy.hasResumed = hasResumed;
    return copy;
  }

  void encodeState(StateSink sink) {
    sink.put(isEnabled);
    sink.put(state);
    sink.put(empty);
    sink.put(highestTerm);
    sink.put(hasResumed);
  }

  /** See {@link dev.balsa.raft.hosted.HostedNode#enableReplacement}. */
  public void enable() {
    isEnabled = true;
  }

  /** See {@link dev.balsa.raft.hosted.HostedNode#startAsReplacement}. */
  public void begin(boolean mayBeNewGroup) {
    enable();
    if (isBound()) {
      return;
    }
    state = mayBeNewGroup ? State.UNSURE : State.REPLACING;
    raft.elections().becomeFollower(raft.term(), 0);
    maybeQueryFounders();
  }

  /** See {@link dev.balsa.raft.hosted.HostedNode#withdraw}. */
  public void withdraw() {
    state = State.LOST;
    raft.elections().becomeFollower(raft.term(), 0);
  }

  /** See {@link dev.balsa.raft.hosted.HostedNode#resume}. */
  public void resume(long term) {
    TraceSink trace = raft.trace();
    if (trace != null) {
      trace.on(new TraceEvent.Resumed(term));
    }
    state = State.INTACT;
    hasResumed = true;
    raft.elections().becomeFollower(Math.max(term, raft.term()), 0);
  }

  /** Whether this member has resumed after a comparison of the voters' logs. */
  boolean hasResumed() {
    return hasResumed;
  }

  /** Whether this member must not campaign. */
  public boolean abstains() {
    return state != State.INTACT;
  }

  /** Whether a leader has shown that entries which this member acknowledged are missing. */
  public boolean hasLostEntries() {
    return state == State.LOST;
  }

  private boolean isBound() {
    return raft.membership().binds(raft.self());
  }

  void onMembership() {
    if (state == State.REPLACING && isBound()) {
      state = State.INTACT;
    }
  }

  /** Whether this message has been dealt with, and must not reach the rest of the core. */
  boolean intercepts(Message message) {
    if (message instanceof Replacement replacement) {
      if (isEnabled && replacement.route().to().matches(raft.self())) {
        onReplacement(replacement);
      }
      return true;
    }
    if (isReplication(message) && namesSuccessor(message)) {
      state = State.LOST;
    }
    // A peer that names no incarnation, or the old one, would take a vote or an acknowledgement
    // for the predecessor's, which may have promised the opposite.
    if (state == State.INTACT || (state == State.REPLACING && isAddressed(message))) {
      return false;
    }
    if (message instanceof RequestVote) {
      maybeQueryFounders();
    } else if (state == State.REPLACING && isReplication(message)) {
      // Only ever an answer: of two processes with one id, the one that the leader reaches asks.
      answer(message, Kind.REQUEST, message.term(), message.route().to().incarnation());
    }
    return true;
  }

  /**
   * Whether a leader that has this member's configuration binds the id to another incarnation. This
   * directory is then a copy from before a replacement, to which nothing is ever addressed again. A
   * delayed message for a predecessor is of no later term, and names an earlier entry.
   */
  private boolean namesSuccessor(Message message) {
    if (!isEnabled || message.route().to().matches(raft.self())) {
      return false;
    }
    EntryId reached =
        message instanceof Heartbeat beat ? beat.commit() : ((AppendEntries) message).prev();
    return message.to() == raft.self().id()
        && isBound()
        && message.term() >= raft.term()
        && (message.term() > raft.term() || reached.index() >= raft.membership().id().index());
  }

  private boolean isAddressed(Message message) {
    return message.route().to().equals(raft.self());
  }

  private static boolean isReplication(Message message) {
    return message instanceof Heartbeat || message instanceof AppendEntries;
  }

  private void answer(Message message, Kind kind, long term, long replaces) {
    Route route = raft.routeTo(message.route().from());
    raft.out().send(new Replacement(route, term, kind, replaces));
  }

  /**
   * Whether a leader or candidate is heard although the configuration here binds its id to another
   * incarnation. That configuration may be outdated, and only the sender may be able to update it.
   * Naming this incarnation shows that the sender has the group's log: an emptied directory that
   * takes itself for a founder knows none. A candidate with an older log is no successor, but a
   * replaced incarnation that still runs, and must not raise the term.
   *
   * <p>Nobody can name a member that is not bound yet, and binding it may need its own vote and
   * acknowledgement. So it does not insist on its name; the host's handshake keeps an emptied
   * founder away from it.
   */
  boolean mayBeSuccessor(Message message) {
    return isEnabled
        && (isAddressed(message) || !isBound())
        && (isReplication(message)
            || message instanceof InstallSnapshot
            || (message instanceof RequestVote vote
                && vote.lastLog().isAtLeast(raft.log().lastId())));
  }

  /**
   * Whether this heartbeat of the current leader proves that entries are lost. It commits only what
   * this incarnation has acknowledged as durable, and a committed entry is never truncated.
   */
  boolean revealsLoss(Heartbeat heartbeat) {
    EntryId commit = heartbeat.commit();
    if (commit.index() <= raft.log().commitIndex()
        || raft.log().holds(commit)
        || !isEnabled
        || !isAddressed(heartbeat)) {
      return false;
    }
    state = State.LOST;
    if (MEMBER_REPLACEMENT.isOn(raft.membership().featureLevel())) {
      answer(heartbeat, Kind.LOST_ENTRIES, heartbeat.term(), 0);
    } else {
      // All that level 0 can say. The leader cannot distinguish it from a delayed rejection.
      Route route = raft.routeTo(heartbeat.route().from());
      raft.out()
          .sendAfterPersist(
              new AppendEntriesResponse(route, raft.term(), true, commit.index(), EntryId.ZERO));
    }
    return true;
  }

  private void onReplacement(Replacement message) {
    if (!raft.membership().contains(message.from()) || message.from() == raft.self().id()) {
      // Above all one that an operator has removed.
      return;
    }
    if (message.kind() == Kind.QUERY) {
      maybeReportEmpty(message);
    } else if (message.kind() == Kind.EMPTY) {
      onEmpty(message);
    } else if (raft.role() instanceof Leader leading && message.term() == raft.term()) {
      MemberId from = message.route().from();
      if (message.kind() == Kind.REQUEST) {
        leading.reconfiguration().onReplacementRequest(from, message.replaces());
      } else {
        leading.onLostEntries(from);
      }
    }
  }

  // ---------------------------------------------------------------- a group that may be new

  private void maybeReportEmpty(Replacement query) {
    // A log that is empty because it was lost says nothing about the group.
    boolean isComplete = state == State.INTACT || state == State.UNSURE;
    if (isComplete && raft.log().lastIndex() == 0) {
      answer(query, Kind.EMPTY, raft.term(), 0);
    }
  }

  private void onEmpty(Replacement report) {
    if (state == State.UNSURE && report.term() < Admission.MAX_TERM_JUMP) {
      empty = empty.plus(IdSet.of(report.from()));
      highestTerm = Math.max(highestTerm, report.term());
      maybeFound();
    }
  }

  /** Asks the founders that have not reported an empty log yet. */
  void maybeQueryFounders() {
    if (state != State.UNSURE) {
      return;
    }
    for (Member founder : raft.membership().members()) {
      if (isAwaited(founder)) {
        raft.out().send(new Replacement(raft.routeTo(founder.id()), raft.term(), Kind.QUERY, 0));
      }
    }
    maybeFound();
  }

  private boolean isAwaited(Member founder) {
    return founder.id() != raft.self().id() && !empty.contains(founder.id());
  }

  /** A majority is not enough: the predecessor may have committed with the one that is silent. */
  private void maybeFound() {
    if (raft.membership().members().stream().noneMatch(this::isAwaited)) {
      state = State.INTACT;
      // The predecessor may have voted in any term that a founder has reached.
      raft.elections().becomeFollower(Math.max(raft.term(), highestTerm) + 1, 0);
      raft.elections().hasten();
    }
  }
}
