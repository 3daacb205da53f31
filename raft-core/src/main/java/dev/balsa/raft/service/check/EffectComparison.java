// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.quorum.Quorum;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.service.control.CheckControl.Effects;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Lets the leader notice that a member's commands have had other results or writes than its own.
 * Each follower sends a hash of them shortly after it has applied commands, also in a replay.
 *
 * <p>A difference only asks for a state check, because it may be a reworded statement. For the same
 * reason, the hashes stay out of the log.
 *
 * <p><b>Threads.</b> The loop's. Times are in ticks.
 */
@NullMarked
final class EffectComparison {
  /** In election timeouts. A busy follower sends one small message in this time. */
  private static final int REPORT_TIMEOUTS = 2;

  /** The pause after a check that has found no odd member, which grows fourfold each time. */
  private static final int FIRST_PAUSE_TIMEOUTS = 10;

  /** Such checks take at most about a tenth of the time, however large the state is. */
  private static final int PAUSE_PER_CHECK_TICK = 10;

  private static final int RANGE_BYTES = 3 * Long.BYTES;

  private final GroupHandle group;
  private final GroupCore core;
  private final MemberQueries queries;
  private final CheckControl control;
  private final long electionTicks;

  /** The interval of the regular checks; 0 if there are none, and then nothing is compared. */
  private final long maxPause;

  private long reportAt = GroupPart.NEVER;
  private long reportedCommand;
  private long reportedIndex;
  private long term;

  /** By member: its last report, until this member has applied as far. */
  private final Map<Long, List<Effects>> waiting = new TreeMap<>();

  /** The members whose effects have differed from this one's since their states were last equal. */
  private final Set<Long> differing = new HashSet<>();

  private boolean isCheckWanted;
  private long pause;
  private long pauseEndsAt;

  EffectComparison(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      MemberQueries queries,
      CheckControl control) {
    this.group = group;
    this.core = core;
    this.queries = queries;
    this.control = control;
    this.electionTicks = context.options.electionTicks();
    this.maxPause = context.options.stateCheckInterval().dividedBy(context.options.tick());
    queries.answer(Topics.EFFECTS, (from, report, reply) -> onReport(from, report));
  }

  void onStatus(Status status) {
    // A new leader knows no earlier report, and may itself have replayed differently.
    if (term != status.hardState().term()) {
      term = status.hardState().term();
      reportedCommand = 0;
      reportedIndex = 0;
      isCheckWanted = false;
    }
    if (reportAt == GroupPart.NEVER
        && maxPause > 0
        && control.lastCommandIndex() > reportedCommand
        && status.role() == RoleType.FOLLOWER
        && status.leader() != 0) {
      reportAt = group.ticks() + REPORT_TIMEOUTS * electionTicks;
    }
    if (!waiting.isEmpty()) {
      compareApplied(status);
    }
  }

  long dueTick() {
    return Math.min(reportAt, isCheckWanted ? pauseEndsAt : GroupPart.NEVER);
  }

  void onTick(long now) {
    if (now >= reportAt) {
      reportAt = GroupPart.NEVER;
      reportedCommand = control.lastCommandIndex();
      long after = reportedIndex;
      group.applies().add(Task.of(() -> send(control.effectsAfter(after))));
    }
  }

  /** Called by the apply worker. */
  private void send(List<Effects> ranges) {
    ByteBuffer report = ByteBuffer.allocate(ranges.size() * RANGE_BYTES);
    ranges.forEach(each -> report.putLong(each.first()).putLong(each.last()).putLong(each.hash()));
    group.post(
        () -> {
          Member leader = core.status().membership().member(core.status().leader());
          if (leader != null && !ranges.isEmpty() && !group.isOut()) {
            reportedIndex = ranges.get(0).last();
            queries.notify(leader.memberId(), Topics.EFFECTS, report.array());
          }
        });
  }

  private void onReport(long from, byte[] report) {
    Status status = core.status();
    List<Effects> ranges = new ArrayList<>();
    for (ByteBuffer in = ByteBuffer.wrap(report);
        in.remaining() >= RANGE_BYTES && ranges.size() < Long.SIZE; ) {
      ranges.add(new Effects(in.getLong(), in.getLong(), in.getLong()));
    }
    if (!ranges.isEmpty() && maxPause > 0 && status.membership().contains(from)) {
      waiting.put(from, ranges);
      compareApplied(status);
    }
  }

  private void compareApplied(Status status) {
    for (long member : List.copyOf(waiting.keySet())) {
      List<Effects> ranges = waiting.getOrDefault(member, List.of());
      if (ranges.get(0).last() <= status.appliedIndex()) {
        waiting.remove(member);
        group.applies().add(Task.of(() -> compare(member, ranges)));
      }
    }
  }

  /** Compares the longest range that this member remembers too. Called by the apply worker. */
  private void compare(long member, List<Effects> ranges) {
    for (Effects theirs : ranges) {
      Effects own = control.effectsLike(theirs);
      if (own != null) {
        if (!own.equals(theirs)) {
          group.post(() -> onDifference(member));
        }
        return;
      }
    }
  }

  private void onDifference(long member) {
    differing.add(member);
    // After a quiet time, a difference has a new cause, which must be checked at once.
    pause = !isCheckWanted && group.ticks() > pauseEndsAt + pause ? 0 : pause;
    isCheckWanted = true;
    group.touch();
  }

  /** Returns whether a difference waits for a check, which the caller then begins or declines. */
  boolean takeCheck(long now) {
    boolean isDue = isCheckWanted && now >= pauseEndsAt;
    isCheckWanted &= !isDue;
    return isDue;
  }

  /**
   * Whether a member's effects have differed from those of a majority, as far as this one knows.
   */
  boolean hasDiffered(long member) {
    Status status = core.status();
    boolean isSelfAlone = Quorum.of(status.membership()).isMetBy(differing::contains);
    return member == status.self().id() ? isSelfAlone : !isSelfAlone && differing.contains(member);
  }

  /** A check has found these members equal to all others that it has compared. */
  void onEqual(List<Long> members) {
    if (members.contains(core.status().self().id())) {
      members.forEach(differing::remove);
    }
  }

  /** A check that {@link #takeCheck} has asked for has ended after so many ticks. */
  void onCheckEnded(long ticks) {
    pause = Math.min(maxPause, Math.max(FIRST_PAUSE_TIMEOUTS * electionTicks, 4 * pause));
    pauseEndsAt = group.ticks() + Math.max(pause, PAUSE_PER_CHECK_TICK * ticks);
  }
}
