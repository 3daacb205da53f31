// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.ForwardState;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.admission.CommitBacklog;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Brings proposals to the log, in order of arrival: all that wait in one turn become one proposal
 * to the core, or one message to the leader.
 *
 * <p>A proposal that cannot be appended because nobody leads waits here, where it is certain that
 * it was not appended; once it is out of here it is never tried again.
 *
 * <p><b>Threads.</b> The loop's alone.
 *
 * @param <R> what applying a command results in
 */
public final class Proposer<R> {
  /** From this many commands or bytes on, the fixed cost of a batch matters little. */
  private static final int LARGE_BATCH = 16;

  private static final int LARGE_BATCH_BYTES = 32 << 10;

  /** Commands sent to the leader; nothing is known of them until it answers. */
  private static final class Forwarded<R> {
    final Proposal<R>[] items;

    /** No later than this tick it ends, whatever the deadlines of its items. */
    long latest = Long.MAX_VALUE;

    /** The member that it was sent to. */
    final long leader;

    /** The term in which it was sent. */
    final long term;

    Forwarded(Proposal<R>[] items, long leader, long term) {
      this.items = items;
      this.leader = leader;
      this.term = term;
    }
  }

  private final HostContext context;
  private final GroupCore core;
  private final Endings<R> endings;
  private final CommitBacklog backlog;
  private final PendingProposals<R> pending = new PendingProposals<>();
  private final TreeMap<Long, Forwarded<R>> forwarded = new TreeMap<>();
  private ArrayDeque<Proposal<R>> waiting = new ArrayDeque<>();
  private long lastSequence;
  private long lastOrder;
  private long addedAtNanos;

  /** Nobody takes proposals; tried again at the next tick that is told, or change of leader. */
  private boolean isHeld;

  /** Held because nobody leads: no tick changes that. */
  private boolean awaitsLeader;

  /** Whether a proposal that waits may be fenced by a term. */
  private boolean hasFenced;

  /** The highest index that is at the state machine. */
  private long applyingIndex;

  /** The term of the last entry that went to the state machine. */
  private long applyingTerm;

  public Proposer(
      HostContext context, GroupCore core, Endings<R> endings, long applied, LongSupplier ticks) {
    this.context = context;
    this.core = core;
    this.endings = endings;
    this.lastSequence = context.usedSequence.get();
    this.applyingIndex = applied;
    this.backlog = new CommitBacklog(ticks, HostSettings.requestTicks(context.options));
  }

  public void add(Proposal<R> proposal) {
    // One clock reading serves a batch, unless that waits for a leader.
    if (waiting.isEmpty() || isHeld) {
      addedAtNanos = context.clock.nanoTime();
    }
    proposal.proposedAtNanos = addedAtNanos;
    proposal.order = ++lastOrder;
    waiting.add(proposal);
    hasFenced |= proposal.term != Proposal.ANY_TERM;
  }

  public boolean isIdle() {
    return waiting.isEmpty() && !hasUncommitted();
  }

  /** Whether a command has been appended or forwarded, and is not known to be committed. */
  public boolean hasUncommitted() {
    return !forwarded.isEmpty() || !pending.isEmpty();
  }

  public int waitingCount() {
    return waiting.size();
  }

  /** Whether {@link #flush} would send a batch that is worth waiting for more commands. */
  public boolean hasSmallBatch() {
    if (!canFlush() || waiting.size() >= LARGE_BATCH) {
      return false;
    }
    long bytes = 0;
    for (Proposal<R> proposal : waiting) {
      bytes += proposal.command.length;
    }
    return bytes < LARGE_BATCH_BYTES;
  }

  /** Whether something waits for the next tick to be tried again. */
  public boolean isHeld() {
    return isHeld && !awaitsLeader && !waiting.isEmpty();
  }

  /** Whether something waits that {@link #flush} would try. */
  public boolean canFlush() {
    return !waiting.isEmpty() && !isHeld;
  }

  // ---------------------------------------------------------------- to the log

