// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the expected apply time of a member's commands that are in the log and have not run. They
 * can be neither overtaken nor withdrawn, so every later call waits for them.
 *
 * <p><b>Threads.</b> Guarded by its {@link CommandAdmission}. Times are in nanoseconds.
 */
@NullMarked
final class LogWindow {
  /** The work that the log holds, from all members together, unless commands are overdue. */
  static final long WORK = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * Upper bound on the measured commit latency. A slower commit was probably held up by an election
   * or a stalled disk, and must not widen the window.
   */
  private static final long MAX_LATENCY = TimeUnit.MILLISECONDS.toNanos(500);

  /** How a command has entered the log. Each lane has its own limit, so none starves another. */
  enum Lane {
    /** In its line's fair turn, or at once because no command was waiting. */
    FAIR,
    /** Past a full window, because it costs too little to delay other commands. */
    CHEAP,
    /** Out of turn, from a caller that does not slow down; see {@link OverdueCommands}. */
    OVERDUE
  }

  private final ApplyTime time;

  /** Reads wait for the whole log, and must not time out because a lane was widened. */
  private final long maxWidenedRound;

  private long fair;
  private long cheap;
  private long overdue;
  private int voters = 1;
  private int fairCommands;

  /** The part of all lanes that belongs to callers that slow down when they wait. */
  private long awaitedCharge;

  /** What the fair lane gets beyond its limit, because others hold its commands up. */
  private long widened;

  /** Commands that entered before the last change of leader have an older one. */
  private int epoch;

  /** The shortest of the last three times to commit a command; 0 before the first. */
  private long shortestCommit;

  private long latency;

  private long lastCommit = MAX_LATENCY;
  private long commitBefore = MAX_LATENCY;

  /** The one command whose commit is being timed. */
  private @Nullable CommandTicket timed;

  private long timedSince;

  LogWindow(ApplyTime time, long requestTimeout) {
    this.time = time;
    this.maxWidenedRound = requestTimeout / 10 * 7;
  }

  void setVoters(int count) {
    voters = Math.max(1, count);
  }

  private void addCharge(Lane lane, long nanos) {
    switch (lane) {
      case FAIR -> fair += nanos;
      case CHEAP -> cheap += nanos;
      case OVERDUE -> overdue += nanos;
    }
  }

  /** Shards that compete for a thread need a short window too, also on a single member. */
  private long share() {
    return time.isAlone() ? WORK : WORK / Math.max(3, voters);
  }

  private long quarter() {
    return (share() + latency) / 4;
  }

  long chargeOf(CommandTicket command) {
    return command.origin.isCommand() ? command.kind.charge(quarter()) : 0;
  }

  /** Overdue commands displace the others, but leave them a quarter. */
  private long fairLimit() {
    return Math.max(quarter(), share() + latency - overdue) + widened;
  }

  boolean hasRoom() {
    return fair < fairLimit() || isStarved();
  }

  /** It is refilled only once half has run, so that commands keep arriving in batches. */
  boolean needsRefill() {
    long limit = fairLimit();
    return fair <= limit - Math.min(limit, share()) / 2 || isStarved();
  }

  /** The main sender's next command must commit while its last one runs. */
  private boolean isStarved() {
    return fairCommands < (time.isMainSender() && overdue == 0 ? 2 : 1);
  }

  /**
   * Whether the command may pass a full window. Otherwise a lease's renewal would wait for a long
   * command, and get its time only after that. A command may take a quarter of what is free, so
   * that the cheapest ones always fit.
   */
  boolean hasCheapRoom(CommandTicket command, long now) {
    long limit = WORK / 5 + time.recentPause(now) / 16;
    return command.kind.isMeasured() && 4 * chargeOf(command) <= limit - cheap;
  }

  /**
   * Whether an overdue command fits. A caller that has the machine to itself gains nothing by it.
   *
   * @param callers how many steady callers wait
   * @param widening what the lane gets beyond its limit
   */
  boolean hasOverdueRoom(int callers, long widening) {
    // The fair lane exceeds its quarter by up to one command.
    long fairLane = quarter() + fair / Math.max(1, fairCommands);
    long others = Math.min(fairLane + cheap, Math.max(callers > 1 ? quarter() : 0, awaitedCharge));
    boolean mayWiden = overdue * time.stretch() < maxWidenedRound;
    return overdue < time.overdueLimit(others) + (mayWiden ? widening : 0);
  }

  /** Called at each tick while commands wait. {@code hasLate}: a pool or burst is overdue. */
  void update(boolean hasLate, long now) {
    widened = hasLate ? time.lastingDelay() : 0;
    time.update(overdue, shortestCommit, now);
  }

  /** How long a command that enters now waits in the log, by the lower of two estimates. */
  long expectedWait() {
    long work = fair + cheap + overdue;
    return Math.min(time.lastRound(), latency + (long) (work * time.stretch()));
  }

  void enter(CommandTicket command, Lane lane, boolean isAwaited) {
    command.charge = chargeOf(command);
    command.isAwaited = isAwaited;
    awaitedCharge += isAwaited ? command.charge : 0;
    command.lane = lane;
    command.epoch = epoch;
    addCharge(lane, command.charge);
    fairCommands += lane == Lane.FAIR ? 1 : 0;
    command.kind.countInLog(1);
    time.onEntered();
  }

  /** The command has run or ended. Does nothing if it has left already. */
  void leave(CommandTicket command) {
    if (command.charge == CommandTicket.NO_CHARGE) {
      return;
    }
    if (command.epoch == epoch) {
      addCharge(command.lane, -command.charge);
      fairCommands -= command.lane == Lane.FAIR ? 1 : 0;
      awaitedCharge -= command.isAwaited ? command.charge : 0;
      time.onLeft();
    }
    command.kind.countInLog(-1);
    command.charge = CommandTicket.NO_CHARGE;
    timed = timed == command ? null : timed;
  }

  /** Commands that a lost leader has taken end only by their timeout, and must not block others. */
  void onLeaderChanged() {
    epoch++;
    fair = cheap = overdue = 0;
    awaitedCharge = fairCommands = 0;
    timed = null;
    time.onAllLeft();
  }

  boolean isTiming() {
    return timed != null;
  }

  void time(CommandTicket command, long now) {
    timed = command;
    timedSince = now;
  }

  boolean isTimed(CommandTicket command) {
    return command == timed;
  }

  void onTimedCommitted(long now) {
    // Take the minimum of only the last three commits. An all-time minimum would keep the window
    // short after a link has slowed down.
    long commit = now - timedSince;
    shortestCommit = Math.min(commit, Math.min(lastCommit, commitBefore));
    latency = Math.min(shortestCommit, MAX_LATENCY);
    commitBefore = lastCommit;
    lastCommit = commit;
    timed = null;
  }
}
