// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.hosted;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.engine.Payloads;
import dev.balsa.raft.engine.Raft;
import dev.balsa.raft.engine.Readies;
import dev.balsa.raft.log.CorruptEntries;
import dev.balsa.raft.log.RaftLog;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.state.StateSink;
import dev.balsa.raft.trace.TraceEvent;
import dev.balsa.raft.trace.TraceSink;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RawNode} with the further inputs that Balsa's own host needs: repairing a corrupt log or
 * state, replacing a member that has lost its disk, and founding or recovering a group. Each of
 * them is safe only together with facts that the host stores, so they are no part of the API. It
 * leaves the checks of {@link dev.balsa.raft.engine.HostGuard} to that host.
 *
 * <p><b>Threads.</b> As for {@link RawNode}.
 */
@NullMarked
public final class HostedNode extends RawNode {
  private final Readies readies;
  private final Raft raft;
  private final @Nullable TraceSink trace;

  /** See {@link RawNode#RawNode(RaftConfig, RecoveredLog, long)}. */
  public HostedNode(RaftConfig config, RecoveredLog log, long applied) {
    this(config, log, applied, null);
  }

  /** See {@link RawNode#RawNode(RaftConfig, RecoveredLog, long, TraceSink)}. */
  public HostedNode(RaftConfig config, RecoveredLog log, long applied, @Nullable TraceSink trace) {
    this(Readies.start(config, log, applied, trace));
  }

  private HostedNode(Readies readies) {
    super(readies);
    this.readies = readies;
    this.raft = readies.raft();
    this.trace = raft.trace();
  }

  @Override
  public HostedNode copy() {
    return new HostedNode(readies.copy(raft.copy()));
  }

  // Model checking

  /**
   * Tells this node's whole state: nodes of the same settings that tell the same will answer the
   * same inputs with the same outputs, but for the numbers of their Readys. For simulation and
   * exploration.
   *
   * <p>Left out are the settings, which do not change; what follows from the rest, such as sums and
   * the quorum of a configuration; how far arrays are filled; and, from a sink that is not timed,
   * all ages and timers.
   */
  public void encodeState(StateSink sink) {
    readies.encodeState(sink);
  }

  // Membership and leadership

  /**
   * Why {@link #proposeMembership} would refuse this change now. Changes nothing.
   *
   * @return null if it would be accepted
   */
  public @Nullable Refusal checkMembership(MembershipChange change) {
    return raft.requests().checkMembership(change);
  }

  /**
   * The incarnation of the member that was removed under this id during this member's current
   * leadership. If the id is added again without an incarnation, this leader ignores that data
   * directory, because it cannot distinguish its new messages from delayed ones.
   *
   * @return 0 if there is none, or this member does not lead
   */
  public long formerIncarnation(long id) {
    return raft.requests().formerIncarnation(id);
  }

  /**
   * Lets this leader judge lag in time: a peer that has acknowledged this index may be promoted and
   * counts as {@linkplain #isCaughtUp caught up}, however many bytes are in flight to it. Holds
   * until the next call or the end of this leadership, and causes no Ready.
   *
   * @param index the commit index of about an election timeout ago; 0, the default, for none
   */
  public void setRecentCommit(long index) {
    raft.requests().setRecentCommit(index);
  }

  /**
   * As {@link #campaign}, but a leader steps down first. It lets the only voter, which cannot
   * transfer leadership, begin a new term. A leader that may not campaign stays the leader.
   */
  public void stepDownAndCampaign() {
    if (trace != null) {
      trace.on(new TraceEvent.CampaignAsked());
    }
    raft.wake();
    raft.elections().stepDownAndCampaign();
  }

  /**
   * Whether the running fetch of a snapshot is no longer wanted. The host should abort it, because
   * the next one waits for its end. Changes nothing.
   */
  public boolean isFetchSuperseded() {
    return raft.isFetchSuperseded();
  }

  // Limits

