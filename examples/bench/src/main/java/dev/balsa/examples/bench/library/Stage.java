// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.NullMarked;

/** A thread of a baseline, which takes its queued items in batches. The load bounds the queue. */
@NullMarked
final class Stage<T> {
  private final BlockingQueue<T> queue = new LinkedBlockingQueue<>();

  interface Handler<T> {
    void handle(List<T> batch) throws Exception;
  }

  interface Step {
    void run() throws Exception;
  }

  Stage(String name, int maxBatch, Handler<T> handler) {
    repeat(
        name,
        () -> {
          List<T> batch = new ArrayList<>();
          batch.add(queue.take());
          queue.drainTo(batch, maxBatch - 1);
          handler.handle(batch);
        });
  }

  void add(T item) {
    queue.add(item);
  }

  /** Repeats a step on a new thread. A failure ends the process, which the benchmark reports. */
  static void repeat(String name, Step step) {
    new Thread(
            () -> {
              try {
                while (true) {
                  step.run();
                }
              } catch (Throwable e) {
                LoadProtocol.exit(e);
              }
            },
            name)
        .start();
  }
}
