// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.quorum.Quorum;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a member knows of the time, as a leader during one term or for its reads: how much has
 * elapsed on its monotonic clock, and a floor that the {@link MemberTime} of a quorum has reached.
 * All times are milliseconds.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class QuorumClock {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** Clocks that differ by no more than this agree. */
  static final long TOLERANCE = 1_000;

  /** A difference that a delayed answer does not explain. */
  static final long WARN_ABOVE = 60_000;

  static final long POLL_INTERVAL = 10_000;
  private static final long UNKNOWN = Long.MIN_VALUE;

  private final HostContext context;
  private final GroupHandle group;
  private final MemberPolls polls;
  private final boolean warns;
  private final Set<Long> warnedOf = new TreeSet<>();
  private @Nullable Poll<MemberPolls.Answer> poll;
  private int answersSeen;

  /** The local clocks at the last {@link #update}. */
  private ClockReading clocks;

  private long elapsed;

  /** The floor minus the monotonic clock. */
  private long floorOffset = UNKNOWN;

  QuorumClock(HostContext context, GroupHandle group, MemberPolls polls, boolean warns) {
    this.warns = warns;
    this.context = context;
    this.polls = polls;
    this.group = group;
    this.clocks = ClockReading.take(context, polls, group.ticks());
  }

  /**
   * Reads the local clocks, and polls the members if that is due. Returns whether a floor is known.
   */
  boolean update(Status status) {
    long previous = clocks.monotonic();
    readLocalClocks();
    long monotonic = clocks.monotonic();
    if (poll == null || poll.isOverdue(monotonic)) {
      if (warns && poll != null && floorOffset == UNKNOWN && monotonic - previous < TOLERANCE) {
        LOG.warn(
            "group {}: commands wait for the clocks of a quorum, and only members {} have answered; a custom transport must carry MemberPoll",
            status.group(),
            poll.answers.keySet());
      }
      close();
      poll = polls.open(polls.time.getAsLong());
      poll.schedule(monotonic, context.options.tick().toMillis(), POLL_INTERVAL);
      poll.ask(status.membership(), monotonic);
      answersSeen = 0;
    }
    if (floorOffset == UNKNOWN || answersSeen != poll.answers.size()) {
      answersSeen = poll.answers.size();
      evaluate(status, poll.answers, poll.age(monotonic));
    }
    if (floorOffset == UNKNOWN) {
      poll.ask(status.membership(), monotonic);
    }
    return floorOffset != UNKNOWN;
  }

  boolean hasNewAnswers() {
    return poll != null && answersSeen != poll.answers.size();
  }

  private void readLocalClocks() {
    ClockReading previous = clocks;
    clocks = ClockReading.take(context, polls, group.ticks());
    long step = clocks.monotonic() - previous.monotonic();
    if (clocks.hasJumpedSince(previous)) {
      // Only the peers can say what the time is now.
      step = Math.max(0, Math.min(clocks.elapsedSince(previous), clocks.wall() - previous.wall()));
      floorOffset = UNKNOWN;
      close();
    }
    elapsed += step;
  }

  private void evaluate(Status status, Map<Long, MemberPolls.Answer> answers, long waited) {
    Quorum quorum = Quorum.of(status.membership());
    // A minority of fast clocks cannot raise this.
    long reached = quorum.reached(id -> offsetOf(answers.get(id), UNKNOWN));
    if (reached == UNKNOWN) {
      return;
    }
    // A floor from a slow clock is safe, but the time would jump when the last voter answers.
    long highestPossible = quorum.reached(id -> offsetOf(answers.get(id), Long.MAX_VALUE));
    boolean hasWaited =
        waited >= context.options.electionTicks() * context.options.tick().toMillis();
    if (highestPossible <= reached + TOLERANCE || hasWaited) {
      floorOffset = reached;
      answers.forEach((id, answer) -> maybeWarn(status, id, answer.offsetMillis() - floorOffset));
    }
  }

  private static long offsetOf(MemberPolls.@Nullable Answer answer, long ifMissing) {
    return answer == null ? ifMissing : answer.offsetMillis();
  }

  private void maybeWarn(Status status, long member, long difference) {
    if (warns && Math.abs(difference) > WARN_ABOVE && warnedOf.add(member)) {
      LOG.warn(
          "group {}: the wall clock of member {} is {} s {} the time that a quorum has reached (limit {} s); synchronize the clocks, because a majority of wrong ones moves the replicated time",
          status.group(),
          MemberId.text(member),
          Math.abs(difference) / 1000,
          difference > 0 ? "ahead of" : "behind",
          WARN_ABOVE / 1000);
    }
  }

  /** Valid if the last {@link #update} returned true. */
  long floor() {
    return Math.max(0, floorOffset + clocks.monotonic());
  }

  /** Since the last time entry, or else the start of the term. */
  long elapsed() {
    return elapsed;
  }

  void onStamped() {
    elapsed = 0;
  }

  void close() {
    if (poll != null) {
      poll.close();
      poll = null;
    }
  }
}