  /**
   * Other bounds than {@link RaftConfig#maxInflightAppends} and {@link RaftConfig#maxInflightBytes}
   * for what each peer may be sent ahead of its acknowledgements; now, if this member leads, and in
   * every later leadership until the node ends. What is in flight already is not taken back: under
   * narrower bounds nothing more is sent until enough of it is acknowledged; under wider ones more
   * is with the next Ready.
   *
   * @param maxAppends at least 1
   * @param maxBytes at least 1; one append always may be sent, however large
   * @throws IllegalArgumentException if one of them is less
   */
  public void setInflightLimits(int maxAppends, long maxBytes) {
    raft.wake();
    raft.settings().inflightLimits(maxAppends, maxBytes);
    if (trace != null) {
      trace.on(new TraceEvent.InflightLimits(maxAppends, maxBytes));
    }
  }

  /**
   * Another bound than {@link RaftConfig#entryCacheBytes}, until the node ends: how many share a
   * host's memory may turn out only when all its groups are there. Durable entries that are over it
   * leave memory at once.
   *
   * @throws IllegalArgumentException if it is negative
   */
  public void setEntryCacheBytes(long maxBytes) {
    if (maxBytes < 0) {
      throw new IllegalArgumentException(
          "entryCacheBytes must be at least 0 (entryCacheBytes=" + maxBytes + ")");
    }
    raft.wake();
    raft.log().limitCache(maxBytes);
    if (trace != null) {
      trace.on(new TraceEvent.EntryCacheLimit(maxBytes));
    }
  }

  // Replacing a member that has lost its log

  /**
   * This member once held a log that ended with {@code last}, and has deleted it. It votes for no
   * candidate, itself included, whose log is less up to date. Call it before any other input at
   * every start of a readmitted replica; see {@link dev.balsa.raft.model.Tombstone}.
   */
  public void setForgottenLog(EntryId last) {
    raft.elections().forget(last);
  }

  /**
   * Makes this member take part in replacing members that have lost their state. It then exchanges
   * {@link dev.balsa.raft.message.Replacement} messages, follows a new incarnation of a peer that
   * addresses it by its own, and checks heartbeats for {@linkplain #hasLostEntries lost entries}.
   * Call it before any other input.
   */
  public void enableReplacement() {
    raft.replacements().enable();
  }

  /**
   * This member's id may have belonged to another data directory. Until a configuration binds the
   * new incarnation, it does not campaign, ignores peers that do not name that incarnation, and
   * asks each leader to replace the old one. Call it at every start; it has no effect once bound.
   *
   * @param mayBeNewGroup true only for a founder in term 0 that knows of no history of the group.
   *     It then takes part in nothing until all other founders report empty logs, and enters a term
   *     above theirs. If the group has a history, store that fact and call again with false
   */
  public void startAsReplacement(boolean mayBeNewGroup) {
    raft.wake();
    raft.replacements().begin(mayBeNewGroup);
  }

  /** Whether this member still waits as {@link #startAsReplacement} says, or has lost entries. */
  public boolean isAbstaining() {
    return raft.replacements().abstains();
  }

  /**
   * Whether a leader has shown that this log lacks entries that it acknowledged, or that a later
   * incarnation has replaced this one. The member then ignores all messages. Store the finding, and
   * let this incarnation take part again only through {@link #resume}.
   */
  public boolean hasLostEntries() {
    return raft.replacements().hasLostEntries();
  }

  /**
   * The host has found that this log may lack what this member has promised. The member gives up
   * leadership, and from here on behaves as if it {@linkplain #hasLostEntries had lost entries}.
   */
  public void withdraw() {
    raft.wake();
    raft.replacements().withdraw();
  }

  /**
   * Ends a {@linkplain #withdraw withdrawal}. First pass an entry that covers all that this member
   * may have acknowledged to {@link #setForgottenLog}. Until the log holds a committed entry of the
   * new term, withdraw again at every start.
   *
   * @param term above every term in which this member may have voted or acknowledged an entry
   */
  public void resume(long term) {
    raft.wake();
    raft.replacements().resume(term);
  }

  // Founding a group, and recovering it

  /**
   * Sets the feature level that all founders of a new group support, 0 by default. If this member
   * becomes the group's first leader, it writes the level into the entry that has its {@linkplain
   * #setFoundingId founding id}. It has no effect on a group that has had a leader.
   */
  public void setFoundingFeatureLevel(int level) {
    raft.wake();
    raft.settings().foundingFeatureLevel(level);
  }

