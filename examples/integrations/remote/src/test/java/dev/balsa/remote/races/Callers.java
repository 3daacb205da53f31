// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Threads that call Balsa. After a call, each waits for its future, cancels it or goes on. */
final class Callers {
  static final int THREADS = 3;
  private static final int CALLS = 3;

  private final Run run;
  private final List<Thread> threads = new ArrayList<>();
  private final CountDownLatch randomCall;

  /** Ends the waits, so that a future that never ends is reported and does not hang the run. */
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  Callers(Run run, Function<Random, CompletableFuture<?>> call) {
    this.run = run;
    randomCall = new CountDownLatch(run.random.nextInt(THREADS * CALLS));
    for (int i = 0; i < THREADS; i++) {
      add(random -> callRepeatedly(call, random));
    }
  }

  /** Starts a further thread. */
  void add(Run.Work work) {
    threads.add(run.start(Pauses.CALLER + threads.size(), work));
  }

  private void callRepeatedly(Function<Random, CompletableFuture<?>> call, Random random)
      throws InterruptedException {
    for (int i = 0; i < CALLS; i++) {
      randomCall.countDown();
      Run.jitter();
      CompletableFuture<?> future = call.apply(random);
      int choice = random.nextInt(6);
      if (choice == 0) {
        future.cancel(false);
      } else if (choice < 4) {
        await(future);
      }
    }
  }

  void await(CompletableFuture<?> future) throws InterruptedException {
    run.check(Run.ends(CompletableFuture.anyOf(future, closed), Run.DEADLINE), "a call hangs");
  }

  /** Returns when a random number of calls has begun, which is the moment to disturb them. */
  void awaitRandomCall() throws InterruptedException {
    run.check(randomCall.await(Run.DEADLINE.toSeconds(), TimeUnit.SECONDS), "the callers hang");
    Run.jitter();
  }

  void join() throws InterruptedException {
    Run.join(threads);
  }

  void joinAfterClose() throws InterruptedException {
    closed.complete(null);
    join();
  }
}
