// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.health.UnencodableState;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.service.Difference.Place;
import dev.balsa.raft.simulator.service.TwinMachine.Result;
import dev.balsa.raft.simulator.service.TwinMachine.View;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a restore changes nothing in a machine on the heap. Each log entry runs on three:
 *
 * <ul>
 *   <li>The <i>reference</i> never restores.
 *   <li>The <i>restarted</i> machine is a new object with the snapshot from before the entry, like
 *       a member after a restart.
 *   <li>The <i>used</i> machine applies the entry, restores that snapshot, and applies it again,
 *       like a running member that installs a snapshot.
 * </ul>
 *
 * <p>If an entry leaves the restarted machine with another order than the reference, it is kept as
 * the <i>reordered</i> machine, and gets the later entries too. For example, a {@code TreeMap} that
 * was restored as a linked map has the wrong order only after an insert, which only a still later
 * command may show. A new restore would hide that.
 *
 * <p>A difference throws an {@link AssertionError} for the user, after which the twin is unusable.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public final class Twin {
  /** The name of the warning that only a twin can give. */
  public static final String SPLIT_WARNING = "state() differs after a restore";

  private static final String OUTSIDE_INPUT =
      "apply depends on something outside the state, such as the local clock, a random number, a static field or the order of a hash table";
  private static final String UNSEEN_LOSS =
      "a restore changes a collection's class or comparator, the order of ties in a PriorityQueue, or a field that is not compared, such as a transient one or a Random";
  private static final String INCONSISTENT =
      "; or apply has left the fields inconsistent, such as with a stale entry in an index";
  private static final String NOT_CLEARED =
      "restoreState does not clear the old state. It also runs on a machine that is in use, so it must replace every field";

  private final Consumer<Warning> warnings;
  private final Runnable betweenRuns;
  private Supplier<? extends TypedMachine<?, ?>> machines;
  private TwinMachine reference;
  private TwinMachine used;
  private Restart restart;
  private @Nullable Reordered reordered;

  /** A machine that stays empty. A field that differs from it after a restore is not forgotten. */
  private @Nullable TypedMachine<?, ?> empty;

  /** The paths of the fields that some restore has filled. */
  private final Set<String> restoredPaths = new TreeSet<>();

  /** For each path that differs after a restore, the entry since which it does. */
  private final Map<String, String> differsSince = new TreeMap<>();

  /** What the last entry was, such as "index 7, Take[]". */
  private String step = "the start";

  /**
   * The reference's latest view, and a new machine that has restored it.
   *
   * @param places where its fields differ from the reference's. That alone is no fault, because a
   *     field may be a cache; it explains a later difference
   */
  private record Restart(View view, TwinMachine machine, List<Place> places) {}

  /** A machine that has restored some entries ago, and the order that differs in it. */
  private record Reordered(TwinMachine machine, Place order) {}

  /** Starts from an empty state. The supplier is called for each entry. */
  public Twin(Supplier<? extends TypedMachine<?, ?>> machines, Consumer<Warning> warnings) {
    this(machines, warnings, () -> {});
  }

  /** {@code betweenRuns} runs after the reference has applied an entry, and before the others. */
  public Twin(
      Supplier<? extends TypedMachine<?, ?>> machines,
      Consumer<Warning> warnings,
      Runnable betweenRuns) {
    this.warnings = warnings;
    this.machines = machines;
    this.betweenRuns = betweenRuns;
    reference = new TwinMachine(machines.get());
    used = new TwinMachine(machines.get());
    if (reference.isSameObject(used)) {
      throw new IllegalArgumentException(
          "the supplier returned the same machine twice; the twin needs a new one from each call");
    }
    restart = restartFrom(view(reference));
  }

  /** Whether the machine keeps its state on the heap. */
  public static boolean supports(Object machine) {
    return machine instanceof TypedStateMachine<?, ?, ?>;
  }

  /**
   * Whether a new machine has the same fields after it restores this one's snapshot. If not, only a
   * twin can decide whether that matters.
   */
  public static boolean restoresAlike(TypedMachine<?, ?> machine, TypedMachine<?, ?> fresh) {
    try {
      new TwinMachine(fresh).restore(new TwinMachine(machine).view());
      return Difference.between(machine, fresh).isNone();
    } catch (IOException | RuntimeException e) {
      return false;
    }
  }

  /** The machine that has applied the entries without a restore, but for a change of code. */
  TypedMachine<?, ?> machine() {
    return reference.machine;
  }

  /** Applies the next committed entry. Throws what the reference throws. */
  public void apply(long index, byte[] entry) {
    step = "index " + index + ", " + reference.describe(entry);
    View usedView = view(used);
    Result first = used.tryApply(index, entry);
    requireUnchanged(usedView);
    restore(used, restart.view);
    List<Place> keptPlaces = Difference.between(reference.machine, used.machine).places();
    String kept = explainInUsed(keptPlaces);
    String leftOver = difference(used, "after a restore into a used machine", NOT_CLEARED);

    RejectionCheck before = new RejectionCheck(reference.machine);
    Result expected = reference.apply(index, entry);
    requireUnchanged(restart.view);
    View after = view(reference);
    betweenRuns.run();

    String lost = explain(restart.places);
    requireSameRun(restart.machine, expected, restart.machine.tryApply(index, entry), lost);
    followReordered(index, entry, expected);
    restart = restartFrom(after);

    // Last, because a field that is missing shows here too, and has a better explanation above.
    if (leftOver != null) {
      throw failure(leftOver, NOT_CLEARED, null);
    }
    if (keptPlaces.stream().anyMatch(this::isForgotten)) {
      kept = explain(restart.places); // the first change of such a field shows in the used machine
    }
    requireSameRun(used, expected, used.tryApply(index, entry), kept);
    requireSameResult(expected, first, kept);
    if (expected.code() != null) {
      Optional.ofNullable(before.onRejected(entry, expected.code())).ifPresent(warnings);
    }
  }

  /** The text of a twin's failure, with the stack trace of its cause. */
  public static String describe(AssertionError failure) {
    Throwable cause = failure.getCause();
    return failure.getMessage() + (cause == null ? "" : "\n  " + Verdict.describe(cause));
  }

  private void followReordered(long index, byte[] entry, Result expected) {
    if (reordered != null) {
      TwinMachine machine = reordered.machine;
      requireSameRun(machine, expected, machine.tryApply(index, entry), explain(reordered));
      reordered = ifReordered(machine);
    }
    if (reordered == null) {
      reordered = ifReordered(restart.machine);
    }
  }

  private @Nullable Reordered ifReordered(TwinMachine machine) {
    Place order = Difference.between(reference.machine, machine.machine).order();
    return order == null ? null : new Reordered(machine, order);
  }

  /** Continues with other code, as a member does that restarts from its snapshot. */
  public void upgrade(Supplier<? extends TypedMachine<?, ?>> newCode) {
    step = "the change of code";
    machines = newCode;
    reordered = null;
    empty = null;
    restoredPaths.clear();
    reference = restore(new TwinMachine(newCode.get()), restart.view);
    used = restore(new TwinMachine(newCode.get()), restart.view);
    restart = restartFrom(view(reference));
  }

  /** Requires the reference's state of a machine that has applied the same entries in a host. */
  public void requireSameState(TypedMachine<?, ?> hosted) {
    TwinMachine machine = new TwinMachine(hosted);
    var _ = view(machine); // a snapshot must succeed
    requireSameState(
        machine,
        "in the machine under test",
        "a read changes the state; or new code applies old commands differently, without asking version(); or "
            + OUTSIDE_INPUT);
  }

  /** Requires that a query gives a restarted machine's client this answer too. */
  public void requireSameAnswer(
      Function<Object, @Nullable Object> query, long epochMillis, @Nullable Object answer) {
    if (answer instanceof TypedMachine<?, ?>) {
      return;
    }
    requireSameAnswer(
        answer,
        restart.machine.read(query, epochMillis),
        restart.places,
        explain(restart.places) + ". Mark a field transient if it is not replicated");
    if (reordered != null) {
      Object other = reordered.machine.read(query, epochMillis);
      requireSameAnswer(answer, other, List.of(reordered.order), explain(reordered));
    }
  }

  /** A new machine with the current state, which the caller may change. */
  public TypedMachine<?, ?> copy() {
    return restore(new TwinMachine(machines.get()), restart.view).machine;
  }

  /** Fails if the answers differ, and one of the differing {@code fields} can explain that. */
  private void requireSameAnswer(
      @Nullable Object expected, @Nullable Object actual, List<Place> fields, String mistake) {
    if (Objects.equals(expected, actual)) {
      return; // such as maps in another order
    }
    for (Place place : Difference.between(expected, actual).places()) {
      // An answer may be copied from a hash table, whose order is not part of the state.
      if (fields.stream().anyMatch(field -> field.isOrder() || !place.isOrder())) {
        throw failure(
            "a read's answer has %s after a restore, but %s without one"
                .formatted(place.actual(), place.expected()),
            mistake,
            null);
      }
    }
  }

  private Restart restartFrom(View view) {
    TwinMachine machine = new TwinMachine(machines.get());
    restoreAndTrack(machine, view);
    List<Place> places = Difference.between(reference.machine, machine.machine).places();
    List<String> paths = places.stream().map(Place::path).toList();
    differsSince.keySet().retainAll(paths);
    paths.forEach(path -> differsSince.putIfAbsent(path, step));
    requireSameState(machine, "after a restore", explain(places));
    return new Restart(view, machine, places);
  }

  /** Notes the fields that a restore fills, to distinguish a stale index from a forgotten field. */
  private void restoreAndTrack(TwinMachine fresh, View view) {
    empty = empty == null ? machines.get() : empty;
    // Such as a random id, which differs between any two machines.
    List<String> unequalBefore = Difference.between(empty, fresh.machine).valuePaths();
    restore(fresh, view);
    Difference.between(empty, fresh.machine).valuePaths().stream()
        .filter(path -> !unequalBefore.contains(path))
        .forEach(restoredPaths::add);
  }

  private boolean isForgotten(Place place) {
    return differsSince.containsKey(place.path()) && !isRestored(place.path());
  }

  /** Whether restores fill this field, or the collection of which it is an element. */
  private boolean isRestored(String path) {
    return restoredPaths.stream()
        .anyMatch(
            filled -> path.equals(filled) || (path.startsWith(filled + "[") && path.endsWith("]")));
  }

  private View view(TwinMachine machine) {
    try {
      return machine.view();
    } catch (Exception e) {
      UnencodableState mark = UnencodableState.in(e);
      throw failure(
          "no snapshot can be written: " + e,
          mark != null && mark.remedy == UnencodableState.Remedy.APPLICATION_VERSION
              ? "a @Since component of the state is filled before the version is raised. Check version() first, or fill it in a migration"
              : "state() throws, or returns a value that its codec refuses" + INCONSISTENT,
          e);
    }
  }

  private TwinMachine restore(TwinMachine machine, View view) {
    try {
      machine.restore(view);
      return machine;
    } catch (Exception e) {
      throw failure(
          "the snapshot cannot be restored: " + e,
          "restoreState fails, or the state's codec does not read what it wrote" + INCONSISTENT,
          e);
    }
  }

  private void requireUnchanged(View view) {
    if (view.hasChanged()) {
      throw failure(
          "it has changed the value that state() returned before it",
          "state() returns the live state or a shallow copy. Another thread encodes that value while commands are applied, so copy every mutable part",
          null);
    }
  }

  private void requireSameRun(TwinMachine machine, Result expected, Result actual, String mistake) {
    requireSameResult(expected, actual, mistake);
    requireSameState(machine, "if the command follows a restore", mistake);
  }

  private void requireSameResult(Result expected, Result actual, String mistake) {
    if (!expected.matches(actual)) {
      throw failure(
          "it %s after a restore, but %s without one".formatted(actual.text(), expected.text()),
          mistake,
          actual.failure());
    }
  }

  private void requireSameState(TwinMachine machine, String when, String mistake) {
    String difference = difference(machine, when, mistake);
    if (difference != null) {
      throw failure(difference, mistake, null);
    }
  }

  private @Nullable String difference(TwinMachine machine, String when, String mistake) {
    try {
      String difference = machine.differenceFrom(reference, this::warnOfSplit);
      return difference == null ? null : when + ", " + difference;
    } catch (Exception e) {
      throw failure("the state cannot be written %s: %s".formatted(when, e), mistake, e);
    }
  }

  private void warnOfSplit() {
    warnings.accept(
        Warning.ofFault(
            SPLIT_WARNING,
            "At %s, a restored machine holds the same data, but its state() differs. Most likely state() copies a HashMap, HashSet or PriorityQueue into a list or an array, or its codec writes one unsorted. The machine calls requireEqualState(), so a state check will report a member that has restarted as diverged.\nSort the list in state(), declare the component as a Map or Set with a derived codec, or keep the data in a LinkedHashMap or TreeMap."
                .formatted(step)));
  }

  private String explain(List<Place> places) {
    return places.isEmpty()
        ? OUTSIDE_INPUT + "; or " + UNSEEN_LOSS
        : String.join("; or ", places.stream().map(this::explain).toList());
  }

  private String explain(Place place) {
    String fact =
        "a restore changes %s from %s to %s"
            .formatted(place.path(), place.expected(), place.actual());
    if (!place.isOrder() && isRestored(place.path())) {
      return "apply or onTime has left %s inconsistent with the saved state at %s: %s. If restoreState rebuilds this field, as it does an index or a total, look there for a stale or missing update. Otherwise state() or restoreState copies only a part of it"
          .formatted(place.path(), differsSince.getOrDefault(place.path(), step), fact);
    }
    return place.isOrder()
        ? "an order is lost: %s. Copy it with an ordered type, such as LinkedHashMap, in both state() and restoreState; Map.copyOf, Set.copyOf and hash tables lose it"
            .formatted(fact)
        : "a field is missing from state() or restoreState: " + fact;
  }

  private static String explain(Reordered reordered) {
    Place order = reordered.order;
    return "an order is lost: after a restore and further commands, %s is %s instead of %s. restoreState must rebuild the same kind of collection, such as a TreeMap; a component that is declared as Map or Set is restored in insertion order"
        .formatted(order.path(), order.actual(), order.expected());
  }

  private String explainInUsed(List<Place> places) {
    // If a restart loses the same field, the fault is not particular to a used machine.
    List<String> lost = restart.places.stream().map(Place::path).toList();
    for (Place place : places) {
      if (!lost.contains(place.path())) {
        return "%s: %s is %s instead of %s"
            .formatted(NOT_CLEARED, place.path(), place.actual(), place.expected());
      }
    }
    return explain(places);
  }

  private AssertionError failure(String difference, String mistake, @Nullable Throwable cause) {
    return new AssertionError(
        "the twin has found a fault at %s\n  difference: %s\n  likely mistake: %s"
            .formatted(step, difference, mistake),
        cause);
  }
}