  /**
   * Makes this member, as leader, give the group a {@link dev.balsa.raft.model.Founding} if it has
   * none: as the first entry of a new group, and in an existing one from feature level 1. Commands
   * are refused with {@code TRANSFERRING} until that entry has committed.
   *
   * @param id a random number, drawn for this start and this group; 0, the default, for none
   */
  public void setFoundingId(long id) {
    raft.wake();
    raft.foundings().setId(id);
  }

  /**
   * Whether the sender's log has a founding that this member's can never have. {@link #step} checks
   * that itself; a host must check the messages that it handles. Changes nothing.
   */
  public boolean isOfOtherFounding(Message message) {
    return raft.foundings().isForeign(message.route());
  }

  /**
   * Recovers the group from this log, <b>giving up the entries that it lacks</b>. Appends {@code
   * next}, and commits the whole log when that is durable. The member then takes no message until
   * {@link #finishRefounding}, also after a restart.
   *
   * @param next has this member as its only voter, feature level 3 and a {@link Founding#successor}
   * @param term above that of every member
   * @throws IllegalArgumentException otherwise; {@link #status} has this member's term and founding
   */
  public void beginRefounding(Membership next, long term) {
    raft.wake();
    raft.foundings().beginRefounding(next, term);
  }

  /** Whether {@link #finishRefounding} is due. */
  public boolean isRefounding() {
    return raft.foundings().isRefounding();
  }

  /**
   * Installs the new founding's first snapshot.
   *
   * @param first durable as a file, with the state after the whole log. It and its configuration
   *     have the last entry's term and the founding's index
   */
  public void finishRefounding(SnapshotMetadata first) {
    raft.wake();
    raft.foundings().finishRefounding(first);
  }

  /**
   * The founding that has superseded this log's, or {@link Founding#NONE} if no message since the
   * start has named one. This member then votes no more, and waits for that founding's snapshot.
   */
  public Founding successorFounding() {
    return raft.foundings().successor();
  }

  /**
   * Declares that this log's committed founding has ended, for a host that has learned so outside
   * the group's messages. This member then neither votes nor leads, and follows only a leader of a
   * founding that supersedes its own. Until one is heard, {@link #successorFounding} is a
   * placeholder, and {@code false} takes the declaration back. Nothing is stored.
   */
  public void setSuperseded(boolean isSuperseded) {
    raft.wake();
    raft.foundings().setSuperseded(isSuperseded);
  }

  // Repairing the state machine

  /**
   * From now on, this node as the leader sends a peer with an empty log a snapshot, even if it
   * still has all entries. Without a snapshot, that peer waits, and {@link #snapshotWantedAt} asks
   * for one. It is for a state machine that may be unable to replay its first entries. Off by
   * default.
   */
  public void requireSnapshotForEmptyPeers() {
    raft.settings().requireSnapshotForEmptyPeers();
  }

  /**
   * Asks the leader for a snapshot although this member's log needs none: its state machine's own
   * store is damaged, say. The leader is asked with each heartbeat, and so is any later one, until
   * a snapshot is in {@link Ready#restore}.
   *
   * <p>From here on the state machine is given no entries; the log goes on. The snapshot is at or
   * above everything that was given, so what is applied never falls; a leader whose latest is older
   * is waited for, until its host has taken another ({@link #snapshotWantedAt}). After the restore
   * the entries that follow it are applied from the log, which keeps them all, and begins with this
   * snapshot as with one that was taken here: the host finds the record in {@link
   * dev.balsa.raft.model.Persist#compaction}.
   *
   * <p>Asking again while it is under way changes nothing. A member that comes to lead answers no
   * reads of its own, and hands over to one that needs no snapshot itself; if there is none, it
   * gives up the request, for nobody has more than it has, and applies on. So does one that
   * restarts. A member that has failed three times to fetch this one's snapshot is no candidate.
   *
   * @return null if asked, else why not: {@code NO_LEADER} if nobody leads or this member does
   */
  public @Nullable Refusal restoreFromLeader() {
    raft.wake();
    Refusal refusal = raft.requests().restoreFromLeader();
    if (trace != null) {
      trace.on(new TraceEvent.SnapshotAsked(refusal));
    }
    return refusal;
  }

