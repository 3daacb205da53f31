// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Detects that a history outgrows the heap, and estimates the heap that its check needs. */
@NullMarked
final class Heap {
  /** Covers the parsed file and the dependency graphs of transactions, which need the most. */
  private static final long BYTES_PER_FILE_BYTE = 40;

  private static final long MAX_RESERVE_BYTES = 128L << 20;
  private static final long POLL_MILLIS = 20;
  private static final Runtime RUNTIME = Runtime.getRuntime();

  /** One reserve for all runs in this JVM, since several would fill the heap themselves. */
  private static SoftReference<byte[]> shared = new SoftReference<>(null);

  private Heap() {}

  private static long usedBytes() {
    return RUNTIME.totalMemory() - RUNTIME.freeMemory();
  }

  static String usage() {
    return (usedBytes() >> 20) + " of " + (RUNTIME.maxMemory() >> 20) + " MiB of heap in use";
  }

  /**
   * Returns when the heap is full except for a reserve. The JVM frees the softly referenced reserve
   * before it throws an OutOfMemoryError. A run that uses under half of the heap allocates none.
   */
  static void awaitFull() throws InterruptedException {
    try {
      awaitFull(() -> (double) usedBytes() / RUNTIME.maxMemory(), Heap::reserve);
    } catch (OutOfMemoryError e) {
      // Not even the reserve fits, so the heap is full.
    }
  }

  static void awaitFull(DoubleSupplier usedShare, Supplier<SoftReference<byte[]>> reserves)
      throws InterruptedException {
    while (usedShare.getAsDouble() < 0.5) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    // The JVM also frees a soft reference for its age, which must not end a healthy run.
    do {
      SoftReference<byte[]> reserve = reserves.get();
      while (reserve.get() != null) {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    } while (usedShare.getAsDouble() < 0.75);
  }

  private static synchronized SoftReference<byte[]> reserve() {
    if (shared.get() == null) {
      shared =
          new SoftReference<>(new byte[(int) Math.min(MAX_RESERVE_BYTES, RUNTIME.maxMemory() / 8)]);
    }
    return shared;
  }

  /** The command that checks {@code target}, with enough heap for the history in {@code file}. */
  static String remedy(Path file, Path target, List<String> options) throws IOException {
    long bytes = Math.max(2 * RUNTIME.maxMemory(), BYTES_PER_FILE_BYTE * Files.size(file));
    StringBuilder command = new StringBuilder("maelstrom check " + quote(target.toString()));
    options.forEach(option -> command.append(' ').append(quote(option)));
    return "check the stored history with more heap: BALSA_JAVA_OPTS=-Xmx"
        + ((bytes >> 20) + 1)
        + "m "
        + command;
  }

  private static String quote(String word) {
    return word.matches("[\\w./=,+-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
