// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Prints what a check is doing every 10 seconds, from its own thread, until it is closed. */
@NullMarked
final class CheckProgress implements AutoCloseable {
  private static final long INTERVAL_SECONDS = 10;

  private final Thread thread;
  private volatile Supplier<String> status;

  CheckProgress(PrintWriter out, String firstPhase) {
    status = () -> firstPhase;
    thread = new Thread(() -> print(out), "check progress");
    thread.setDaemon(true);
    thread.start();
  }

  /** Begins the next phase; {@code detail} says how far it is, or returns an empty string. */
  void enter(String phase, Supplier<String> detail) {
    status = () -> detail.get().isEmpty() ? phase : phase + ", " + detail.get();
  }

  private void print(PrintWriter out) {
    long begin = System.nanoTime();
    try {
      while (true) {
        TimeUnit.SECONDS.sleep(INTERVAL_SECONDS);
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin);
        out.printf("%4d s: still %s; %s%n", seconds, status.get(), Heap.usage());
        out.flush();
      }
    } catch (InterruptedException | OutOfMemoryError e) {
      // The check is over, or is about to report the lack of memory itself.
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
