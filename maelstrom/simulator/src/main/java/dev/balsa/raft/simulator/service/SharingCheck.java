// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.time.Payloads;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds a result that shares a mutable part with the state, by keeping recent results and seeing
 * one change. Sharing a part that never changes is correct. For one thread.
 */
@NullMarked
public final class SharingCheck {
  private static final int MAX_KEPT = 128;
  private static final int MAX_KEPT_BYTES = 32 << 10;

  /** Each check encodes all kept results, so a long test keeps fewer after its first ones. */
  private static final int FIRST_RESULTS = 1_000;

  private static final int MAX_KEPT_LATER = 4;

  private record Kept(Object request, Supplier<byte[]> encoder, ByteBuffer content, int version) {}

  private final Consumer<Warning> warnings;
  private final Consumer<String> notes;
  private final TypedControl control;
  private final Deque<Kept> kept = new ArrayDeque<>();
  private long keptBytes;
  private long results;

  public SharingCheck(TypedControl control, Consumer<Warning> warnings, Consumer<String> notes) {
    this.notes = notes;
    this.control = control;
    this.warnings = warnings;
  }

  public void keepResult(Object command, @Nullable Object result) {
    keep(command, () -> control.encodeResult(result));
  }

  public void keepAnswer(Object query, @Nullable Object answer) {
    keep(query, () -> Values.text(answer).getBytes(StandardCharsets.UTF_8));
  }

  private void keep(Object request, Supplier<byte[]> encoder) {
    int limit = ++results <= FIRST_RESULTS ? MAX_KEPT : MAX_KEPT_LATER;
    if (results == FIRST_RESULTS + 1) {
      notes.accept(
          "after 1,000 results, the check for shared results watched only the last 4 instead of 128. To check more, split the test.");
    }
    if (keptBytes > MAX_KEPT_BYTES) {
      notes.accept(
          "the check for shared results watched fewer than the last 128, because they exceed 32 KiB. To check more, test with smaller results.");
    }
    while (kept.size() >= limit || keptBytes > MAX_KEPT_BYTES) {
      keptBytes -= kept.remove().content.remaining();
    }
    ByteBuffer content = encode(encoder);
    kept.add(new Kept(request, encoder, content, control.version()));
    keptBytes += content.remaining();
  }

  /** Removes the results that have changed by now. A test may change its own copy of one. */
  public void forgetChanged() {
    kept.removeIf(this::hasChanged);
    keptBytes = kept.stream().mapToLong(each -> each.content.remaining()).sum();
  }

  /** Warns of each result that has changed. */
  public void check() {
    for (Kept each : kept) {
      if (hasChanged(each)) {
        warnings.accept(
            new Warning(
                "the result of "
                    + each.request.getClass().getSimpleName()
                    + " shares mutable state",
                "A later step has changed what %s returned.\nAnother thread reads or encodes a result while commands are applied. Return a copy, such as List.copyOf; an unmodifiable view is not enough."
                    .formatted(Payloads.describe(Values.text(each.request)))));
      }
    }
  }

  /** A raise of the application version can change the encoding of an unchanged result. */
  private boolean hasChanged(Kept result) {
    return result.version == control.version() && !result.content.equals(encode(result.encoder));
  }

  private static ByteBuffer encode(Supplier<byte[]> encoder) {
    try {
      return ByteBuffer.wrap(encoder.get());
    } catch (RuntimeException | AssertionError | StackOverflowError e) {
      return ByteBuffer.allocate(0); // such as a subList whose list has changed
    }
  }
}
