// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.LogText;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether one replica agrees to skip a failed entry automatically. It does so only if it
 * knows that it has never answered the command. The skip needs every member's agreement.
 *
 * <p><b>Threads.</b> The group's apply tasks.
 */
@NullMarked
final class SkipPolicy {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final HostContext context;
  private final long group;
  private final int limit;
  private final EntryId lastAtStart;

  /** The times of the promises in the last minute; at most {@link #limit}. */
  private final ArrayDeque<Long> promises = new ArrayDeque<>(0);

  private long highestTried;

  /** The index of the failed entry that may be skipped; 0 if there is none. */
  private long candidate;

  private long lastPromised;

  SkipPolicy(HostContext context, long group, EntryId lastAtStart) {
    this.context = context;
    this.group = group;
    this.limit = group == GroupHealth.CATALOG_GROUP ? 0 : context.options.automaticSkipsPerMinute();
    this.lastAtStart = lastAtStart;
  }

  /** The machine has been given the entries up to this one. Returns whether that one was new. */
  boolean onTried(long index) {
    boolean isNew = index > highestTried;
    highestTried = Math.max(highestTried, index);
    return isNew;
  }

  /** The replica halts at this entry. Returns whether it can be skipped at once. */
  boolean onHalt(Entry entry, boolean hasCommandThrown, boolean isFirstAttempt, Status status) {
    candidate = entry.index();
    if (!hasCommandThrown) {
      ruleOut("the failure is not an exception from apply itself");
    } else if (!isFirstAttempt) {
      ruleOut("it failed in a replay");
    }
    if (covers(entry.index()) && !isWithinLimit()) {
      LOG.warn(
          "group {}: automaticSkipsPerMinute={} is reached; index {} is skipped when it allows",
          group,
          limit,
          candidate);
    }
    return agreesTo(entry, status);
  }

  private @Nullable String obstacle(Entry entry, Status status) {
    Membership members = status.membership();
    // An entry is durable before it is applied, so an earlier run could answer only those that it
    // left in the log.
    if (entry.index() <= lastAtStart.index() && entry.term() <= lastAtStart.term()) {
      return "this member had the entry before it started";
    }
    // A member that has been removed, or whose disk has been replaced, may have answered it.
    Member self = members.member(status.self().id());
    if (members.id().index() > entry.index()
        || self == null
        || !self.memberId().matches(status.self())
        || context.directory.hasFinding(group)) {
      return "the membership has changed since the entry, or this member has lost data";
    }
    return null;
  }

  /** Rules out the automatic skip of the failed entry. */
  void ruleOut(String reason) {
    if (limit > 0 && candidate != 0) {
      LOG.warn("group {}: index {} is not skipped automatically: {}", group, candidate, reason);
    }
    candidate = 0;
  }

  /** Whether this entry may be skipped, now or when the rate limit allows it. */
  boolean covers(long index) {
    return limit > 0 && index == candidate;
  }

  boolean agreesTo(Entry entry, Status status) {
    String obstacle = covers(entry.index()) ? obstacle(entry, status) : null;
    if (obstacle != null) {
      ruleOut(obstacle);
    }
    return covers(entry.index()) && isWithinLimit();
  }

  private boolean isWithinLimit() {
    long now = context.clock.nanoTime();
    while (!promises.isEmpty() && now - promises.element() >= WINDOW_NANOS) {
      promises.remove();
    }
    return promises.size() < limit;
  }

  void onPromised(long index) {
    lastPromised = index;
    promises.add(context.clock.nanoTime());
  }

  /** Logs the skip, and counts it if it was automatic. */
  void onSkipped(long index, Throwable cause) {
    if (index == lastPromised) {
      context.metrics.automaticSkips.add(1);
      LOG.warn(
          "group {}: the command at index {} is skipped automatically; apply threw on every member",
          group,
          index,
          LogText.escape(cause));
    } else {
      LOG.warn("group {}: the entry at index {} is skipped", group, index);
    }
  }
}