  /**
   * The state machine has less than the {@code applied} index that this node was created with: its
   * database is lost or too old. To be called before any other input, or in place of a {@link
   * Ready#restore} whose snapshot is corrupt.
   *
   * <p>Like {@link #restoreFromLeader}, but needs no known leader and is never given up. The member
   * still votes and replicates. If it is elected, it applies nothing and transfers leadership as
   * soon as another member can take it.
   */
  public void onStateLost() {
    raft.wake();
    raft.requests().onStateLost();
    if (trace != null) {
      trace.on(new TraceEvent.SnapshotAsked(null));
    }
  }

  /**
   * Whether the state machine's state is damaged, as far as its host has said: from {@link
   * #restoreFromLeader} until a snapshot has been restored, or the request given up.
   */
  public boolean isRestoring() {
    return raft.requests().isRestoring();
  }

  /**
   * A leader's host is to take a snapshot at or above this index, and {@link #compact} with it:
   * another member has asked for one, and the latest is older. 0 if there is no need, or the state
   * machine is not that far.
   */
  public long snapshotWantedAt() {
    return raft.requests().snapshotWantedAt();
  }

  /** Whether this member leads, and that peer has asked for a snapshot to repair its state. */
  public boolean isRepairing(long peer) {
    return raft.requests().isRepairing(peer);
  }

  // Repairing log entries

  /**
   * The data of these entries is corrupt on this member's disk; replaces the last such report. Call
   * it before any other input at a start, and whenever an entry is found corrupt or repaired.
   *
   * <p>While one of them is {@linkplain #firstCorruptIndex needed}, the member acknowledges nothing
   * from it on, does not campaign and does not lead. It still votes, which takes only terms and
   * indexes. The host stores an intact copy from any peer; the core takes a snapshot that includes
   * the entry if the leader offers one.
   *
   * @param entries ascending
   * @param wantsSnapshot whether to ask the leader for such a snapshot, and without a leader to
   *     fetch the one that a {@link dev.balsa.raft.message.RepairResponse} names
   */
  public void setCorruptEntries(List<EntryId> entries, boolean wantsSnapshot) {
    raft.wake();
    raft.requests().onCorrupt(new CorruptEntries(entries, wantsSnapshot));
  }

  /**
   * These {@linkplain #setCorruptEntries corrupt entries} are commands of the last write before a
   * crash, and may never have been durable; replaces the last such report. Report none while a copy
   * of one is being stored. Without this call, no corrupt entry is ever dropped.
   *
   * <p>If the first needed corrupt entry is among them and is not known to be committed, the member
   * campaigns with the log before it: at once if it is the only member, and otherwise once {@code
   * wantsSnapshot} is set. It begins with a pre-vote, and needs the vote of every voter. A voter
   * refuses if it has the entry, unless its own copy is reported here too. The winner drops the
   * entry and all later ones.
   *
   * @param entries ascending
   * @param awaitsLearners whether the pre-vote also needs every learner. The host of this library
   *     clears it after 30 election timeouts; a learner that answers can then still block the drop
   */
  public void setTornEntries(List<EntryId> entries, boolean awaitsLearners) {
    raft.wake();
    raft.requests().torn().set(entries, awaitsLearners);
  }

  /**
   * The configuration before the {@linkplain #firstCorruptIndex first corrupt entry}, if an
   * election may {@linkplain #setTornEntries drop} that entry; otherwise null. A drop needs the
   * voters of this configuration and of the current one.
   */
  public @Nullable Membership membershipBeforeTorn() {
    return raft.requests().torn().membershipBefore();
  }

  /**
   * The index of the first corrupt entry that the log holds and that neither the state machine nor
   * the snapshot includes; 0 if there is none.
   */
  public long firstCorruptIndex() {
    return raft.requests().firstCorrupt();
  }

  /** Copies of those of these entries that are in memory, from which the disk can be repaired. */
  public List<Entry> cachedEntries(List<EntryId> ids) {
    RaftLog log = raft.log();
    return Payloads.copyEntries(
        ids.stream()
            .filter(id -> log.isCached(id.index()) && log.holds(id))
            .map(id -> log.slice(id.index(), id.index(), 1).get(0))
            .toList());
  }

  /** The term of the entry at this index; -1 if it is compacted or beyond the end of the log. */
  public long termOf(long index) {
    return raft.log().termOf(index);
  }
}
