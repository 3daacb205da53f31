// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.engine;

import static dev.balsa.raft.model.GatedFeature.FOUNDING_IDS;
import static dev.balsa.raft.model.GatedFeature.GROUP_RECOVERY;

import dev.balsa.raft.log.RaftLog;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.FirstElection;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.state.StateSink;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps two foundings of a group apart. Log Matching does not hold between them, so nothing that
 * one says may reach the other's log, vote or term.
 *
 * <p>A leader appends a {@link Founding}, and no command until that has committed. Every message
 * names the sender's. A log whose founding is committed belongs to it for good. One whose founding
 * is not has no command after it, and gives it up for a leader's.
 */
@NullMarked
public final class Foundings {
  private final Raft raft;

  /** The id that this member appends as leader; 0 if it appends none. */
  private long drawn;

  private FirstElection firstElection = FirstElection.MAJORITY;

  /** The founding that a peer last reported as committed, while this log lacked it. */
  private Founding reported = Founding.NONE;

  /** Whether {@link #reported} only stands for a successor that no message has named. */
  private boolean isUnnamed;

  Foundings(Raft raft) {
    this.raft = raft;
  }

  Foundings copy(Raft twin) {
    Foundings copy = new Foundings(twin);
    copy.drawn = drawn;
    copy.firstElection = firstElection;
    copy.reported = reported;
    copy.isUnnamed = isUnnamed;
    return copy;
  }

  void encodeState(StateSink sink) {
    sink.put(drawn);
    sink.put(firstElection);
    sink.put(reported);
    sink.put(isUnnamed);
  }

  /** See {@link dev.balsa.raft.hosted.HostedNode#setFoundingId}. */
  public void setId(long id) {
    drawn = id;
  }

  /** See {@link dev.balsa.raft.RawNode#setFirstElection}. */
  public void setFirstElection(FirstElection rule) {
    firstElection = rule;
    // A late vote must not complete a campaign whose order has ended.
    if (rule == FirstElection.VOTE_ONLY && isNew() && !(raft.role() instanceof Follower)) {
      raft.elections().becomeFollower(raft.term(), 0);
    }
  }

  Founding own() {
    Membership current = raft.membership();
    // An earlier version copies the line as part of a context, even into another log. If it names
    // a later entry than its own, it would block commands, and could not be truncated.
    return current.founding().index() <= current.id().index() ? current.founding() : Founding.NONE;
  }

  /**
   * To be called at startup. The stored commit index lags behind the entries, and a log with
   * commands must not pass for one that may be given up. Until the founding has committed, a leader
   * appends nothing after it but the first entry of its term, and no leader appends a configuration
   * before the previous one has committed.
   */
  void recoverCommit() {
    if (isRefounding()) {
      raft.log().maybeCommit(raft.log().lastIndex());
    }
    if (!isPending()) {
      return;
    }
    long index = own().index();
    if (isProvenByLog(index)) {
      raft.log().maybeCommit(index);
    }
  }

  /**
   * Whether the founding committed between these indexes, and a restart could learn that only from
   * the stored commit index. Without it, the later entries would pass for ones that may be given
   * up.
   */
  boolean needsStoredCommit(long stored, long storable) {
    long index = own().index();
    return index > stored
        && index <= storable
        && index < raft.log().lastIndex()
        && !isProvenByLog(index);
  }

  private boolean isProvenByLog(long index) {
    EntryId entry = raft.changes().membershipAt(index).id();
    return entry.index() == index
        && (raft.log().holds(entry.plus(1))
            || raft.membership().id().index() > index
            || (allLeadersWait(index) && repeatsTermFrom(index)));
  }

  /** At feature level 0 a leader may run commit 8b1a292, which appends commands at once. */
  private boolean allLeadersWait(long index) {
    Membership introduction = raft.changes().membershipAt(index);
    return FOUNDING_IDS.isOn(introduction.featureLevel()) || introduction.isLevelPending();
  }

  /** Whether two entries at or after this index have the same term. */
  private boolean repeatsTermFrom(long index) {
    RaftLog log = raft.log();
    for (long at = index; at < log.lastIndex(); at++) {
      if (log.termOf(at) == log.termOf(at + 1)) {
        return true;
      }
    }
    return false;
  }

  boolean isFounded() {
    return own().isCommittedAt(raft.log().commitIndex());
  }

  /** Whether no leader has ever written to this log. */
  boolean isNew() {
    return raft.membership().id().index() == 0
        && raft.log().lastIndex() == raft.log().snapshot().index()
        && raft.membership().members().stream()
            .allMatch(each -> each.memberId().incarnation() == 0);
  }

  // ---------------------------------------------------------------- recovery from a lost quorum

  /** See {@link dev.balsa.raft.hosted.HostedNode#beginRefounding}. */
  public void beginRefounding(Membership next, long term) {
    EntryId id = new EntryId(term, raft.log().lastIndex() + 1);
    if (term <= raft.term()
        || !next.isSoleVoter(raft.self().id())
        || !next.founding().supersedes(raft.membership().founding())
        || !announcesFounding(next.at(id))) {
      throw new IllegalArgumentException(
          "a recovery needs a term above %s, feature level 3, a later founding and this member as the only voter (term=%s, next=%s)"
              .formatted(raft.term(), term, next));
    }
    reported = Founding.NONE;
    isUnnamed = false;
    raft.elections().becomeFollower(term, 0);
    raft.changes().append(Entry.of(id, EntryType.CONFIGURATION, MembershipCodec.encode(next)));
  }