  /**
   * Proposes all that waits; of what the leader is to be sent, one message. The transport learns of
   * a message when the turn ends, and only then can say whether it has room for the next one.
   */
  public void flush() {
    if (hasFenced) {
      refuseFencedOut();
    }
    boolean isSent = false;
    while (canFlush() && !isSent) {
      if (!backlog.admits() && refuseOverload()) {
        return;
      }
      Proposal<R>[] batch = nextBatch();
      ProposeResult result;
      try {
        result = ask(batch);
      } catch (Throwable e) {
        // The group ends by it, and these wait nowhere any more.
        endUnknown(batch, "the node broke over the command");
        throw e;
      }
      isSent = result == null;
      if (isSent) {
        onForwarded(batch);
      } else if (result.isAccepted()) {
        backlog.onAppended(
            result.first().term(), result.first().index() + batch.length - 1, bytesOf(batch));
        onAppended(result.first(), batch);
        context.metrics.proposalsAppended.add(batch.length);
        context.metrics.commandsPerProposal.record(batch.length);
      } else {
        onRefused(batch, batch.length, result.refusal());
      }
    }
  }

  /** Refuses the clients' commands; returns whether that leaves nothing to propose. */
  private boolean refuseOverload() {
    Refusal refusal = Refusals.backlogged(context.options, backlog.bytes(), core.status().leader());
    boolean isSustained = backlog.isSteady();
    for (int left = waiting.size(); left > 0; left--) {
      Proposal<R> proposal = waiting.poll();
      if (proposal.isInternal) {
        waiting.add(proposal);
      } else {
        context.metrics.proposalsShed.add(1);
        endings.end(() -> proposal.fail(new RefusedException(refusal, isSustained)));
      }
    }
    return waiting.isEmpty();
  }

  private static long bytesOf(Proposal<?>[] batch) {
    long bytes = 0;
    for (Proposal<?> proposal : batch) {
      bytes += Entry.OVERHEAD_BYTES + proposal.command.length;
    }
    return bytes;
  }

  /**
   * Refuses the fenced proposals whose term this member does not lead. The others are safe from
   * being forwarded or appended in a later term, because no role changes during a flush.
   */
  private void refuseFencedOut() {
    Status status = core.status();
    boolean leads = status.role() == RoleType.LEADER;
    hasFenced = false;
    for (int left = waiting.size(); left > 0; left--) {
      Proposal<R> proposal = waiting.poll();
      boolean isFenced = proposal.term != Proposal.ANY_TERM;
      if (isFenced && !(leads && proposal.term == status.hardState().term())) {
        endings.refuse(proposal, Refusals.notLeaderOf(proposal.term, status));
      } else {
        hasFenced |= isFenced;
        waiting.add(proposal);
      }
    }
  }

  /** Asks the core, or by way of it the leader; null if that one is to answer. */
  private ProposeResult ask(Proposal<R>[] batch) {
    if (context.options.automaticSkipsPerMinute() > 0 && isRemovingItself(core.status())) {
      // It would answer the command, and the members that stay could skip it without asking it.
      return ProposeResult.refused(new Refusal(Refusal.Reason.NOT_A_MEMBER, 0));
    }
    List<byte[]> commands = new ArrayList<>(batch.length);
    for (Proposal<R> proposal : batch) {
      commands.add(proposal.command);
    }
    ProposeResult result = core.propose(commands);
    if (result.isAccepted() || !isLeaderReachable(result.refusal())) {
      return result;
    }
    RequestId first = new RequestId(context.identity.bootEpoch(), lastSequence + 1);
    Refusal refusal = core.forward(first, commands);
    return refusal == null ? null : ProposeResult.refused(refusal);
  }

  private static boolean isRemovingItself(Status status) {
    return status.role() == RoleType.LEADER && !status.membership().contains(status.self().id());
  }

  /**
   * Whether this member only has to pass it on. It may well hear a leader that it cannot reach:
   * what is forwarded to that one is lost, and its outcome unknown for good. So it waits for the
   * way to open, or for the next leader.
   */
  private boolean isLeaderReachable(Refusal refusal) {
    return refusal.reason() == Refusal.Reason.NOT_LEADER
        && context.transport.isReachable(refusal.leader());
  }

  /** The oldest that wait, up to the size of one append. */
  private Proposal<R>[] nextBatch() {
    int count = 0;
    long bytes = 0;
    for (Proposal<R> proposal : waiting) {
      bytes += Entry.OVERHEAD_BYTES + proposal.command.length;
      if (count > 0 && (proposal.goesApart || bytes > context.options.maxBytesPerAppend())) {
        break;
      }
      count++;
    }
    Proposal<R>[] batch = Proposals.array(count);
    for (int i = 0; i < count; i++) {
      batch[i] = waiting.poll();
    }
    return batch;
  }

