// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import dev.balsa.raft.load.Cost;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The commands of one caller that wait in front of one group's log, and what its commands cost.
 *
 * <p><b>Threads.</b> Guarded by its {@link CommandAdmission}. Times are in nanoseconds.
 */
@NullMarked
final class Line {
  /**
   * How many commands of a kind may be in the log at its mean cost, and how many more per answer.
   */
  private static final int TRUSTED = 2;

  private static final int TRUSTED_PER_ANSWER = 8;

  /** Further ones count so many times their mean, or as a guess before the first answer. */
  private static final int UNTRUSTED_FACTOR = 64;

  /** A caller's first few commands may be its only cheap ones, so only so many follow them. */
  private static final int FEW_ANSWERS = 8;

  private static final int MAX_AFTER_FEW = 300;

  /** The answered retries after which the guess for a type that has never run is halved. */
  private static final int RETRIES_PER_GUESS = 16;

  /** A worker sends its next command within this time of an answer. */
  private static final long PAUSE = TimeUnit.MILLISECONDS.toNanos(100);

  /** A longer line would trickle into the log, in batches that are too small. */
  private static final int MAX_LIGHT = 8;

  /** So many such commands in a row are no coincidence. */
  private static final int MAX_FOLLOW_UPS = 3;

  final boolean isPatient;
  final Growth growth;
  private final ArrayDeque<CommandTicket> commands = new ArrayDeque<>(0);
  private final Map<Class<?>, Kind> kinds = new HashMap<>(2);
  private long work;
  private long bytes;
  private int fullWindows;
  private int allInLog;
  private long answeredAt;
  private int followUps;

  /** The types that have had their first answer since the caller was last idle. */
  private int learnedTypes;

  /** The virtual time up to which it has had its share; see {@link Lines}. */
  long served;

  /** The virtual time at which its first command would end, and what breaks a tie. */
  long finish;

  long order;

  /** The same in the lane of {@link OverdueCommands}. */
  long overdueTurn;

  /** Until then it counts as a line that is being refused. */
  long refusedUntil;

  /** The work that was admitted at {@code arrivedAt}, and that the loop has not added yet. */
  long arriving;

  long arrivedAt;

  /** This line's commands of one type. */
  final class Kind {
    private final Cost own = new Cost(32);
    private final Cost latest = new Cost();
    private final Cost ofAllLines;
    private int waiting;
    private long answers;
    private int inLog;

    private Kind(Cost ofAllLines) {
      this.ofAllLines = ofAllLines;
    }

    Line line() {
      return Line.this;
    }

    /** The expected time of one command; 0 if the type has never run. */
    long cost() {
      return own.isKnown() ? own.mean() : ofAllLines.mean();
    }

    /** Whether one of this line's own commands has run. */
    boolean isMeasured() {
      return own.isKnown();
    }

    /** Whether commands are in the log, and none of the type has returned yet. */
    boolean awaitsFirstAnswer() {
      return inLog > 0 && answers == 0 && !ofAllLines.isKnown();
    }

    /** 0 until one of this line's commands has run, and low until several have. */
    long ownCost() {
      return Math.min(own.mean(), own.meanNear(ofAllLines.mean()));
    }

    /** What the next command counts as in the log, where it cannot be taken back. */
    long charge(long firstGuess) {
      long cost = latest.isKnown() ? latest.mean() : ofAllLines.mean();
      // A new caller's burst may cost far more than the other callers' commands of its type.
      if (ofAllLines.isKnown() && inLog < TRUSTED + TRUSTED_PER_ANSWER * answers) {
        return cost;
      }
      // Otherwise a burst of many new types would take a round trip for every four of them.
      long guess = firstGuess / (1 + TRUSTED_PER_ANSWER * learnedTypes);
      if (!ofAllLines.isKnown()) {
        // After a failover, a client may have a whole window of retries that cost nothing.
        return guess / (1 + answers / RETRIES_PER_GUESS);
      }
      if (answers < FEW_ANSWERS && inLog >= MAX_AFTER_FEW) {
        return Math.max(cost, firstGuess);
      }
      long likely = Math.max(cost, own.meanNear(ofAllLines.mean()));
      return Math.max(cost, answers == 0 ? guess : Math.min(guess, UNTRUSTED_FACTOR * likely));
    }

