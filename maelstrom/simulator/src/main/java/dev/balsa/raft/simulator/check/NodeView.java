// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.trace.TraceEvent;
import dev.balsa.raft.trace.TraceSink;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Supplier;

/**
 * One run of a member's core, as its trace tells it. Kept from event to event, so that a checker
 * that looks at it after each turn costs nothing where nothing has changed.
 */
public final class NodeView implements TraceSink {
  private long term;
  private long votedFor;
  private RoleType role = RoleType.FOLLOWER;
  private long leader;
  private long firstIndex;
  private long lastIndex;
  private long durableIndex;
  private long commit;
  private long applied;
  private Membership membership = Membership.NONE;

  /** The first entry of each run of equal terms, ascending; or what stands for those before. */
  private final ArrayDeque<EntryId> termRuns = new ArrayDeque<>();

  private boolean committedInTerm;
  private boolean changed;
  private EntryId forgotten = EntryId.ZERO;
  private long ticks;
  private Message cause;

  /** The last Ready with something to write, and the last that is written. */
  private long lastWrite;

  private long lastWritten;

  /** The tick at which the disk last completed something, or began to owe something. */
  private long diskMovedAt;

  /** The tick at which it was last asked to hand over. */
  private long transferAskedAt;

  /** The committed founding that a peer last named while this log lacked it. */
  private Founding reportedFounding = Founding.NONE;

  private boolean awaitsRestore;
  private boolean hasResumed;

  // What the log engine reports, since the core's trace does not show it.
  private Supplier<List<EntryId>> corrupt = List::of;
  private Supplier<List<EntryId>> torn = List::of;

  /** Sets where it finds the log's corrupt entries, and those of them that may be torn. */
  public void readMarksFrom(Supplier<List<EntryId>> allCorrupt, Supplier<List<EntryId>> allTorn) {
    corrupt = allCorrupt;
    torn = allTorn;
  }

  /** The first torn entry of its log that it does not know to be committed; null if none is. */
  public EntryId firstTorn() {
    // The engine keeps the mark of a truncated entry until the truncation is written.
    for (EntryId entry : torn.get()) {
      if (entry.index() > commit && entry.index() <= durableIndex && holds(entry)) {
        return entry;
      }
    }
    return null;
  }

  /** Whether its first corrupt entry that is not committed follows this one, and may be torn. */
  boolean mayDropAfter(EntryId kept) {
    EntryId first = firstTorn();
    return first != null
        && first.index() == kept.index() + 1
        && holds(kept)
        && corrupt.get().stream()
            .noneMatch(entry -> entry.index() > commit && entry.index() < first.index());
  }

  /** Whether it has this entry's data, or a snapshot in its place. */
  public boolean hasIntact(EntryId entry) {
    return entry.index() < firstIndex || (holds(entry) && !corrupt.get().contains(entry));
  }

  private boolean holds(EntryId entry) {
    long found = -1;
    for (EntryId run : termRuns) {
      found = run.index() <= entry.index() ? run.term() : found;
    }
    return entry.index() <= lastIndex && found == entry.term();
  }

  /** Whether the member has declared its state corrupt, and has not been restored since. */
  public boolean awaitsRestore() {
    return awaitsRestore;
  }

  @Override
  public void on(TraceEvent event) {
    awaitsRestore &= !(event instanceof TraceEvent.Restoring);
    changed |= !onRoutine(event) && (onProgress(event) || onLog(event) || onRole(event));
  }

  /** What changes nothing that a turn is checked for. */
  private boolean onRoutine(TraceEvent event) {
    if (event instanceof TraceEvent.Received received) {
      cause = received.message();
      if (cause.route().isFounded() && !cause.route().founding().equals(membership.founding())) {
        reportedFounding = cause.route().founding();
      }
    } else if (event instanceof TraceEvent.Ticked ticked) {
      cause = null;
      ticks += ticked.ticks();
    } else if (event instanceof TraceEvent.HandedOut ready) {
      cause = null;
      if (ready.writes()) {
        diskMovedAt = ticks - diskWaitTicks();
        lastWrite = ready.number();
      }
    } else if (event instanceof TraceEvent.Forgot forgot) {
      forgotten = forgot.last();
    } else if (event instanceof TraceEvent.Resumed) {
      hasResumed = true;
    } else if (event instanceof TraceEvent.TransferAsked) {
      transferAskedAt = ticks;
    } else if (event instanceof TraceEvent.SnapshotAsked asked) {
      awaitsRestore |= asked.refusal() == null;
    } else {
      return false;
    }
    return true;
  }

  private boolean onLog(TraceEvent event) {
    if (event instanceof TraceEvent.Appended appended) {
      lastIndex = appended.entry().index();
      if (lastId().term() != appended.entry().term()) {
        termRuns.add(appended.entry().id());
      }
    } else if (event instanceof TraceEvent.Truncated truncated) {
      lastIndex = truncated.fromIndex() - 1;
      termRuns.removeIf(run -> run.index() > lastIndex);
      durableIndex = Math.min(durableIndex, lastIndex);
    } else if (event instanceof TraceEvent.Reset reset) {
      durableIndex = Math.min(durableIndex, commit);
      lastIndex = reset.snapshot().index();
      termRuns.clear();
      termRuns.add(reset.snapshot().id());
      firstIndex = lastIndex + 1;
      commit = Math.max(commit, lastIndex);
    } else if (event instanceof TraceEvent.Compacted compacted) {
      firstIndex = compacted.firstIndex();
    } else {
      return false;
    }
    return true;
  }

