// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reaches into {@code RaftNode} without a public method there. It registers its functions when it
 * is initialized, and so before it has an instance. A node is passed as an object, because its
 * package depends on this one.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class HealthAccess {
  private static volatile @Nullable Function<Object, Calls> calls;
  private static volatile @Nullable Function<Object, ApplyProgress> progress;
  private static volatile @Nullable Function<Object, ReplicaNotes> notes;
  private static volatile @Nullable Consumer<Object> replacements;
  private static volatile @Nullable Function<Object, Machine> machines;
  private static volatile @Nullable Function<Object, Map<Long, String>> wrongBuilds;
  private static volatile @Nullable Predicate<Object> stalledLoops;
  private static volatile @Nullable ToLongFunction<Object> snapshotAdvances;

  /** A replica's state machine. Only a read may ask for the index that it has applied. */
  public record Machine(Object stateMachine, LongSupplier appliedIndex) {}

  private HealthAccess() {}

  public static void registerNode(
      Function<Object, Calls> callsOf,
      Function<Object, ApplyProgress> progressOf,
      Function<Object, ReplicaNotes> notesOf,
      Consumer<Object> countReplacement) {
    replacements = countReplacement;
    notes = notesOf;
    calls = callsOf;
    progress = progressOf;
  }

  public static void registerMachines(Function<Object, Machine> machineOf) {
    machines = machineOf;
  }

  public static void registerWrongBuilds(Function<Object, Map<Long, String>> wrongBuildsOf) {
    wrongBuilds = wrongBuildsOf;
  }

  public static void registerProgress(
      Predicate<Object> isLoopStalled, ToLongFunction<Object> snapshotAdvancesOf) {
    stalledLoops = isLoopStalled;
    snapshotAdvances = snapshotAdvancesOf;
  }

  /** Whether the event loop of a {@code RaftNode} is stalled. Its host's other loops may run. */
  public static boolean isLoopStalled(Object node) {
    return Objects.requireNonNull(stalledLoops).test(node);
  }

  /** A counter that grows while a {@code RaftNode} gets further with a snapshot's installation. */
  public static long snapshotAdvancesOf(Object node) {
    return Objects.requireNonNull(snapshotAdvances).applyAsLong(node);
  }

  /** For the host of a {@code RaftNode}: why groups have refused its build, by group. */
  public static Map<Long, String> wrongBuildsOf(Object node) {
    return Objects.requireNonNull(wrongBuilds).apply(node);
  }

  /** Those of the host of a {@code RaftNode}. */
  public static Calls callsOf(Object node) {
    return Objects.requireNonNull(calls).apply(node);
  }

  /** Counts a replaced host in the metrics of a {@code RaftNode}. */
  public static void countReplacement(Object node) {
    Objects.requireNonNull(replacements).accept(node);
  }

  /** That of a {@code RaftNode}. */
  public static Machine machineOf(Object node) {
    return Objects.requireNonNull(machines).apply(node);
  }

  /** That of a {@code RaftNode}. */
  public static ApplyProgress progressOf(Object node) {
    return Objects.requireNonNull(progress).apply(node);
  }

  /** Those of a {@code RaftNode}. */
  public static ReplicaNotes notesOf(Object node) {
    return Objects.requireNonNull(notes).apply(node);
  }
}