  /** Whether this log has left its founding, and has not reached the first index of the next. */
  public boolean isRefounding() {
    return announcesFounding(raft.membership());
  }

  private static boolean announcesFounding(Membership membership) {
    long first = membership.founding().index();
    return first > membership.id().index()
        && Founding.generationOf(first) > 0
        && GROUP_RECOVERY.isOn(membership.featureLevel());
  }

  /** Not earlier: after a crash the old founding would have a member that committed alone. */
  void onDurable() {
    if (isRefounding() && raft.log().durableIndex() == raft.log().lastIndex()) {
      raft.changes().maybeCommit(raft.log().lastIndex());
    }
  }

  /** See {@link dev.balsa.raft.hosted.HostedNode#finishRefounding}. */
  public void finishRefounding(SnapshotMetadata first) {
    if (isRefounding() && first.index() == raft.membership().founding().index()) {
      raft.requests().repair().onReset(first);
      raft.changes().reset(first);
      raft.elections().hasten();
    }
  }

  /** See {@link dev.balsa.raft.hosted.HostedNode#successorFounding}. */
  public Founding successor() {
    return isSuperseded() ? reported : Founding.NONE;
  }

  /** See {@link dev.balsa.raft.hosted.HostedNode#setSuperseded}. */
  public void setSuperseded(boolean isSuperseded) {
    if (isSuperseded && isFounded() && !isSuperseded()) {
      reported = own().successor(0, 0);
      isUnnamed = true;
      raft.elections().becomeFollower(raft.term(), 0);
    } else if (!isSuperseded && isUnnamed) {
      reported = Founding.NONE;
      isUnnamed = false;
    }
  }

  private boolean isSuperseded() {
    return !reported.isNone() && isFounded() && reported.supersedes(own());
  }

  /** What messages name. A superseded log counts as empty, so its new leader sends a snapshot. */
  Founding stated() {
    return isSuperseded() ? Founding.NONE : own();
  }

  /** Whether a recovery keeps this message from the rest of the core. */
  private boolean interceptsForRecovery(Message message) {
    Route route = message.route();
    Founding theirs = route.founding();
    if (route.isFounded()
        && isFounded()
        && theirs.supersedes(own())
        && (isUnnamed
            || Founding.generationOf(theirs.index())
                > Founding.generationOf(successor().index()))) {
      reported = theirs;
      isUnnamed = false;
      raft.elections().becomeFollower(raft.term(), 0);
      return true;
    }
    if (isSuperseded()) {
      // A vote or an acknowledgement could keep the old founding alive beside the new one.
      return !theirs.equals(reported) || message instanceof RequestVote;
    }
    if (route.isFounded() && own().supersedes(theirs)) {
      maybeNotify(message);
      return true;
    }
    return isRefounding();
  }

  // ---------------------------------------------------------------- the leader

  /**
   * The configuration that introduces a founding id at this index; null if none is due. An upgraded
   * group gets none at feature level 0: commit 8b1a292 would show it in every member's note.
   */
  @Nullable Membership introduction(long index) {
    Membership current = raft.membership();
    if (drawn == 0 || !own().isNone() || (!FOUNDING_IDS.isOn(current.featureLevel()) && !isNew())) {
      return null;
    }
    Membership next = current.withFounding(new Founding(drawn, index));
    // If no context has space for it, the leader would append it again and again.
    return MembershipCodec.hasSpaceForFounding(next) ? next : null;
  }

  /** Whether commands must wait: a log with an uncommitted founding may be given up. */
  boolean isPending() {
    return !own().isNone() && !isFounded();
  }

  // ---------------------------------------------------------------- elections

  /** A log that lacks a committed founding could win only by founding the group again. */
  boolean mayCampaign() {
    if (isRefounding() || isSuperseded()) {
      return false;
    }
    boolean waits =
        firstElection == FirstElection.ABSTAIN || firstElection == FirstElection.VOTE_ONLY;
    return (!lacksReported() || reported.equals(own())) && !(waits && isNew());
  }

  private boolean lacksReported() {
    return reported.index() > raft.log().commitIndex() && !isFounded();
  }

  private boolean isElectable(RequestVote request) {
    Founding theirs = request.route().founding();
    // An earlier version names no founding, and may be the only member left that has the log.
    boolean mayHoldReported =
        theirs.isNone() ? request.lastLog().index() >= reported.index() : theirs.equals(reported);
    return mayHoldReported || !lacksReported();
  }

  boolean needsAllVotes() {
    // ABSTAIN too: it may have been set during a campaign.
    return firstElection != FirstElection.MAJORITY && isNew();
  }

  // ---------------------------------------------------------------- messages

  /** Whether the sender's log has a founding that this one can never have. */
  public boolean isForeign(Route route) {
    return isForeign(route.founding());
  }

