// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.trace.TraceEvent;

/**
 * All checkers of one founding of one group. Each is told by name of what it looks at, always in
 * the same order: a loop over all of them would cost more than most of what they do.
 */
public final class Checkers {
  private final Verdict verdict;
  private final boolean seesMachines;
  private final CommittedLog committed;
  private final ElectionSafety elections;
  private final StateMachineSafety machines;
  private final Configurations configurations;
  private final Durability durability;
  private final Operations operations;
  private final LeaderAppendOnly appends;
  private final LogMatching matching;
  private final LeaderCompleteness leaders;
  private final OneVotePerTerm votes;
  private final Monotonicity monotonicity;
  private final ReadConfirmation reads;
  private final ReadIndexes readIndexes;
  private final Acknowledgements acknowledgements;
  private final Removals removals;
  private final FlushedCompaction compaction;
  private final Candidacy candidacy;
  private final TornEntries torn;
  private final LeaderStability stability;
  private final Replies replies;
  private final Replication replication;
  private final BoundedTerms terms;
  private final BoundedResources resources;

  /** {@code seesMachines}: whether {@link #onApplied} and {@link #onRestored} are called. */
  public Checkers(NodeOptions options, Verdict verdict, boolean seesMachines) {
    this.verdict = verdict;
    this.seesMachines = seesMachines;
    this.committed = new CommittedLog(verdict);
    this.elections = new ElectionSafety(verdict);
    this.machines = new StateMachineSafety(verdict, committed);
    this.configurations = new Configurations(verdict, committed);
    this.durability = new Durability(verdict);
    this.operations = new Operations(verdict, committed);
    this.appends = new LeaderAppendOnly(verdict);
    this.matching = new LogMatching(verdict);
    this.leaders = new LeaderCompleteness(verdict, committed);
    this.votes = new OneVotePerTerm(verdict);
    this.monotonicity = new Monotonicity(verdict);
    this.reads = new ReadConfirmation(verdict);
    this.readIndexes = new ReadIndexes(verdict, committed);
    this.acknowledgements = new Acknowledgements(verdict, elections);
    this.removals = new Removals(verdict, committed);
    this.compaction = new FlushedCompaction(verdict, machines);

    this.candidacy = new Candidacy(verdict, options);
    this.torn = new TornEntries(verdict, committed, candidacy);
    this.stability = new LeaderStability(verdict, options);
    this.replies = new Replies(verdict, options);
    this.replication = new Replication(verdict, options);
    this.terms = new BoundedTerms(verdict, options.preVote());
    this.resources = new BoundedResources(verdict, options);
  }

  /** Begins to watch a member whose core is running already. */
  public void adopt(Observed member, NodeView view) {
    onStarted(member);
    terms.onTerm(view.term());
    if (view.isLeader()) {
      TraceEvent.RoleChanged elected =
          new TraceEvent.RoleChanged(view.term(), view.votedFor(), view.role(), view.leader());
      candidacy.onRoleChanged(member, view, elected);
      reads.onRoleChanged(member, view, elected);
      resources.onRoleChanged(member, view, elected);
      replication.onRoleChanged(member, view, elected);
    }
  }

  /** The entry that some member has written under this id; null if none has. */
  public Entry written(EntryId id) {
    return matching.find(id);
  }

  public Verdict verdict() {
    return verdict;
  }

  public CommittedLog committed() {
    return committed;
  }

  public ElectionSafety elections() {
    return elections;
  }

  public StateMachineSafety machines() {
    return machines;
  }

  public Durability durability() {
    return durability;
  }

  public Configurations configurations() {
    return configurations;
  }

  public Operations operations() {
    return operations;
  }

  public Replies replies() {
    return replies;
  }

  public Replication replication() {
    return replication;
  }

  public BoundedTerms terms() {
    return terms;
  }

  public BoundedResources resources() {
    return resources;
  }

  /** The member's core does this: tells whom it concerns, and then brings the view up to date. */
  public void onTrace(Observed member, NodeView view, TraceEvent event) {
    if (event instanceof TraceEvent.Sent sent) {
      onSaid(member, view, sent.message());
    } else if (event instanceof TraceEvent.Received received) {
      onReceived(member, view, received.message());
      view.on(event);
    } else if (event instanceof TraceEvent.Ticked || event instanceof TraceEvent.HandedOut) {
      view.on(event);
    } else if (!(event instanceof TraceEvent.RoleChanged now && view.leadsOn(now))) {
      onChange(member, view, event);
      view.on(event);
    }
  }

  private void onChange(Observed member, NodeView before, TraceEvent event) {
    if (event instanceof TraceEvent.Committed now) {
      onCommitted(member, before, now.index());
    } else if (event instanceof TraceEvent.Appended now) {
      resources.onAppended(member, before, now.entry());
    } else if (event instanceof TraceEvent.Persisted now) {
      resources.onPersisted(member, before, now);
    } else if (event instanceof TraceEvent.Applied now) {
      onToldApplied(member, now.index());
    } else if (event instanceof TraceEvent.RoleChanged now) {
      onRoleChanged(member, before, now);
    } else if (event instanceof TraceEvent.Configured now) {
      configurations.onConfigured(member, before, now.membership());
      replication.onConfigured(member, before, now.membership());
    } else if (event instanceof TraceEvent.ReadAsked now && now.refusal() == null) {
      onReadAsked(member, before, now.request());
    } else if (event instanceof TraceEvent.ReadEnded now) {
      onReadEnded(member, before, now.state());
    } else if (event instanceof TraceEvent.Dropped now) {
      replies.onDropped(member, now.violation().from());
      replication.onDropped(member, now.violation().from());
    } else if (event instanceof TraceEvent.Resumed now) {
      terms.onResumed(now.term());
    } else if (event instanceof TraceEvent.Started) {
      onStarted(member);
    }
  }

