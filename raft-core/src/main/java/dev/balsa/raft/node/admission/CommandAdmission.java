// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import dev.balsa.raft.load.Cost;
import dev.balsa.raft.load.HostLoad;
import dev.balsa.raft.load.Origin;
import dev.balsa.raft.load.Overload;
import dev.balsa.raft.load.Source;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.admission.CommandTicket.Holder;
import dev.balsa.raft.node.admission.LogWindow.Lane;
import dev.balsa.raft.node.sched.RequestGate;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides when each of a member's commands enters the log, or that it is refused. A command passes
 * at once while the {@link LogWindow} has room. Otherwise it waits in its caller's {@link Line},
 * unless the wait in that line would exceed what {@link Overload} allows. It leaves the line in its
 * turn among the {@link Lines}, or earlier as one of the {@link OverdueCommands}.
 *
 * <pre>
 * caller A  [][][][][][][][]--\
 * caller B                []---+--&gt; the log, with about 0.25 s of work --&gt; apply
 * caller C              [][]--/
 * </pre>
 *
 * <p><b>Threads.</b> {@link #refusal} and {@link #isCrowding} are for any thread, so that a flood
 * costs neither the loop nor the apply worker anything. {@link #onBatch} is for the apply worker,
 * and the rest for the loop. Times are in nanoseconds.
 */
@NullMarked
public final class CommandAdmission {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** A caller with a short line, and no recent refusal, may wait this many times as long. */
  private static final int QUIET_FACTOR = 3;

  private static final long RECENT_REFUSAL = 5 * SECOND;

  private static final int HALF_WINDOW = 512;

  /** If so many callers fall behind together, it is no single pool that is still starting. */
  private static final int MANY_CALLERS = 3;

  /** A result waits for the end of its batch, for at most about this long. */
  private static final long BATCH = SECOND / 10;

  /** Where the commands go. Called under the lock, so it must complete no future. */
  public interface Outlet {
    void send(CommandTicket command);

    /** The exception is made later, and not on the loop. */
    void refuse(CommandTicket command, Supplier<RefusedException> why);

    long leader();
  }

  private final NanoClock clock;
  private final NodeOptions options;
  private final Runnable wakeLoop;
  private final ApplyTime time;
  private final LogWindow window;
  private final Lines lines;
  private final OverdueCommands overdue;
  private final Overload overload;
  private final Cost.Cap ownCap = new Cost.Cap();

  /** Another member's migration must not look like lasting rivalry, and start an overload. */
  private final Cost.Cap otherCap = new Cost.Cap();

  private volatile boolean hasWaiting;

  /** The work of this member's commands since it last had none. */
  private long provenWork;

  /** Only tests set it, by reflection, to compare admission with plain arrival order. */
  @SuppressWarnings("FieldCanBeFinal")
  private boolean isOff = false;

  /**
   * Creates the admission of one group.
   *
   * @param host shared by the groups on the same apply threads
   * @param wakeLoop makes the loop call {@link #release}
   */
  public CommandAdmission(NanoClock clock, NodeOptions options, HostLoad host, Runnable wakeLoop) {
    this.clock = clock;
    this.options = options;
    this.wakeLoop = wakeLoop;
    this.time = new ApplyTime(clock, host.work, options.applyThreads());
    this.window = new LogWindow(time, options.requestTimeout().toNanos());
    this.lines = new Lines(clock);
    this.overload = new Overload(options.requestTimeout());
    this.overdue =
        new OverdueCommands(window, time, overload, host.backlog, options, clock.nanoTime());
  }

  public boolean hasWaiting() {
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
    long work = lines.workUntil(line, line.arriving + kind.cost());
    long wait = stretched(work);
    if (origin.hasFullWindow()) {
      onFullWindow(line, wait, now);
    }
    // Outside an overload, the rivals and the other lines may yet give way to an overdue command.
    boolean isTooLong = (overload.isShortened() ? wait : work) > maxWait(line, 0, now);
    long leastWait = overload.isShortened() ? wait : line.work() + line.arriving;
    if (!isTooLong && !isTooLate(origin.source(), kind, leastWait)) {
      return null;
    }
    line.growth.onOffered(kind.cost(), now);
    onRefused(line, wait, now);
    return backlog(wait, leader.getAsLong(), now);
  }

  private long stretched(long work) {
    return (long) (work * time.stretch());
  }

  private void onRefused(Line line, long wait, long now) {
    line.refusedUntil = now + RECENT_REFUSAL;
    line.growth.onGrown(now);
    overload.onRefused(wait, now);
  }

  /** Costs from before the queue began may be those of other commands. */
  private boolean isProven() {
    return provenWork >= Cost.PROOF_NANOS;
  }

  /** For a command behind so many others of its line. */
  private long maxWait(Line line, int ownPlaces, long now) {
    if (!overload.isShortened()) {
      return overload.maxWait(now);
    }
    // Many loud lines fill the shortened wait with one command each. A newcomer's cost is not
    // known yet, and would never be if it were refused like them.
    boolean isQuiet =
        (line.size() <= ownPlaces || line.work() <= SECOND / 2) && now - line.refusedUntil >= 0;
    return overload.maxWait(now) * (isQuiet ? QUIET_FACTOR : 1);
  }

  /** Whether the result would miss the caller's deadline after this wait in the line. */
  private boolean isTooLate(Source source, Line.Kind kind, long wait) {
    long timeout = source.timeoutNanos();
    if (timeout == Source.NO_TIMEOUT) {
      return false;
    }
    long inLog = isProven() ? window.expectedWait() : 0;
    // Capped, or a type that was once slow would never run, and never be measured, again.
    long cost = Math.min(kind.cost(), timeout / 2);
    long toResult = inLog == 0 ? 0 : inLog + cost + Math.min(inLog, BATCH) / 2;
    // The last eighth is for the way back.
    return wait + toResult > timeout - Math.min(SECOND, timeout / 8);
  }

  /**
   * A fast client always has a full window, so that counts only in a line that is long in time.
   * Under sustained overload, refused commands use up a window's numbers too, however few callers
   * there are. So the line must then hold much of the window itself.
   */
  private void onFullWindow(Line line, long wait, long now) {
    if (wait > SECOND && (!overload.isSustained(now) || line.size() >= HALF_WINDOW)) {
      line.growth.onGrown(now);
      overload.onHiddenGrowth(now);
    }
  }

  private Supplier<RefusedException> backlog(long wait, long leader, long now) {
    boolean isSustained = overload.isSustained(now);
    return () -> BacklogRefusals.applyBacklog(options, "commands", wait, leader, isSustained);
  }

  /** Sends the command, refuses it, or lets it wait. */
  public synchronized void add(CommandTicket command, Outlet outlet) {
    command.kind = lines.kindOf(command.origin);
    command.admission = this;
    command.kind.line().arriving = 0;
    boolean isFirst = lines.isEmpty();
    if (isFirst && time.isIdle() && !overload.isOverloaded()) {
      provenWork = 0;
    }
    boolean isLineEmpty = command.kind.line().size() == 0;
    if (isOff || (command.origin.isCommand() ? isFirst && hasRoom(command) : isLineEmpty)) {
      send(command, Lane.FAIR, false, outlet);
      return;
    }
    long now = clock.nanoTime();
    command.kind.line().onArrival(now);
    if (isLineEmpty && command.kind.line().isLight() && window.hasCheapRoom(command, now)) {
      send(command, Lane.CHEAP, !command.kind.line().growth.isGrowing(now), outlet);
      return;
    }
    // Again, because the first check is skipped while no command waits.
    Supplier<RefusedException> refusal = judge(command.origin, command.kind, outlet::leader);
    if (refusal != null) {
      outlet.refuse(command, refusal);
      return;
    }
    if (isFirst) {
      overload.update(0, 0, now);
      if (!isProven()) {
        time.fadeEarlierWork();
      }
    }
    lines.add(command, now);
    hasWaiting = true;
  }

  /** A deadline can be shorter than the window. Such a command is withdrawn from its line. */
  private boolean hasRoom(CommandTicket command) {
    return window.hasRoom() && !isTooLate(command.origin.source(), command.kind, 0);
  }

  // ---------------------------------------------------------------- departures

  private void send(CommandTicket command, Lane lane, boolean isAwaited, Outlet outlet) {
    window.enter(command, lane, isAwaited);
    if (!window.isTiming()) {
      window.time(command, clock.nanoTime());
    }
    outlet.send(command);
  }

  private void sendFromLine(CommandTicket command, Lane lane, Outlet outlet, long now) {
    if (!maybeWithdraw(command, outlet, now)) {
      command.lineNanos = now - command.linedAt;
      send(command, lane, !command.kind.line().growth.isGrowing(now), outlet);
    }
  }

  /** Sends the waiting commands for which the window has room. */
  public synchronized void release(Outlet outlet) {
    if (!window.needsRefill()) {
      return;
    }
    long now = clock.nanoTime();
    while (!lines.isEmpty() && window.hasRoom()) {
      sendFromLine(lines.removeNext(now), Lane.FAIR, outlet, now);
    }
    onLinesShortened();
  }

  /** No tick updates empty lines, so what the last one has decided must not outlast them. */
  private void onLinesShortened() {
    if (hasWaiting && lines.isEmpty()) {
      hasWaiting = false;
      lines.prefer(List.of(), false);
      window.update(false, clock.nanoTime());
      overdue.reportBacklog(0);
    }
  }

  /** Ends a command whose result would come too late. In the log it would only delay the others. */
  private boolean maybeWithdraw(CommandTicket command, Outlet outlet, long now) {
    Source source = command.origin.source();
    long waited = now - command.linedAt;
    if (!command.origin.isCommand()
        || !(source.isAbandoned() || isTooLate(source, command.kind, waited))) {
      return false;
    }
    if (!source.isAbandoned() && !source.isPatient()) {
      onRefused(command.kind.line(), waited, now);
    }
    long leader = outlet.leader();
    outlet.refuse(command, () -> BacklogRefusals.tooLate(waited, leader));
    return true;
  }

  /** Removes each waiting command that {@code takes} has ended. */
  public synchronized void sweep(Predicate<CommandTicket> takes) {
    lines.sweep(takes);
    onLinesShortened();
  }

  /** Called at each tick while commands wait. */
  public synchronized void update(Outlet outlet) {
    long now = clock.nanoTime();
    // Without a leader, commands stay in their lines, from where they can still be withdrawn.
    boolean hasLeader = outlet.leader() != 0;
    if (hasLeader) {
      lines.busy().forEach(line -> sendCheap(line, outlet, now));
    }
    sweep(command -> maybeWithdraw(command, outlet, now));
    List<Line> late = overdue.late(lines.busy(), now);
    boolean isSteadyBehind =
        lines.busy().stream()
            .anyMatch(
                line -> !line.isPatient && line.growth.isGrowing(now) && line.age(now) > SECOND);
    lines.prefer(late, isSteadyBehind);
    window.update(!late.isEmpty() && !isSteadyBehind, now);
    if (hasLeader) {
      overdue.takeSteady(
          lines.busy(), late, now, command -> sendFromLine(command, Lane.OVERDUE, outlet, now));
    }
    lines.removeEmpty();
    if (updateOverload(now)) {
      lines.busy().forEach(line -> cutBack(line, outlet, now));
      lines.removeEmpty();
    }
    onLinesShortened();
  }

  /** A light caller may have found the lane full. */
  private void sendCheap(Line line, Outlet outlet, long now) {
    while (line.size() > 0 && line.isLight() && window.hasCheapRoom(line.first(), now)) {
      sendFromLine(line.removeFirst(), Lane.CHEAP, outlet, now);
    }
  }

  /** Returns whether the lines must be cut back. */
  private boolean updateOverload(long now) {
    long length = 0;
    long work = 0;
    long age = 0;
    int callers = 0;
    Line longest = null;
    for (Line line : lines.busy()) {
      line.first().origin.source().onStillWaiting();
      if (line.hasFullWindow() && !line.isPatient && isProven()) {
        onFullWindow(line, stretched(lines.workUntil(line, 0)), now);
      }
      // A burst or a new pool lengthens the queue only once, and must not start an overload.
      if (!line.isPatient && (overload.isOverloaded() || line.growth.isGrowing(now))) {
        // In a probe, overdue commands would otherwise hide the growth.
        length += overload.isOverloaded() ? line.open() : line.size();
        work += line.demand(now);
        age = Math.max(age, line.age(now));
        callers++;
        longest = longest == null || line.work() > longest.work() ? line : longest;
      }
    }
    long wait = longest == null || !isProven() ? 0 : lines.workUntil(longest, 0);
    // Workers that change members pile up at one of them for a while, but send it only their part.
    wait = overload.isOverloaded() || work > age / 2 ? stretched(wait) : wait;
    // A full session keeps its line at one length, which a low estimate of its cost could hide.
    wait =
        wait > 0 && longest != null && longest.hasFullWindow()
            ? Math.max(wait, longest.age(now))
            : wait;
    // A caller that asks for little more than it gets may be starved for a moment, and no flood.
    boolean isSteep = stretched(work) > age + age / 2;
    return overload.update(length, wait, isSteep, callers >= MANY_CALLERS, now);
  }

  private void cutBack(Line line, Outlet outlet, long now) {
    ArrayDeque<CommandTicket> kept = new ArrayDeque<>();
    while (!line.isPatient && line.size() > 0) {
      long wait = stretched(lines.workUntil(line, 0));
      if (wait <= maxWait(line, 1, now)) {
        break;
      }
      CommandTicket newest = line.removeLast();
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

  public synchronized void setVoters(int count) {
    window.setVoters(count);
  }

  public synchronized void onLeaderChanged() {
    window.onLeaderChanged();
  }

  public synchronized void onCommitted(@Nullable Holder[] commands) {
    for (Holder command : commands) {
      if (command != null && window.isTimed(command.ticket())) {
        window.onTimedCommitted(clock.nanoTime());
        return;
      }
    }
  }

  /** The command has run or ended. For any thread. */
  synchronized void leave(CommandTicket command) {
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
   * @param slowest the time of the slowest one
   * @param isAveraged whether only the mean of several commands is known, which then replaces
   *     higher means of earlier, smaller batches
   */
  public synchronized void onBatch(
      @Nullable Holder @Nullable [] awaited,
      int length,
      long nanos,
      long slowest,
      boolean isAveraged,
      long now) {
    long own = 0;
    long other = nanos;
    Line.Kind last = null;
    for (int i = 0; awaited != null && i < length; i++) {
      Holder holder = awaited[i];
      CommandTicket command = holder == null ? null : holder.ticket();
      if (command != null && command.kind != null) {
        if (isAveraged && command.kind != last && command.runNanos < command.kind.cost()) {
          command.kind.forgetCost();
          last = command.kind;
        }
        window.leave(command);
        command.kind.onAnswered(now);
        other -= command.runNanos;
        // Answered retries cost nothing, and would let a flood of them fill the log.
        if (command.hasRun) {
          long counted = ownCap.counted(command.runNanos, now);
          command.kind.onRan(counted);
          own += counted;
        }
      }
    }
    time.onBatch(own, otherCap.counted(other, now), slowest, now);
    provenWork = Math.min(Cost.PROOF_NANOS, provenWork + own);
    if (hasWaiting && window.needsRefill()) {
      wakeLoop.run();
    }
  }
}
