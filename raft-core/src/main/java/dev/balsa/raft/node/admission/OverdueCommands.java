// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import dev.balsa.raft.load.Overload;
import dev.balsa.raft.node.NodeOptions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the commands that arrival order would have served by now.
 *
 * <p>Equal shares starve a caller that needs more than its share, because workers that await their
 * results take all that they are given. A fixed window starves it if queries or rivals hold the
 * window's commands up. Both show in one symptom: a command has waited about as long as all the
 * waiting work would take. It is then <em>overdue</em>. A flood on this host is not overdue,
 * because it adds much more than a second of work per second.
 *
 * <p><b>Threads.</b> Guarded by its {@link CommandAdmission}. Times are in nanoseconds.
 */
@NullMarked
final class OverdueCommands {
  /** A caller that slows down by itself can give way to light callers for this much longer. */
  private static final long GRACE = TimeUnit.MILLISECONDS.toNanos(1500);

  /**
   * The most work of such callers that counts as waiting ahead of a steady one. It delays that by
   * up to 4.4 s, which must stay below the wait at which an overload can begin.
   */
  private static final long MAX_YIELDED = TimeUnit.SECONDS.toNanos(2);

  /** Arrival order serves every call within this time, unless it is overloaded. */
  private static final long MAX_LATE = TimeUnit.SECONDS.toNanos(10);

  /** From this wait on, a large caller gets three times its further wait as room in the log. */
  private static final long WIDEN_AFTER = TimeUnit.SECONDS.toNanos(2);

  /** From this wait on, equal shares have failed, and a line gets its place in arrival order. */
  private static final long STARVED = TimeUnit.SECONDS.toNanos(3);

  /**
   * Callers that ask for less than this multiple of what they get are no flood. In the search of
   * mixes, starved front ends ask for up to 1.35 times, and the mildest floods for twice as much.
   */
  private static final double MILD = 1.4;

  /** Choosing a line scans all of them, so one choice takes this much work, and a tick has few. */
  private static final long QUANTUM = TimeUnit.MILLISECONDS.toNanos(2);

  private static final int MAX_CHOICES = 200;

  private final LogWindow window;
  private final ApplyTime time;
  private final Overload overload;
  private final AtomicLong hostBacklog;
  private final int threads;
  private final long maxCredit;

  /** This group's part of the host's backlog. */
  private long reported;

  /** The virtual time of the overdue lane, as in start-time fair queueing. */
  private long turn;

  /** The work that may still enter the lane, as of {@code takenAt}. */
  private long credit;

  private long takenAt;

  OverdueCommands(
      LogWindow window,
      ApplyTime time,
      Overload overload,
      AtomicLong hostBacklog,
      NodeOptions options,
      long now) {
    this.hostBacklog = hostBacklog;
    this.threads = options.applyThreads();
    this.maxCredit = 2 * options.tick().toNanos();
    this.takenAt = now;
    this.window = window;
    this.time = time;
    this.overload = overload;
  }

  /**
   * Takes the overdue commands of the callers that do not slow down. An import does not count as
   * waiting ahead of ordinary callers.
   */
  void takeSteady(Collection<Line> busy, List<Line> late, long now, Consumer<CommandTicket> to) {
    List<Line> lines = new ArrayList<>(busy);
    lines.removeIf(line -> !line.growth.isGrowing(now));
    for (Line line : busy) {
      // Half of the fair lane may be too little, also for a deadline that arrival order would meet.
      long patience = line.first().origin.source().timeoutNanos() / 2;
      boolean isUrgent =
          line.size() == 1
              ? line.age(now) > Math.min(MAX_LATE, patience)
              : line.age(now) > (line.isPool(now) ? Math.min(STARVED, patience) : patience)
                  && late.contains(line);
      if (isUrgent && !line.growth.isGrowing(now)) {
        lines.add(line);
      }
    }
    // Commands of unknown cost count as no work, so all would seem overdue while apply is blocked.
    lines.removeIf(OverdueCommands::hasNothingToTake);
    int callers = lines.size();
    reportBacklog(demandOf(lines, line -> !line.isPatient, now));
    long shards = otherShards();
    long others = demandOf(busy, line -> !line.growth.isGrowing(now) && !line.isPatient, now);
    long yielded = Math.min(MAX_YIELDED, others) + shards;
    // A backlog enters no faster than the machine works, or light callers would wait for it all.
    credit = Math.min(maxCredit, Math.min(credit, 0) + now - takenAt);
    takenAt = now;
    for (int choices = 0; choices < MAX_CHOICES && !lines.isEmpty() && credit > 0; choices++) {
      long all = yielded + demandOf(lines, line -> true, now);
      long ordinary = yielded + demandOf(lines, line -> !line.isPatient, now);
      Line oldest =
          oldestOf(
              lines,
              line ->
                  isDue(line, line.isPatient ? all : ordinary, now)
                      || (line.age(now) > shards && isSmall(line, lines, now)),
              now);
      if (oldest == null) {
        break;
      }
      long ahead = oldest.isPatient ? all : ordinary;
      if (!window.hasOverdueRoom(callers, widening(oldest, ahead, now))) {
        break;
      }
      Line next = goesFirst(oldest, lines, now) ? oldest : nextInTurn(lines, oldest, now);
      turn = Math.max(turn, next.overdueTurn);
      boolean isSmall = isSmall(next, lines, now);
      long taken = 0;
      do {
        taken += Math.max(1, next.first().kind.cost());
        to.accept(next.removeFirst());
      } while (taken < QUANTUM && !hasNothingToTake(next) && window.hasOverdueRoom(callers, 0));
      next.overdueTurn = turn + (isSmall ? taken / 2 : taken);
      credit -= taken;
      if (hasNothingToTake(next)) {
        lines.remove(next);
      }
    }
  }

