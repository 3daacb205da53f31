// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.support;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Linearizability;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * Compares a history with the log from which the service was run. The log is one order of all
 * commands, so nothing has to be searched: the history is linearizable in that order if real time
 * agrees with it and each result is that of running the log. Takes time linear in both.
 *
 * <p>It says less than {@link Linearizability} in one way and more in another. A history may be
 * linearizable in some other order; and one that is may have been answered by luck, from a log that
 * says otherwise.
 */
public final class LogReplay {
  private LogReplay() {}

  /** In which way a history and a log differ. */
  public enum Kind {
    /** It was called after another had ended, and stands before it in the log. */
    REAL_TIME,
    /** It is told to stand where something else stands, or nothing. */
    ENTRY,
    /** Running the log up to there has another result. */
    RESULT,
    /** It stands in the log more often than it was called and did not fail. */
    TOO_OFTEN
  }

  /**
   * Where a history and a log differ.
   *
   * @param kind in which way
   * @param operation the operation for which they do
   * @param detail the facts, for people
   * @param <I> what is asked for
   * @param <O> what comes of it
   */
  public record Mismatch<I, O>(Kind kind, Operation<I, O> operation, String detail) {
    @Override
    public String toString() {
      return kind + ": " + operation + ": " + detail;
    }
  }

  /**
   * Where in a log an operation took effect.
   *
   * @param index how many commands had been run by then, the operation's own among them
   * @param isCommand whether the operation is one; otherwise it is a read of the state
   */
  public record Place(long index, boolean isCommand) {
    /** Of the {@code index}-th command, from 1. */
    public static Place ofCommand(long index) {
      return new Place(index, true);
    }

    /** Of a read that saw the first {@code index} commands and no other. */
    public static Place ofRead(long index) {
      return new Place(index, false);
    }
  }

  /**
   * Looks for the first mismatch.
   *
   * @param model what commands and reads result in
   * @param history what clients were told
   * @param log the commands in the order in which they were run
   * @param places where an operation with the outcome {@link Outcome#OK} took effect. Not asked for
   *     others
   */
  public static <S, I, O> Optional<Mismatch<I, O>> check(
      Model<S, I, O> model,
      History<I, O> history,
      List<I> log,
      Function<Operation<I, O>, Place> places) {
    return new Replay<>(model, history, log, places).run();
  }

  /** One comparison. */
  private static final class Replay<S, I, O> {
    private final Model<S, I, O> model;
    private final History<I, O> history;
    private final List<I> log;
    private final Function<Operation<I, O>, Place> places;
    private Mismatch<I, O> first;

    Replay(
        Model<S, I, O> model,
        History<I, O> history,
        List<I> log,
        Function<Operation<I, O>, Place> places) {
      this.model = model;
      this.history = history;
      this.log = log;
      this.places = places;
    }

    Optional<Mismatch<I, O>> run() {
      List<List<Operation<I, O>>> byIndex = byIndex();
      if (first == null) {
        compareResults(byIndex);
      }
      if (first == null) {
        compareTimes();
      }
      if (first == null) {
        countCommands();
      }
      return Optional.ofNullable(first);
    }

    private void mismatch(Kind kind, Operation<I, O> operation, String detail) {
      if (first == null) {
        first = new Mismatch<>(kind, operation, detail);
      }
    }

    private List<List<Operation<I, O>>> byIndex() {
      List<List<Operation<I, O>>> byIndex = new ArrayList<>();
      for (int i = 0; i <= log.size(); i++) {
        byIndex.add(new ArrayList<>(1));
      }
      for (Operation<I, O> operation : history) {
        if (operation.outcome() == Outcome.OK) {
          Place place = places.apply(operation);
          if (place.index < (place.isCommand ? 1 : 0) || place.index > log.size()) {
            mismatch(Kind.ENTRY, operation, "there is no command at " + place.index);
          } else {
            byIndex.get((int) place.index).add(operation);
          }
        }
      }
      return byIndex;
    }

    private void compareResults(List<List<Operation<I, O>>> byIndex) {
      Map<Object, S> states = new HashMap<>();
      for (int at = 0; at <= log.size(); at++) {
        if (at > 0) {
          run(log.get(at - 1), at, states, byIndex.get(at));
        }
        for (Operation<I, O> operation : byIndex.get(at)) {
          if (!isCommand(operation)) {
            I input = operation.input();
            compare(operation, at, model.step(state(states, input), input).output());
          }
        }
      }
    }

    private void run(I command, int at, Map<Object, S> states, List<Operation<I, O>> here) {
      Model.Step<S, O> step = model.step(state(states, command), command);
      states.put(model.key(command), step.state());
      Operation<I, O> owner = null;
      for (Operation<I, O> operation : here) {
        if (!isCommand(operation)) {
          continue;
        }
        if (owner != null || !Objects.equals(operation.input(), command)) {
          Object other = owner == null ? command : owner;
          mismatch(Kind.ENTRY, operation, "told to stand at " + at + ", where there is " + other);
          continue;
        }
        owner = operation;
        compare(operation, at, step.output());
      }
    }

    private S state(Map<Object, S> states, I input) {
      Object key = model.key(input);
      return states.containsKey(key) ? states.get(key) : model.initial();
    }

    private long index(Operation<I, O> operation) {
      return places.apply(operation).index;
    }

    private boolean isCommand(Operation<I, O> operation) {
      return places.apply(operation).isCommand;
    }

    private void compare(Operation<I, O> operation, int at, O expected) {
      if (!model.accepts(operation.input(), expected, operation.output())) {
        mismatch(Kind.RESULT, operation, "the log up to " + at + " results in " + expected);
      }
    }

    /** It is enough to know the furthest place that anybody was told of before a call. */
    private void compareTimes() {
      List<Operation<I, O>> ended = new ArrayList<>();
      for (Operation<I, O> operation : history) {
        if (operation.outcome() == Outcome.OK) {
          ended.add(operation);
        }
      }
      ended.sort((one, other) -> Long.compare(one.deadline(), other.deadline()));
      Operation<I, O> furthest = null;
      int next = 0;
      for (Operation<I, O> operation : history) {
        while (next < ended.size() && ended.get(next).precedes(operation)) {
          Operation<I, O> before = ended.get(next++);
          if (furthest == null || index(before) > index(furthest)) {
            furthest = before;
          }
        }
        if (operation.outcome() == Outcome.OK && furthest != null) {
          compareTimes(furthest, operation);
        }
      }
    }

    private void compareTimes(Operation<I, O> before, Operation<I, O> after) {
      long told = index(before);
      long at = index(after);
      if (at < told || at == told && isCommand(after)) {
        mismatch(
            Kind.REAL_TIME,
            after,
            "took effect at " + at + ", called when " + told + " was known from " + before);
      }
    }

    private void countCommands() {
      Map<I, Integer> left = new HashMap<>();
      for (Operation<I, O> operation : history) {
        if (operation.outcome() != Outcome.FAILED) {
          left.merge(operation.input(), 1, Integer::sum);
        }
      }
      for (I command : log) {
        if (left.merge(command, -1, Integer::sum) < 0) {
          Operation<I, O> failed =
              history.stream()
                  .filter(operation -> operation.input().equals(command))
                  .filter(operation -> operation.outcome() == Outcome.FAILED)
                  .findFirst()
                  .orElse(null);
          mismatch(Kind.TOO_OFTEN, failed, "more often in the log than called: " + command);
        }
      }
    }
  }
}