    void countInLog(int change) {
      inLog += change;
      allInLog += change;
    }

    void onAnswered(long now) {
      answeredAt = now;
      learnedTypes += answers++ == 0 ? 1 : 0;
      learnedTypes = open() == 0 ? 0 : learnedTypes;
    }

    /** The next samples replace the earlier ones. */
    void forgetCost() {
      own.clear();
      latest.clear();
      ofAllLines.clear();
    }

    void onRan(long nanos) {
      own.add(nanos);
      latest.add(nanos);
      ofAllLines.add(nanos);
    }
  }

  Line(boolean isPatient, long now) {
    this.isPatient = isPatient;
    this.refusedUntil = now;
    this.answeredAt = now - PAUSE;
    this.growth = new Growth(now);
  }

  Kind kindOf(Class<?> type, Map<Class<?>, Cost> ofAllLines) {
    Kind kind = kinds.get(type);
    if (kind == null) {
      kind = new Kind(ofAllLines.computeIfAbsent(type, any -> new Cost()));
      kinds.put(type, kind);
    }
    return kind;
  }

  int size() {
    return commands.size();
  }

  /** Its commands here and in the log. */
  int open() {
    return size() + allInLog;
  }

  long bytes() {
    return bytes;
  }

  /** The expected time of its commands. A type that has never run counts as nothing. */
  long work() {
    return work;
  }

  boolean hasFullWindow() {
    return fullWindows > 0;
  }

  CommandTicket first() {
    return commands.element();
  }

  /** Whether its caller sends little and at its own pace, and not whenever it has an answer. */
  boolean isLight() {
    return followUps < MAX_FOLLOW_UPS && size() <= MAX_LIGHT;
  }

  /** Whether its caller keeps it filled, unlike a burst. An import has time, and does not count. */
  boolean isPool(long now) {
    return !isPatient && now - commands.getLast().linedAt < age(now) / 2;
  }

  /** Called for each command that finds the window full. */
  void onArrival(long now) {
    followUps = now - answeredAt < PAUSE ? Math.min(MAX_FOLLOW_UPS, followUps + 1) : 0;
  }

  /** How long its first command has waited. */
  long age(long now) {
    return now - first().linedAt;
  }

  /** Its work, with what it would hold if none of its commands had been refused. */
  long demand(long now) {
    return now - refusedUntil >= 0 ? work : Math.max(work, (long) (growth.rate(now) * age(now)));
  }

  /** Its work now, or when its first command joined it, whichever is more. */
  long peakWork() {
    return Math.max(work, work / size() * first().place);
  }

  /** A new command joins it. */
  void join(CommandTicket command, long now) {
    add(command);
    command.linedAt = now;
    command.place = size();
    growth.onOffered(command.kind.cost(), now);
    growth.onArrival(open(), size() == 1, now);
  }

  void add(CommandTicket command) {
    commands.add(command);
    count(command, 1);
  }

  CommandTicket removeFirst() {
    return count(commands.removeFirst(), -1);
  }

  CommandTicket removeLast() {
    return count(commands.removeLast(), -1);
  }

  /** Removes each command that {@code takes} has ended, and catches up with changed costs. */
  void sweep(Predicate<CommandTicket> takes) {
    for (int left = commands.size(); left > 0; left--) {
      CommandTicket command = commands.removeFirst();
      if (takes.test(command)) {
        count(command, -1);
      } else {
        commands.addLast(command);
      }
    }
    updateWork();
  }

  private CommandTicket count(CommandTicket command, int change) {
    Objects.requireNonNull(command.kind).waiting += change;
    bytes += change * command.bytes;
    fullWindows += command.origin.hasFullWindow() ? change : 0;
    command.origin.source().onWaiting(change);
    updateWork();
    return command;
  }

  private void updateWork() {
    work = 0;
    for (Kind kind : kinds.values()) {
      work += kind.waiting * kind.cost();
    }
  }
}