  private boolean onProgress(TraceEvent event) {
    if (event instanceof TraceEvent.Persisted persisted) {
      durableIndex = persisted.durableIndex();
      lastWritten = persisted.number();
      diskMovedAt = ticks;
    } else if (event instanceof TraceEvent.Committed committed) {
      commit = committed.index();
      committedInTerm = true;
    } else if (event instanceof TraceEvent.Applied done) {
      applied = done.index();
    } else {
      return false;
    }
    return true;
  }

  private boolean onRole(TraceEvent event) {
    if (event instanceof TraceEvent.RoleChanged now) {
      term = now.term();
      votedFor = now.votedFor();
      role = now.role();
      leader = now.leader();
      committedInTerm = false;
    } else if (event instanceof TraceEvent.Configured configured) {
      membership = configured.membership();
    } else if (event instanceof TraceEvent.Started started) {
      begin(started);
    } else {
      return false;
    }
    return true;
  }

  private void begin(TraceEvent.Started started) {
    term = started.state().term();
    votedFor = started.state().votedFor();
    commit = started.state().commit();
    applied = started.applied();
    firstIndex = started.firstIndex();
    lastIndex = started.lastIndex();
    termRuns.add(started.snapshot().id());
    for (EntryId run : started.termRuns()) {
      if (run.index() > started.snapshot().index()) {
        termRuns.add(run);
      }
    }
    durableIndex = lastIndex;
    membership = started.membership();
  }

  /** Whether this tells of the leadership that it has already, and of no new one. */
  boolean leadsOn(TraceEvent.RoleChanged now) {
    return isLeader() && now.role() == role && now.term() == term;
  }

  /** Whether this would depose the leader that it knows, who has not asked for that. */
  boolean isChallengedBy(RequestVote request) {
    return request.term() > term
        && leader != 0
        && request.from() != leader
        && !request.leadershipTransfer();
  }

  /** Whether this is from a leader or candidate that could only found the group a second time. */
  boolean isRivalFounder(Message message) {
    Founding own = membership.founding();
    Founding theirs = message.route().founding();
    if (own.isCommittedAt(commit)) {
      return theirs.isNone()
          ? message instanceof RequestVote request && request.lastLog().index() == 0
          : !theirs.equals(own);
    }
    return message instanceof RequestVote
        && !message.route().isFounded()
        && !reportedFounding.isNone()
        && !reportedFounding.equals(theirs);
  }

  /** The last message that it took; null once a tick has passed, or a Ready was made. */
  Message cause() {
    return cause;
  }

  /** Of how many ticks it was told. */
  public long ticks() {
    return ticks;
  }

  /** For how many ticks its disk has completed nothing of what it owes. */
  long diskWaitTicks() {
    return lastWritten < lastWrite ? ticks - diskMovedAt : 0;
  }

  /** For how many ticks nobody has asked it to hand over. */
  long unaskedTicks() {
    return ticks - transferAskedAt;
  }

  /** Whether anything is different from when this was asked last. */
  public boolean takeChanged() {
    boolean was = changed;
    changed = false;
    return was;
  }

  public long term() {
    return term;
  }

  /** For whom it voted in its term, 0 for nobody yet. */
  public long votedFor() {
    return votedFor;
  }

  public RoleType role() {
    return role;
  }

  public boolean isLeader() {
    return role == RoleType.LEADER;
  }

  /** The leader that it knows of, 0 for none. */
  public long leader() {
    return leader;
  }

  public long firstIndex() {
    return firstIndex;
  }

  public long lastIndex() {
    return lastIndex;
  }

  /** The last entry of the log in memory. */
  public EntryId lastId() {
    return new EntryId(termRuns.isEmpty() ? 0 : termRuns.getLast().term(), lastIndex);
  }

  public long durableIndex() {
    return durableIndex;
  }

  public long commit() {
    return commit;
  }

  /** Whether anything was committed since it has its role. */
  public boolean hasCommittedInTerm() {
    return committedInTerm;
  }

  public long applied() {
    return applied;
  }

  /** The configuration in force. */
  public Membership membership() {
    return membership;
  }

  /** Differs, most likely, wherever the view does. Written without {@code hashCode}: enums vary. */
  public long digest() {
    long digest = role.ordinal() + 31 * leader;
    for (long part : new long[] {term, votedFor, firstIndex, lastIndex, durableIndex, commit}) {
      digest = digest * 0x9e3779b97f4a7c15L + part;
    }
    return digest * 31 + applied;
  }

  /** The view as it is now, for people. */
  public Picture picture() {
    return new Picture(role, term, leader, firstIndex, lastIndex, durableIndex, commit, applied);
  }

  /** Does not change any more. */
  public record Picture(
      RoleType role,
      long term,
      long leader,
      long firstIndex,
      long lastIndex,
      long durableIndex,
      long commit,
      long applied) {
    @Override
    public String toString() {
      return String.format(
          "%s term %d leader %d log %d..%d durable %d commit %d applied %d",
          role, term, leader, firstIndex, lastIndex, durableIndex, commit, applied);
    }
  }

  /** Whether it was withdrawn, and has resumed after a comparison of the logs. */
  boolean hasResumed() {
    return hasResumed;
  }

  /** The end of a log that the member has deleted or lost, and must still respect in votes. */
  EntryId forgotten() {
    return forgotten;
  }
}