  private void onForwarded(Proposal<R>[] batch) {
    Status status = core.status();
    forwarded.put(
        lastSequence + 1, new Forwarded<>(batch, status.leader(), status.hardState().term()));
    backlog.onForwarded(lastSequence + 1, bytesOf(batch));
    lastSequence += batch.length;
    context.metrics.proposalsForwarded.add(batch.length);
  }

  /**
   * Definitely not appended. Those that only lack a leader wait for one.
   *
   * @param asked how many were refused together, with those that have ended since
   */
  private void onRefused(Proposal<R>[] batch, int asked, Refusal refusal) {
    if (refusal.reason() == Refusal.Reason.TOO_LARGE && asked > 1) {
      // The leader allows less than this member, and does not say which of them is more.
      for (Proposal<R> proposal : batch) {
        proposal.goesApart = true;
      }
      putBack(batch);
      return;
    }
    switch (refusal.reason()) {
      case NO_LEADER, NOT_LEADER, TRANSFERRING -> {
        putBack(batch);
        isHeld = true;
        awaitsLeader = refusal.reason() == Refusal.Reason.NO_LEADER;
      }
      default -> {
        for (Proposal<R> proposal : batch) {
          endings.refuse(proposal, refusal);
        }
      }
    }
  }

  /** Has them wait where they stood: the answers to several batches may all be refusals. */
  private void putBack(Proposal<R>[] batch) {
    ArrayDeque<Proposal<R>> earlier = new ArrayDeque<>();
    while (!waiting.isEmpty() && waiting.peek().order < batch[0].order) {
      earlier.push(waiting.poll());
    }
    for (int i = batch.length - 1; i >= 0; i--) {
      waiting.addFirst(batch[i]);
    }
    while (!earlier.isEmpty()) {
      waiting.addFirst(earlier.pop());
    }
  }

  private void onAppended(EntryId first, Proposal<R>[] batch) {
    boolean isOpen = first.index() > applyingIndex && pending.maybeAdd(first, batch);
    if (!isOpen) {
      // The answer came after the entry: its result is gone.
      endUnknown(batch, "the leader's answer came after the command was applied");
    }
  }

  // ---------------------------------------------------------------- what becomes of them

  /** The leader has answered. */
  public void onForwardState(ForwardState state) {
    Forwarded<R> answered = forwarded.get(state.first().sequence());
    if (answered == null || answered.items.length != state.count()) {
      return;
    }
    forwarded.remove(state.first().sequence());
    Refusal refusal = state.result().refusal();
    long lastIndex = refusal == null ? state.result().first().index() + state.count() - 1 : 0;
    long term = refusal == null ? state.result().first().term() : 0;
    backlog.onAnswered(state.first().sequence(), term, lastIndex > applyingIndex ? lastIndex : 0);
    if (refusal == null) {
      EntryId first = state.result().first();
      if (first.index() > Long.MAX_VALUE - state.count()) {
        endUnknown(answered.items, "the leader's answer makes no sense");
      } else {
        onAppended(first, answered.items);
      }
      return;
    }
    switch (refusal.reason()) {
      // Whoever is asked leads the term that the message names, or has led it. That it does not any
      // more says nothing of what it did before: this may be the answer to a copy that the network
      // made, while the first one was appended. To try again could apply the command twice.
      case NOT_LEADER, NO_LEADER, LEADER_CHANGED ->
          endUnknown(answered.items, "the leader changed while the command was on its way");
      default -> onRefused(Proposals.open(answered.items), answered.items.length, refusal);
    }
  }

  /**
   * Ends by tick {@code latest} the unanswered forwards to the same leader that this answer has
   * overtaken; returns false if it has overtaken none. Call it before {@link #onForwardState}.
   */
  public boolean limitOvertaken(ForwardState state, long latest) {
    long sequence = state.first().sequence();
    Forwarded<R> answered = forwarded.get(sequence);
    if (answered == null || forwarded.firstKey() == sequence) {
      return false;
    }
    for (Forwarded<R> earlier : forwarded.headMap(sequence).values()) {
      if (earlier.leader == answered.leader) {
        earlier.latest = Math.min(earlier.latest, latest);
      }
    }
    return true;
  }

