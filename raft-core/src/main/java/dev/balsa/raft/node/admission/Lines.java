// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import dev.balsa.raft.load.Cost;
import dev.balsa.raft.load.Origin;
import dev.balsa.raft.node.NanoClock;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.WeakHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The lines of one replica, which share its apply time equally (weighted fair queueing). The next
 * command is the one that would end first if all busy lines were served at once. So a cheap command
 * overtakes another caller's costly ones.
 *
 * <p><b>Threads.</b> Guarded by its {@link CommandAdmission}. Times are in nanoseconds.
 */
@NullMarked
final class Lines {
  /** An import that yields gets this fraction of another line's time, so it still advances. */
  private static final int YIELDING_FACTOR = 4;

  /** They are scanned for each command. Further ones get their turn at a later tick. */
  private static final int MAX_FAVORED = 64;

  private static final Comparator<Line> OLDEST_FIRST =
      (one, other) -> Long.signum(one.first().linedAt - other.first().linedAt);

  private final NanoClock clock;
  private final Map<Object, Line> ordinary = new WeakHashMap<>(2);
  private final Map<Object, Line> patient = new WeakHashMap<>(2);
  private final Map<Class<?>, Cost> costs = new HashMap<>(2);

  /** Those that hold commands. */
  private final PriorityQueue<Line> busy =
      new PriorityQueue<>(
          1,
          Comparator.<Line>comparingLong(line -> line.finish)
              .thenComparingLong(line -> line.order));

  /** The apply time that a line would have had if it had always been busy. */
  private long virtualTime;

  private long lastOrder;

  /**
   * These go first, in the order of arrival. Those with several commands get only half of the time,
   * and must wait while {@code owed} is negative.
   */
  private List<Line> favored = List.of();

  private long owed;
  private int patientFactor = 1;

  Lines(NanoClock clock) {
    this.clock = clock;
  }

  Line.Kind kindOf(Origin origin) {
    boolean isPatient = origin.source().isPatient();
    Map<Object, Line> all = isPatient ? patient : ordinary;
    Line line = all.get(origin.source().caller());
    if (line == null) {
      line = new Line(isPatient, clock.nanoTime());
      all.put(origin.source().caller(), line);
    }
    return line.kindOf(origin.type(), costs);
  }

  boolean isEmpty() {
    return busy.isEmpty();
  }

  /** In no order. A caller may shorten them, and must then {@link #removeEmpty}. */
  Collection<Line> busy() {
    return busy;
  }

  void add(CommandTicket command, long now) {
    Line line = command.kind.line();
    line.join(command, now);
    if (line.size() == 1) {
      line.served = Math.max(line.served, virtualTime); // an idle caller saves up no credit
      schedule(line);
    } else if (line.size() == 2 && !line.first().kind.isMeasured()) {
      busy.remove(line);
      schedule(line);
    }
  }

  /**
   * Called at each tick. {@code isSteadyBehind}: an ordinary caller that cannot slow down waits.
   */
  void prefer(List<Line> late, boolean isSteadyBehind) {
    favored = late.stream().sorted(OLDEST_FIRST).limit(MAX_FAVORED).toList();
    patientFactor = isSteadyBehind ? YIELDING_FACTOR : 1;
  }

  CommandTicket removeNext(long now) {
    Line oldest =
        OverdueCommands.oldestOf(
            favored, line -> line.size() == 1 || (line.size() > 1 && owed >= 0), now);
    if (oldest != null) {
      long cost = Math.max(1, oldest.first().kind.cost());
      if (oldest.size() == 1) {
        busy.remove(oldest);
      }
      owed = oldest.size() == 1 ? Math.min(0, owed + cost) : owed - cost;
      return oldest.removeFirst();
    }
    Line line = busy.remove();
    line.served += costOfFirst(line) * (line.isPatient ? patientFactor : 1);
    CommandTicket command = line.removeFirst();
    owed = Math.min(0, owed + Math.max(1, command.kind.cost()));
    virtualTime += command.kind.cost() / (busy.size() + 1);
    if (line.size() > 0) {
      schedule(line);
    }
    return command;
  }

  /**
   * Other callers' costs could put a new caller back by many rounds, so only its own count. Until
   * it has any, a lone command goes first, and one of several counts as costly.
   */
  private static long costOfFirst(Line line) {
    Line.Kind kind = line.first().kind;
    return !kind.isMeasured() && line.size() > 1 ? LogWindow.WORK / 4 : Math.max(1, kind.ownCost());
  }

  private void schedule(Line line) {
    line.finish = line.served + costOfFirst(line);
    line.order = ++lastOrder;
    busy.add(line);
  }

  /** Removes each command that {@code takes} has ended. */
  void sweep(Predicate<CommandTicket> takes) {
    busy.forEach(line -> line.sweep(takes));
    removeEmpty();
  }

  void removeEmpty() {
    busy.removeIf(line -> line.size() == 0);
  }

  /** The work that is done until a line has had so much more, while the others get equal time. */
  long workUntil(Line line, long moreWork) {
    long own = line.work() + moreWork;
    long total = own;
    for (Line other : busy) {
      total += other == line ? 0 : Math.min(other.work(), own);
    }
    return total;
  }
}