  private static boolean hasNothingToTake(Line line) {
    return line.size() == 0 || line.first().kind.awaitsFirstAnswer();
  }

  /**
   * The work that waits in other shards, because a flood that is spread over many looks light on
   * each. Up to twice this shard's own is left out: that may be a pool, which must give way.
   */
  private long otherShards() {
    return Math.max(0, hostBacklog.get() / threads - 3 * reported);
  }

  void reportBacklog(long work) {
    hostBacklog.addAndGet(work - reported);
    reported = work;
  }

  /** Random arrivals can exceed the capacity for some seconds, so a quarter more is tolerated. */
  private boolean isDue(Line line, long work, long now) {
    return !overload.isShortened() && line.age(now) > work - work / 5 + line.growth.grace(now);
  }

  /**
   * Whether the caller falls behind although it needs less than its equal share of half the
   * machine. On a flooded member it would otherwise lose that share to other members' overdue
   * commands.
   */
  private static boolean isSmall(Line line, List<Line> lines, long now) {
    return line.growth.hasJustGrown(now) && line.age(now) > 2L * lines.size() * line.demand(now);
  }

  /**
   * What the lane gets beyond its limit while a caller that needs over two fifths of the machine
   * falls behind. The clients of a flood that is spread over members or shards usually need less
   * each.
   */
  private long widening(Line line, long work, long now) {
    long age = line.age(now);
    boolean isNeeded = !overload.isOverloaded() && work <= age && line.work() > age / 5 * 2;
    return isNeeded ? Math.max(0, 3 * (age - WIDEN_AFTER)) : 0;
  }

  /**
   * Whether the oldest line waits long although the lane's callers are no flood. Workers that
   * change members look like growing callers, and must then not get equal shares beside it. A small
   * caller gives way only until it has waited long too.
   */
  private boolean goesFirst(Line oldest, List<Line> lines, long now) {
    long age = oldest.age(now);
    return age > STARVED
        && !oldest.isPatient
        && !overload.isOverloaded()
        && demandOf(lines, line -> true, now) * time.stretch() < MILD * age
        && lines.stream().noneMatch(line -> line.age(now) > STARVED && isSmall(line, lines, now));
  }

  /**
   * The lane may be too narrow for all, as in a flood that is spread over the members. Callers that
   * are falling behind right now then share it equally, so that a small one keeps its fair share.
   */
  private static Line nextInTurn(List<Line> lines, Line oldest, long now) {
    Line next = oldest;
    for (Line line : lines) {
      // A line that is here without growing is about to miss its deadline, or has waited long.
      boolean isUrgent = line.growth.hasJustGrown(now) || !line.growth.isGrowing(now);
      if (isUrgent && line.overdueTurn < next.overdueTurn) {
        next = line;
      }
    }
    return next;
  }

  /** The pools, bursts and imports that are overdue. */
  List<Line> late(Collection<Line> busy, long now) {
    long work = demandOf(busy, line -> true, now) + otherShards();
    // Arrival order is no aim where it would make another caller miss its deadline.
    long shortest = Long.MAX_VALUE;
    for (Line line : busy) {
      shortest = Math.min(shortest, line.first().origin.source().timeoutNanos());
    }
    List<Line> late = new ArrayList<>();
    for (Line line : busy) {
      // The end of a burst is not late merely because the rest has run.
      long ahead = work - line.work() + line.peakWork();
      // An import yields to the others until it has waited twice as long.
      long allowed = (line.isPatient ? 2 * ahead : ahead) + GRACE;
      boolean isLate = line.age(now) > allowed && allowed < shortest;
      if (isLate && !line.growth.hasJustGrown(now) && !overload.isShortened()) {
        late.add(line);
      }
    }
    return late;
  }

  private static long demandOf(Collection<Line> lines, Predicate<Line> counts, long now) {
    long work = 0;
    for (Line line : lines) {
      work += counts.test(line) ? line.demand(now) : 0;
    }
    return work;
  }

  static @Nullable Line oldestOf(Collection<Line> lines, Predicate<Line> test, long now) {
    Line oldest = null;
    for (Line line : lines) {
      if (test.test(line) && (oldest == null || line.age(now) > oldest.age(now))) {
        oldest = line;
      }
    }
    return oldest;
  }
}