  /** These entries are on their way to the state machine; returns who waits for which. */
  public Proposal<R>[] onCommitted(List<Entry> entries) {
    applyingIndex = entries.get(entries.size() - 1).index();
    backlog.onCommitted(applyingIndex);
    long term = entries.get(entries.size() - 1).term();
    backlog.onTermCommitted(term);
    if (term != applyingTerm) {
      applyingTerm = term;
      // Not at the election: while the new leader waits for old leases, a retry would gain nothing.
      // Remote clients recognize this text, and retry here.
      endRepeatableForwards(term, "the leader was replaced before it answered");
    }
    // Commands are refused until a founding id has committed, and need not wait for a tick after
    // that.
    isHeld &= entries.get(0).type() != EntryType.CONFIGURATION;
    Proposal<R>[] awaited =
        pending.onCommitted(
            entries,
            proposal ->
                endings.refuse(
                    proposal, new Refusal(Refusal.Reason.LEADER_CHANGED, core.status().leader())),
            proposal -> endings.endUnknown(proposal, "the leader named its place twice"));
    if (awaited != null) {
      long now = context.clock.nanoTime();
      for (Proposal<R> proposal : awaited) {
        if (proposal != null) {
          proposal.committedAtNanos = now;
        }
      }
    }
    return awaited;
  }

  /** A snapshot takes the place of everything up to {@code index}. */
  public void onRestored(long index) {
    applyingIndex = index;
    backlog.onCommitted(index);
    pending.onRestored(
        index, proposal -> endings.endUnknown(proposal, "a snapshot covers the command"));
  }

  // ---------------------------------------------------------------- time and leaders

  /** Another leader, or none: what the last one left open is settled by tick {@code latest}. */
  public void onLeaderChanged(long latest) {
    isHeld = false;
    backlog.onLeaderChanged();
    pending.limit(latest);
    limitForwards(latest);
  }

  /** Ends the unanswered forwards by tick {@code latest}; returns whether there are any. */
  public boolean limitForwards(long latest) {
    for (Forwarded<R> sent : forwarded.values()) {
      sent.latest = Math.min(sent.latest, latest);
    }
    return !forwarded.isEmpty();
  }

  /** Ends, as unknown, the commands in flight that their callers can send to another member. */
  public void endRepeatable(String why) {
    endRepeatableForwards(Long.MAX_VALUE, why);
    pending.endRepeatable(proposal -> endings.endUnknown(proposal, why));
  }

  /** Never a refusal: the leader may have replicated a command whose answer was lost. */
  private void endRepeatableForwards(long beforeTerm, String why) {
    Consumer<Proposal<R>> unknown = proposal -> endings.endUnknown(proposal, why);
    forwarded
        .values()
        .removeIf(
            sent -> sent.term < beforeTerm && Proposals.endRepeatable(sent.items, unknown) == 0);
  }

  /** Lets the next flush try the held proposals again. */
  public void release() {
    isHeld = false;
  }

  /** One tick has passed. */
  public void onTick(long now) {
    isHeld = false;
    // All of them: a command that comes from a line can be older than those before it.
    for (int left = waiting.size(); left > 0; left--) {
      Proposal<R> proposal = waiting.poll();
      if (proposal.deadline <= now) {
        endings.refuse(proposal, Refusals.timedOut(context.options, core.status()));
      } else {
        waiting.add(proposal);
      }
    }
    pending.expire(
        now, proposal -> endings.endUnknown(proposal, "not known committed in time" + limit()));
    forwarded
        .values()
        .removeIf(
            sent ->
                Proposals.expire(
                        sent.items,
                        sent.latest,
                        now,
                        proposal ->
                            endings.endUnknown(proposal, "no answer of the leader" + limit()))
                    == 0);
  }

  private String limit() {
    return " (" + Refusals.timeLimit(context.options) + ")";
  }

  /** Refuses those that have been neither appended nor sent to a leader. */
  public void refuseWaiting(Refusal refusal) {
    while (!waiting.isEmpty()) {
      endings.refuse(waiting.poll(), refusal);
    }
  }

  /** The node stops: ends all. */
  public void stop(Refusal refusal) {
    context.usedSequence.accumulateAndGet(lastSequence, Math::max);
    refuseWaiting(refusal);
    for (Forwarded<R> sent : forwarded.values()) {
      endUnknown(sent.items, "the node stopped before the leader answered");
    }
    forwarded.clear();
    pending.endAll(
        proposal -> endings.endUnknown(proposal, "the node stopped before it was committed here"));
  }

  private void endUnknown(Proposal<R>[] items, String why) {
    for (Proposal<R> item : Proposals.open(items)) {
      endings.endUnknown(item, why);
    }
  }
}
