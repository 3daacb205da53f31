// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.load.Cost;
import dev.balsa.raft.load.Origin;
import dev.balsa.raft.load.Overload;
import dev.balsa.raft.load.Source;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.sched.RequestGate;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides when each of a member's commands enters the log, or that it is refused. A command passes
 * at once while the {@link LogWindow} has room. Otherwise it waits in its caller's {@link Line},
 * unless the wait in that line would exceed what {@link Overload} allows.
 *
 * <pre>
 * caller A  [][][][][][][][]--\
 * caller B                []---+--&gt; the log, with about 0.25 s of work --&gt; apply
 * caller C              [][]--/
 * </pre>
 *
 * <p><b>Threads.</b> {@link #refusal} and {@link #isCrowding} are for any thread, so that a flood
 * costs neither the loop nor the apply worker anything. The public {@code on} methods are for the
 * apply worker, and the rest for the loop. Times are in nanoseconds.
 */
@NullMarked
public final class CommandAdmission {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** A caller with an empty line, and no recent refusal, may wait this many times as long. */
  private static final int QUIET_FACTOR = 3;

  private static final long RECENT_REFUSAL = 5 * SECOND;

  private static final int HALF_WINDOW = 512;

  /** Where the commands go. Called under the lock, so it must complete no future. */
  interface Outlet {
    void send(Proposal<?> command);

    /** The exception is made later, and not on the loop. */
    void refuse(Proposal<?> command, Supplier<RefusedException> why);

    long leader();
  }

  private final NanoClock clock;
  private final NodeOptions options;
  private final Runnable wakeLoop;
  private final LogWindow window = new LogWindow();
  private final Lines lines;
  private final Overload overload;
  private final Cost.Cap ownCap = new Cost.Cap();
  private final Cost.Cap otherCap = new Cost.Cap();

  private volatile boolean hasWaiting;

  /** The work of this member's commands since they began to wait. */
  private long provenWork;

  /** When the machine last made progress, and for how much longer it may before it is stalled. */
  private long workedAt;

  private long usualGap = SECOND;

  /** When it last answered a command of this member. */
  private long ownWorkedAt;

  private long updatedAt;

  /** The part of the longest wait that has piled up during a stall, and so is no overload. */
  private long stalledWait;

  /** The most work that it can stand for, and how many of the waiting commands. */
  private long stallAllowance;

  private long stalledLength;

  /** {@code wakeLoop} makes the loop call {@link #release}. */
  public CommandAdmission(NanoClock clock, NodeOptions options, Runnable wakeLoop) {
    this.clock = clock;
    this.options = options;
    this.wakeLoop = wakeLoop;
    this.lines = new Lines(clock, window);
    this.overload = new Overload(options.requestTimeout());
  }

  boolean hasWaiting() {
    return hasWaiting;
  }

  // ---------------------------------------------------------------- arrivals

  /** Why a further command of this origin is refused; null if it may be submitted. */
  public @Nullable RefusedException refusal(Origin origin, LongSupplier leader) {
    if (!hasWaiting) {
      return null;
    }
    Supplier<RefusedException> refusal;
    synchronized (this) {
      Line.Kind kind = lines.kindOf(origin);
      Line line = kind.line();
      long now = clock.nanoTime();
      // Some of it may never reach the loop, and must not count for ever.
      if (now - line.arrivedAt > options.tick().toNanos()) {
        line.arriving = 0;
        line.arrivedAt = now;
      }
      refusal = judge(origin, kind, leader);
      line.arriving += refusal == null ? kind.cost() : 0;
    }
    return refusal == null ? null : refusal.get();
  }

  /** Whether this origin's line must leave the last places of the gate to shorter ones. */
  public boolean isCrowding(Origin origin, RequestGate gate) {
    if (!hasWaiting) {
      return false;
    }
    synchronized (this) {
      Line line = lines.kindOf(origin).line();
      return Overload.isCrowding(line.size(), gate.freeCount())
          || Overload.isCrowding(line.bytes(), gate.freeBytes());
    }
  }

  private @Nullable Supplier<RefusedException> judge(
      Origin origin, Line.Kind kind, LongSupplier leader) {
    Line line = kind.line();
    if (lines.isEmpty() || line.isPatient || !origin.isCommand() || !isProven()) {
      return null;
    }
    long now = clock.nanoTime();
    long wait = lines.waitOf(line, line.arriving + kind.cost());
    if (origin.hasFullWindow()) {
      onFullWindow(line, wait, now);
    }
    if (wait <= Math.min(maxWait(line, 0, now), timeInLine(origin.source()))) {
      return null;
    }
    line.refusedUntil = now + RECENT_REFUSAL;
    overload.onRefused(wait - stalledWait, now);
    return backlog(wait, leader.getAsLong(), now);
  }

  /** Costs from before the queue began may be those of other commands. */
  private boolean isProven() {
    return provenWork >= Cost.PROOF_NANOS;
  }

  /** For a command behind so many others of its line. */
  private long maxWait(Line line, int ownPlaces, long now) {
    if (!overload.isShortened()) {
      return overload.maxWait(now) + stalledWait;
    }
    // Many loud lines fill the shortened wait with one command each. A newcomer's cost is not
    // known yet, and would never be if it were refused like them.
    boolean isQuiet = line.size() <= ownPlaces && now - line.refusedUntil >= 0;
    return overload.maxWait(now) * (isQuiet ? QUIET_FACTOR : 1);
  }

  /** The rest of the caller's time is for the log, and for the way back. */
  private static long timeInLine(Source source) {
    long timeout = source.timeoutNanos();
    return timeout == Source.NO_TIMEOUT ? timeout : timeout - Math.min(SECOND, timeout / 8);
  }

  /**
   * A fast client always has a full window, so that counts only in a line that is long in time.
   * Under sustained overload, refused commands use up a window's numbers too, however few callers
   * there are. So the line must then hold much of the window itself.
   */
  private void onFullWindow(Line line, long wait, long now) {
    if (wait - stalledWait > SECOND && (!overload.isSustained(now) || line.size() >= HALF_WINDOW)) {
      overload.onHiddenGrowth(now);
    }
  }

  private Supplier<RefusedException> backlog(long wait, long leader, long now) {
    boolean isSustained = overload.isSustained(now);
    return () -> Refusals.applyBacklog(options, "commands", wait, leader, isSustained);
  }

  /** Sends the command, refuses it, or lets it wait. */
  synchronized void add(Proposal<?> command, Outlet outlet) {
    command.kind = lines.kindOf(command.origin);
    command.admission = this;
    command.kind.line().arriving = 0;
    boolean isFirst = lines.isEmpty();
    if (command.origin.isCommand()
        ? isFirst && window.hasRoom()
        : command.kind.line().size() == 0) {
      send(command, outlet);
      return;
    }
    // Again, because the first check is skipped while no command waits.
    Supplier<RefusedException> refusal = judge(command.origin, command.kind, outlet::leader);
    if (refusal != null) {
      outlet.refuse(command, refusal);
      return;
    }
    long now = clock.nanoTime();
    if (isFirst) {
      overload.update(0, 0, now);
      if (!overload.isOverloaded()) {
        provenWork = 0;
        window.fadeEarlierWork();
      }
      workedAt = ownWorkedAt = updatedAt = now;
      stalledWait = stallAllowance = stalledLength = 0;
    }
    command.linedAt = now;
    lines.add(command);
    hasWaiting = true;
  }

  // ---------------------------------------------------------------- departures

  private void send(Proposal<?> command, Outlet outlet) {
    window.enter(command);
    if (!window.isTiming()) {
      window.time(command, clock.nanoTime());
    }
    outlet.send(command);
  }

  /** Sends the waiting commands for which the window has room. */
  synchronized void release(Outlet outlet) {
    if (!window.needsRefill()) {
      return;
    }
    long now = clock.nanoTime();
    while (!lines.isEmpty() && window.hasRoom()) {
      Proposal<?> command = lines.removeNext();
      if (!maybeWithdraw(command, outlet, now)) {
        command.lineNanos = now - command.linedAt;
        send(command, outlet);
      }
    }
    hasWaiting = !lines.isEmpty();
  }

  /** Ends a command whose result would come too late. In the log it would only delay the others. */
  private boolean maybeWithdraw(Proposal<?> command, Outlet outlet, long now) {
    Source source = command.origin.source();
    long waited = now - command.linedAt;
    if (!command.origin.isCommand() || !(source.isAbandoned() || waited > timeInLine(source))) {
      return false;
    }
    long leader = outlet.leader();
    outlet.refuse(command, () -> Refusals.tooLate(waited, leader));
    return true;
  }

  /** Removes each waiting command that {@code takes} has ended. */
  synchronized void sweep(Predicate<Proposal<?>> takes) {
    lines.sweep(takes);
    hasWaiting = !lines.isEmpty();
  }

  /** Called at each tick while commands wait. */
  synchronized void update(Outlet outlet) {
    long now = clock.nanoTime();
    long length = 0;
    Line longest = null;
    for (Line line : lines.busy()) {
      line.first().origin.source().onStillWaiting();
      if (!line.isPatient) {
        length += line.size();
        longest = longest == null || line.work() > longest.work() ? line : longest;
      }
    }
    long wait = longest == null ? 0 : lines.waitOf(longest, 0);
    updateStalledWait(length, wait, now);
    if (longest != null && longest.hasFullWindow() && isProven()) {
      onFullWindow(longest, wait, now);
    }
    if (overload.update(length, isProven() ? wait - stalledWait : 0, now)) {
      lines.busy().forEach(line -> cutBack(line, outlet, now));
    }
    sweep(command -> maybeWithdraw(command, outlet, now));
  }

  /** Callers that the machine could keep up with add at most a second of work per second. */
  private void updateStalledWait(long length, long wait, long now) {
    long elapsed = now - updatedAt;
    updatedAt = now;
    // After a stall, the other members' backlogs in the log can hold this member's up for longer.
    if (now - (stalledLength > 0 ? ownWorkedAt : workedAt) > usualGap) {
      stallAllowance += elapsed;
      stalledLength = length;
    } else {
      stalledLength = Math.min(stalledLength, length);
      stallAllowance = stalledLength == 0 ? 0 : Math.max(0, stallAllowance - elapsed / 10);
    }
    // From the number of commands, because the estimate of their wait can still rise: their cost
    // and the other members' share are measured only after the stall.
    long allowedWait = (long) (stallAllowance * window.stretch());
    stalledWait = Math.min(allowedWait, wait / Math.max(1, length) * stalledLength);
  }

  private void cutBack(Line line, Outlet outlet, long now) {
    ArrayDeque<Proposal<?>> kept = new ArrayDeque<>();
    while (!line.isPatient && line.size() > 0) {
      long wait = lines.waitOf(line, 0);
      if (wait <= maxWait(line, 1, now)) {
        break;
      }
      Proposal<?> newest = line.removeLast();
      if (newest.origin.isCommand()) {
        line.refusedUntil = now + RECENT_REFUSAL;
        outlet.refuse(newest, backlog(wait, outlet.leader(), now));
      } else {
        kept.push(newest);
      }
    }
    kept.forEach(line::add);
  }

  // ---------------------------------------------------------------- the log and the machine

  synchronized void setVoters(int count) {
    window.setVoters(count);
  }

  synchronized void onCommitted(@Nullable Proposal<?>[] commands) {
    for (Proposal<?> command : commands) {
      if (window.isTimed(command)) {
        window.onTimedCommitted(clock.nanoTime());
        return;
      }
    }
  }

  /** The command has run or ended. For any thread. */
  synchronized void leave(Proposal<?> command) {
    window.leave(command);
    if (hasWaiting && window.needsRefill()) {
      wakeLoop.run();
    }
  }

  /**
   * The machine has applied a batch.
   *
   * @param awaited this member's commands among its first {@code length} entries
   * @param nanos the time of all of its commands
   */
  public synchronized void onBatch(
      @Nullable Proposal<?> @Nullable [] awaited, int length, long nanos, long now) {
    long own = 0;
    long other = nanos;
    for (int i = 0; awaited != null && i < length; i++) {
      Proposal<?> command = awaited[i];
      if (command != null && command.kind != null) {
        leave(command);
        command.kind.onAnswered();
        ownWorkedAt = now;
        other -= command.runNanos;
        // Answered retries cost nothing, and would let a flood of them fill the log.
        if (command.hasRun) {
          long counted = ownCap.counted(command.runNanos, now);
          command.kind.onRan(counted);
          own += counted;
        }
      }
    }
    other = otherCap.counted(other, now);
    window.onBatch(own, other);
    provenWork = Math.min(Cost.PROOF_NANOS, provenWork + own);
    workedAt = now;
    usualGap = SECOND + 2 * (own + other);
  }
}
