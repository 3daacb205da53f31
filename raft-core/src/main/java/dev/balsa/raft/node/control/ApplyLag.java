// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.control;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures for how long this replica's committed entries wait to be applied, and lets the leader
 * know. A follower sends notices only while it is behind and once afterwards, so a healthy group
 * sends none. A leader that needs proof {@linkplain #ask asks}.
 *
 * <p>The lag is measured in rounds (dissertation, section 4.2.1): each ends when the entries that
 * were committed at its start are applied. No timer is needed, because a group with unapplied
 * entries does not sleep.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #isStalled}. Times are in ticks.
 */
@NullMarked
public final class ApplyLag implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** Stands for the applied index of a member that is not behind. */
  public static final long CURRENT = Long.MAX_VALUE;

  /** For how many election timeouts a notice counts. The one that ends it may be lost. */
  private static final int NOTICE_TIMEOUTS = 3;

  private record Notice(long applied, long expiresAt) {}

  private record Question(long index, Consumer<byte[]> reply) {}

  private final GroupHandle group;
  private final GroupCore core;
  private final MemberQueries queries;
  private final long electionTicks;
  private final long stallTicks;
  private final long tickMillis;

  /** The commit index at the start. */
  private final long replayEnd;

  private final Map<Long, Notice> notices = new TreeMap<>();

  private Status status;
  private long roundIndex;
  private long roundStart;
  private long lastRoundTicks;
  private volatile boolean isStalled;

  /** When a probe was queued behind reads; {@link #NEVER} once the apply worker has run it. */
  private volatile long probedAt = NEVER;

  private long nextProbe;

  /** Whether reads were queued too soon after a probe to get their own. */
  private boolean isProbeOwed;

  /** When the last probe counts as stalled. A sleeping group needs a timer to notice that. */
  private long probeDeadline = NEVER;

  /** Whether the last notice said that this member is behind. */
  private boolean isReported;

  private long nextNotice;

  /** The last unanswered question of each peer. */
  private final Map<Long, Question> questions = new TreeMap<>();

  public ApplyLag(HostContext context, GroupHandle group, GroupCore core, MemberQueries queries) {
    this.group = group;
    this.core = core;
    this.queries = queries;
    this.electionTicks = context.options.electionTicks();
    this.stallTicks = Math.max(2 * electionTicks, HostSettings.requestTicks(context.options));
    this.tickMillis = context.options.tick().toMillis();
    this.status = core.status();
    this.replayEnd = status.hardState().commit();
    queries.answer(Topics.APPLIED, (from, index, reply) -> onQuestion(from, index, reply));
    queries.answer(Topics.APPLY_LAG, (from, index, reply) -> onNotice(from, index));
  }

  // ---------------------------------------------------------------- this replica

  @Override
  public boolean hasWork() {
    return isInRound() || isBehind() || isReported || isStalled || !questions.isEmpty();
  }

  @Override
  public void onStatus(Status next) {
    if (next.appliedIndex() >= roundIndex) {
      lastRoundTicks = isInRound() ? group.ticks() - roundStart : 0;
      // A slow disk is not the state machine's lag.
      roundIndex = Math.min(next.hardState().commit(), next.durableIndex());
      roundStart = group.ticks();
    }
    status = next;
  }

  private boolean isInRound() {
    return status.appliedIndex() < roundIndex;
  }

  /** Reads were queued. Without writes, only they show that another group blocks the worker. */
  public void onReads() {
    if (probedAt != NEVER) {
      return;
    }
    // Postponed and not dropped, because these may be the last reads for a long time.
    isProbeOwed = group.ticks() < nextProbe;
    if (!isProbeOwed) {
      probedAt = group.ticks();
      nextProbe = group.ticks() + electionTicks;
      probeDeadline = group.ticks() + stallTicks;
      group.applies().add(Task.of(this::onProbed));
    }
  }

  @Override
  public long dueTick() {
    if (isProbeOwed) {
      return nextProbe;
    }
    return probedAt == NEVER ? NEVER : probeDeadline;
  }

  @Override
  public void onTick(long now) {
    if (isProbeOwed) {
      onReads();
    } else if (now >= probeDeadline) {
      probeDeadline = NEVER;
    }
  }

  /** Called by the apply worker. */
  private void onProbed() {
    probedAt = NEVER;
    if (isStalled) {
      // The group may have fallen asleep.
      group.post(group::touch);
    }
  }

  /** The lag; 0 if nothing waits. */
  public long ticks() {
    long now = group.ticks();
    return Math.max(now - probedAt, isInRound() ? Math.max(lastRoundTicks, now - roundStart) : 0);
  }

  /** Whether clients would have to wait if this member became leader now. */
  public boolean isBehind() {
    return ticks() > electionTicks / 2 || isReplaying();
  }

  /** Whether the state machine has yet to reach a state that this replica has had or received. */
  public boolean isReplaying() {
    return status.appliedIndex() < Math.max(replayEnd, status.snapshotIndex());
  }

  /** Whether it has applied the entries that were committed when it started. */
  boolean hasReplayedOwnLog() {
    return status.appliedIndex() >= replayEnd;
  }

  /** Whether the lag is so long that requests time out. For any thread. */
  public boolean isStalled() {
    return isStalled;
  }

  /** The lag from which this replica counts as stalled. */
  public long stallTicks() {
    return stallTicks;
  }

  /** Whether the replica applies by itself, and waits for no repair and no operator. */
  public boolean isApplying() {
    return core.firstCorruptIndex() == 0 && group.health().condition().permits(Use.SUPPLY_STATE);
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    nextNotice = 0;
  }

  @Override
  public void afterIteration() {
    if (isStalled != (ticks() >= stallTicks && isApplying())) {
      onStallChanged(!isStalled);
    }
    if (isStalled) {
      group.health().activity().setReplaying(isReplaying());
    }
    boolean isBehind = isBehind();
    if (isBehind != isReported || (isBehind && group.ticks() >= nextNotice)) {
      notifyLeader(isBehind);
    }
    // A stalled leader would serve its followers' clients no better than they do.
    if (!questions.isEmpty() && isApplying() && !(isStalled && status.role() == RoleType.LEADER)) {
      questions.values().removeIf(this::maybeAnswer);
    }
  }

  private boolean maybeAnswer(Question question) {
    boolean isApplied = status.appliedIndex() >= question.index;
    if (isApplied) {
      question.reply.accept(new byte[0]);
    }
    return isApplied;
  }

  private void onStallChanged(boolean isNow) {
    isStalled = isNow;
    if (isNow) {
      LOG.warn(
          "member {}: group {}: the state machine is {} ms behind, at index {} of {}; it is replaying, too slow for the writes, or blocked",
          MemberId.text(status.self().id()),
          group.id(),
          ticks() * tickMillis,
          status.appliedIndex(),
          status.hardState().commit());
    }
  }

  private void notifyLeader(boolean isBehind) {
    if (status.role() == RoleType.FOLLOWER
        && status.membership().contains(status.leader())
        && MemberQueries.isAvailable(status)) {
      MemberId leader = status.membership().member(status.leader()).memberId();
      long applied = isBehind ? status.appliedIndex() : CURRENT;
      queries.notify(leader, Topics.APPLY_LAG, encode(applied));
      isReported = isBehind;
      nextNotice = group.ticks() + electionTicks / 2;
    }
  }

  private void onQuestion(long from, byte[] index, Consumer<byte[]> reply) {
    if (index.length == Long.BYTES) {
      questions.keySet().removeIf(id -> !status.membership().contains(id));
      questions.put(from, new Question(ByteBuffer.wrap(index).getLong(), reply));
    }
  }

  // ---------------------------------------------------------------- the leader's view

  private void onNotice(long from, byte[] index) {
    if (index.length == Long.BYTES) {
      long expiresAt = group.ticks() + NOTICE_TIMEOUTS * electionTicks;
      notices.put(from, new Notice(ByteBuffer.wrap(index).getLong(), expiresAt));
      notices.keySet().removeIf(id -> !status.membership().contains(id));
    }
  }

  /** The applied index of a peer that has reported that it is behind; else {@link #CURRENT}. */
  public long appliedBy(long peer) {
    Notice notice = notices.get(peer);
    return notice == null || group.ticks() >= notice.expiresAt ? CURRENT : notice.applied;
  }

  /** A poll that each member answers once it has applied this index. It asks once per tick. */
  public Poll<byte[]> ask(long index) {
    return queries.open(Topics.APPLIED, encode(index)).schedule(group.ticks(), 1, NEVER);
  }

  private static byte[] encode(long index) {
    return ByteBuffer.allocate(Long.BYTES).putLong(index).array();
  }
}