  /** The member's core has been started. */
  public void onStarted(Observed member) {
    terms.onStarted(member);
    stability.onStarted(member);
    replies.onStarted(member);
    readIndexes.onStarted(member);
    removals.onStarted(member);
  }

  /** The member's core takes this message; {@code before} knows nothing of it yet. */
  public void onReceived(Observed member, NodeView before, Message message) {
    terms.onReceived(member, before, message);
    candidacy.onReceived(member, before, message);
    reads.onReceived(member, before, message);
    replies.onReceived(member, before, message);
    replication.onReceived(member, before, message);
    removals.onReceived(member, before, message);
  }

  /** The member's listener is notified that this configuration has removed it. */
  public void onRemoved(Observed member, NodeView view, Membership removal) {
    removals.onRemoved(member, view, removal);
  }

  /** The member's core decides to say this. It leaves later, or never: see {@link #onSend}. */
  public void onSaid(Observed member, NodeView view, Message message) {
    candidacy.onSaid(member, view, message);
    torn.onSaid(member, view, message);
    reads.onSaid(member, view, message);
    resources.onSaid(member, view, message);
    stability.onSaid(member, view, message);
    replies.onSaid(member, view, message);
    replication.onSaid(member, view, message);
  }

  /** The member's core has another role, term, vote or leader than {@code before}. */
  public void onRoleChanged(Observed member, NodeView before, TraceEvent.RoleChanged now) {
    terms.onRoleChanged(member, before, now);
    candidacy.onRoleChanged(member, before, now);
    torn.onRoleChanged(member, before, now);
    reads.onRoleChanged(member, before, now);
    resources.onRoleChanged(member, before, now);
    durability.onRoleChanged(member, before, now);
    stability.onRoleChanged(member, before, now);
    replication.onRoleChanged(member, before, now);
    appends.onRoleChanged(member, before, now);
  }

  /** The member's core has taken a read of its own clients. */
  public void onReadAsked(Observed member, NodeView view, RequestId request) {
    reads.onReadAsked(member, view, request);
    readIndexes.onReadAsked(member, view, request);
  }

  /** The member's core has answered such a read, or refused it. */
  public void onReadEnded(Observed member, NodeView view, ReadState read) {
    reads.onReadEnded(member, view, read);
    readIndexes.onReadEnded(member, view, read);
  }

  /** The member's loop has turned, and something of its core is different. */
  public void onTurn(Observed member, NodeView view) {
    elections.onTurn(member, view);
    appends.onTurn(member, view);
    // Before the committed log takes this turn's commits: a leader answers for earlier ones.
    leaders.onTurn(member, view);
    committed.onTurn(member, view);
    configurations.onTurn(member, view);
    monotonicity.onTurn(member, view);
  }

  /**
   * The member's core takes everything up to {@code index} for committed.
   *
   * @param before the core as it was
   */
  public void onCommitted(Observed member, NodeView before, long index) {
    configurations.onCommitted(member, before, index);
  }

  /** The member is about to write this; {@link Observed#submitted} does not hold it yet. */
  public void onWrite(Observed member, Persist persist) {
    appends.onWrite(member, persist);
    matching.onWrite(member, persist);
    votes.onWrite(member, persist);
    monotonicity.onWrite(member, persist);
    compaction.onWrite(member, persist);
  }

  /**
   * The log engine has vouched for what it was to sync.
   *
   * @param isSynced whether a power cut now would take nothing from its files
   */
  public void onVouched(Observed member, boolean isSynced) {
    durability.onVouched(member, isSynced);
  }

  /** The member sends this. */
  public void onSend(Observed member, Message message) {
    votes.onSend(member, message);
    durability.onSend(member, message);
    acknowledgements.onSend(member, message);
  }

  /** The member is about to remove its snapshots that are older than this one. */
  public void onRemovingSnapshots(Observed member, EntryId kept) {
    durability.onRemovingSnapshots(member, kept);
  }

  /** The member's core is told that its state machine has everything up to {@code index}. */
  public void onToldApplied(Observed member, long index) {
    if (seesMachines) {
      machines.onToldApplied(member, index);
    }
    durability.onToldApplied(member, index);
  }

  /** The member has applied this command. */
  public void onApplied(Observed member, long index, byte[] command) {
    machines.onApplied(member, index, command);
  }

  /** The member's state machine restored a snapshot at {@code index}. */
  public void onRestored(Observed member, long index) {
    machines.onRestored(member, index);
  }

  /** The member's durable state machine has reported this index as durable; 0 when it opens. */
  public void onFlushed(Observed member, long index) {
    compaction.onFlushed(member, index);
  }

  /**
   * The member was started again and has read its disk.
   *
   * @param found what it found; {@link Observed#acknowledged} still is what it had before
   */
  public void onRecovered(Observed member, MemberLog found) {
    matching.onRecovered(member, found);
    committed.onRecovered(member, found);
    configurations.onRecovered(member, found);
    machines.onRecovered(member, found);
    durability.onRecovered(member, found);
  }
}