  private boolean isForeign(Founding theirs) {
    if (isRefounding()) {
      return true;
    }
    if (isSuperseded()) {
      return !theirs.equals(reported);
    }
    return isOther(theirs)
        && (isFounded() || theirs.index() <= raft.log().commitIndex() || isImporter());
  }

  /**
   * Whether this member is about to found a group on data of its own. Another founder's data can
   * have the same term and index, so its appends would pass the consistency check.
   */
  private boolean isImporter() {
    return raft.log().snapshot().index() > 0
        && raft.committedMembership().id().index() == 0
        && raft.membership().isSoleVoter(raft.self().id())
        // A founder that comes back empty may be sent the snapshot that it once imported.
        && reported.isNone()
        && !raft.replacements().abstains();
  }

  private boolean isOther(Founding theirs) {
    return !theirs.isNone() && !theirs.equals(own());
  }

  /** Whether this message has been dealt with, and must not reach the rest of the core. */
  boolean intercepts(Message message) {
    Route route = message.route();
    if (sharesFounding(route) && !(message instanceof RequestVote)) {
      return false;
    }
    if (interceptsForRecovery(message)) {
      return true;
    }
    if (isForeign(route) && route.isFounded()) {
      String detail = "founding " + route.founding() + ", not " + own();
      raft.out().violation(message.from(), PeerViolation.Kind.OTHER_FOUNDING, detail);
      maybeNotify(message);
      return true;
    }
    if (acknowledgesOther(message)) {
      return true;
    }
    if (isForeign(route)) {
      // A deposed leader may have left it that id. Its answers count, so that its log is repaired.
      boolean claimsLeadership = message instanceof RequestVote || isFromLeader(message);
      if (claimsLeadership) {
        maybeNotify(message);
      }
      return claimsLeadership;
    }
    if (route.isFounded() && isOther(route.founding())) {
      reported = route.founding();
      maybeGiveUpOwn();
      if (!route.to().matches(raft.self()) && !raft.replacements().abstains()) {
        // An emptied member no longer campaigns, and a transport that connects on demand would
        // never make the handshake that reveals the loss.
        maybeNotify(message);
      }
    }
    return message instanceof RequestVote request && interceptsCandidate(request);
  }

  /** The usual case: the sender names this log's founding, which no recovery has ended. */
  private boolean sharesFounding(Route route) {
    return route.founding().equals(own()) && !isSuperseded() && !isRefounding();
  }

  /** Entries from another founding's on are not this log's, whatever their term and index. */
  private boolean acknowledgesOther(Message message) {
    Founding theirs = message.route().founding();
    return message instanceof AppendEntriesResponse answer
        && !answer.rejected()
        && isOther(theirs)
        && answer.index() >= theirs.index();
  }

  private boolean interceptsCandidate(RequestVote request) {
    if (isFounded() && request.lastLog().index() == 0) {
      // Also while a leader is alive, when a refusal would not be sent: with other empty members
      // the candidate could found the group again.
      maybeNotify(request);
      return true;
    }
    boolean isFirst =
        request.route().founding().isNone()
            && isNew()
            && request.lastLog().equals(raft.log().lastId());
    if (isFirst && firstElection == FirstElection.ABSTAIN) {
      // Answered, so that a transport that connects on demand finds the candidate reachable.
      maybeNotify(request);
      return true;
    }
    return !isElectable(request);
  }

  /**
   * Shows the sender this member's founding, and the incarnation that it binds the sender's id to.
   * A refused pre-vote of term 0 does that: every version can read it, and it changes no term.
   */
  private void maybeNotify(Message message) {
    // Two members would otherwise notify each other without end.
    if (!(message instanceof RequestVoteResponse)) {
      Route back = raft.routeTo(message.from());
      raft.out().send(new RequestVoteResponse(back, 0, true, false, EntryId.ZERO));
    }
  }

  /**
   * To be called for an admitted message, before it is acted on. The leader's founding entry may
   * have the term and index of this log's, so the consistency check cannot be relied on to find the
   * conflict.
   */
  void onAdmitted(Message message) {
    if (isFromLeader(message)
        && isOther(message.route().founding())
        && (raft.leader() == 0 || raft.leader() == message.from())) {
      maybeGiveUpOwn();
    }
  }

  /**
   * Whether a snapshot that has arrived may be used. This log may have joined another founding
   * since the offer, under a leader with the same id and term.
   */
  boolean admits(SnapshotMetadata snapshot) {
    Founding theirs = snapshot.membership().founding();
    if (isForeign(theirs)) {
      return false;
    }
    if (isOther(theirs)) {
      maybeGiveUpOwn();
    }
    return true;
  }

  private static boolean isFromLeader(Message message) {
    return message instanceof AppendEntries
        || message instanceof Heartbeat
        || message instanceof InstallSnapshot;
  }

  private void maybeGiveUpOwn() {
    if (!(raft.role() instanceof Follower)) {
      raft.elections().becomeFollower(raft.term(), 0);
    }
    if (isPending()) {
      raft.changes().truncateFrom(own().index());
    }
  }
}
