// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Checked;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.snapshot.BindingState;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import dev.balsa.raft.simulator.service.Difference.Place;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One of the machines of a {@link Twin}, called directly as a host would call it. */
@NullMarked
final class TwinMachine {
  final TypedMachine<?, ?> machine;
  private final TypedControl control;

  /**
   * The outcome of an entry.
   *
   * @param key equal for equal outcomes, also if the result's class does not define equals
   * @param text completes "it ...", such as "returns 5"
   * @param code that of a rejection
   */
  record Result(String key, String text, @Nullable Throwable failure, @Nullable String code) {
    boolean matches(Result other) {
      return key.equals(other.key);
    }
  }

  /** A snapshot view, and the bytes that it wrote when it was taken. */
  @SuppressWarnings("ArrayRecordComponent") // never compared or shared
  record View(Snapshot snapshot, byte[] bytes) {
    boolean hasChanged() {
      try {
        ByteArrayOutputStream again = new ByteArrayOutputStream();
        snapshot.writeTo(again);
        return !Arrays.equals(bytes, again.toByteArray());
      } catch (IOException | RuntimeException e) {
        return true; // such as a ConcurrentModificationException
      }
    }
  }

  TwinMachine(TypedMachine<?, ?> machine) {
    this.machine = machine;
    this.control = TypedControl.find(machine).orElseThrow();
  }

  @SuppressWarnings("ReferenceEquality") // which is the question
  boolean isSameObject(TwinMachine other) {
    return machine == other.machine;
  }

  String describe(byte[] entry) {
    String text = control.skipper().describe(entry);
    return text == null ? "an internal entry such as a raise" : Difference.show(text);
  }

  Result apply(long index, byte[] entry) {
    Applied<?> applied = applyTo(machine, index, entry);
    Object value;
    try {
      value = applied.value();
    } catch (RejectedException e) {
      String text = "is rejected with " + Difference.show(e.getMessage());
      return new Result("rejected " + e.code() + " " + e.getMessage(), text, null, e.code());
    } catch (IllegalStateException notACommand) {
      return new Result("", "succeeds", null, null);
    }
    return new Result(
        "value " + HexFormat.of().formatHex(control.encodeResult(value)),
        "returns " + Difference.show(value),
        null,
        null);
  }

  /** As {@link #apply}, but an exception is an outcome. */
  Result tryApply(long index, byte[] entry) {
    try {
      return apply(index, entry);
    } catch (RuntimeException e) {
      Throwable own = e.getCause() == null ? e : e.getCause();
      return new Result("failed", "throws " + Difference.show(own), own, null);
    }
  }

  private static <R> Applied<R> applyTo(TypedMachine<?, R> machine, long index, byte[] entry) {
    List<Applied<R>> results = new ArrayList<>();
    machine.apply(
        new StateMachine.Batch<Applied<R>>() {
          @Override
          public int size() {
            return 1;
          }

          @Override
          public long index(int position) {
            return index;
          }

          @Override
          public byte[] command(int position) {
            return entry.clone();
          }

          @Override
          public boolean isAwaited(int position) {
            return true;
          }

          @Override
          public void result(int position, Applied<R> result) {
            results.add(result);
          }
        });
    return results.get(0);
  }

  /** The query's answer, or what it has thrown. */
  @Nullable Object read(Function<Object, @Nullable Object> query, long epochMillis) {
    List<@Nullable Object> answer = new ArrayList<>();
    try {
      control.runReads(epochMillis, () -> answer.add(query.apply(machine)));
    } catch (RuntimeException | AssertionError e) {
      return e;
    }
    return answer.get(0);
  }

  View view() throws IOException {
    Snapshot snapshot = machine.snapshot();
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    SnapshotMode.write(snapshot, bytes);
    return new View(snapshot, bytes.toByteArray());
  }

  void restore(View view) throws IOException {
    machine.restore(new ByteArrayInputStream(view.bytes()));
  }

  /**
   * How this machine's state differs from the other's; null if they are equal. {@code onSplit} runs
   * if they are equal, but a state check would report them as different.
   */
  @Nullable String differenceFrom(TwinMachine other, Runnable onSplit) throws Exception {
    long deadline = control.deadlineMillis();
    if (deadline != other.control.deadlineMillis()) {
      return "nextDeadline is %s instead of %s"
          .formatted(showDeadline(deadline), showDeadline(other.control.deadlineMillis()));
    }
    boolean isChecked = machine instanceof Checked;
    boolean isCanonicalEqual = isChecked && Arrays.equals(canonical(), other.canonical());
    byte[] bytes = sorted(machine.snapshot());
    byte[] otherBytes = sorted(other.machine.snapshot());
    if (Arrays.equals(bytes, otherBytes) && (isCanonicalEqual || !isChecked)) {
      return null;
    }
    Difference fields = Difference.between(other.machine, machine);
    // Equal states may write different snapshots, such as a list that is copied from a hash table.
    boolean isEqual = isChecked ? isCanonicalEqual : fields.isNone();
    // Helpers such as a Pattern or a cache never compare as equal, but are not in the snapshot.
    if (isEqual
        || (!isChecked && fields.reordersOnlyTables() && isPermutation(bytes, otherBytes))) {
      if (!Arrays.equals(bindingHash(), other.bindingHash())) {
        onSplit.run();
      }
      return null;
    }
    if (!fields.places().isEmpty()) {
      Place place = fields.places().get(0);
      return "%s is %s instead of %s".formatted(place.path(), place.actual(), place.expected());
    }
    return (isChecked ? "canonicalState()" : "the snapshot") + " has other bytes";
  }

  /** Empty unless the machine calls {@code requireEqualState()}. */
  private byte[] bindingHash() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Snapshot hash = ((BindingState) control.checks()).bindingHash();
    if (hash != null) {
      hash.writeTo(bytes);
    }
    return bytes.toByteArray();
  }

  /** Sorts both arrays. */
  private static boolean isPermutation(byte[] one, byte[] other) {
    Arrays.sort(one);
    Arrays.sort(other);
    return Arrays.equals(one, other);
  }

  private byte[] canonical() throws Exception {
    Snapshot view = ((Checked) machine).canonicalState();
    try {
      return sorted(view);
    } finally {
      view.release();
    }
  }

  private static byte[] sorted(Snapshot snapshot) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    SnapshotMode.writeSorted(snapshot, bytes);
    return bytes.toByteArray();
  }

  private static String showDeadline(long millis) {
    return millis == TypedControl.NO_DEADLINE ? "empty" : Instant.ofEpochMilli(millis).toString();
  }
}
