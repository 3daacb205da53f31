// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** An ordered session whose caller races with the thread that brings a result. */
class OrderedThreadsTest {
  private static final int MAX_ROUNDS = 2000;

  /** Allows one open command. The test answers the first, and later ones are answered at once. */
  private static final class NarrowChannel implements OrderedSession.Channel<Long, Long> {
    final CompletableFuture<Long> firstAttempt = new CompletableFuture<>();

    @Override
    public OrderedSession.Command<Long> prepare(Long command) {
      return new OrderedSession.Command<>() {
        @Override
        public int bytes() {
          return Long.BYTES;
        }

        @Override
        public CompletableFuture<Long> send(long sequence, long acknowledged) {
          return sequence == 1 ? firstAttempt : CompletableFuture.completedFuture(command);
        }
      };
    }

    @Override
    public int maxUnacknowledged() {
      return 1;
    }

    @Override
    public long nanoTime() {
      return 0;
    }

    @Override
    public CompletableFuture<?> after(Duration pause) {
      throw new AssertionError("no attempt fails");
    }

    @Override
    public CompletableFuture<?> close() {
      return CompletableFuture.completedFuture(true);
    }
  }

  @Test
  void aCallerThatDeliversAResultSendsWhatWaitedForTheWindow() throws InterruptedException {
    // The caller wins only some rounds, and few on a busy machine.
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    for (int round = 0; round < MAX_ROUNDS && (round == 0 || System.nanoTime() < end); round++) {
      race();
    }
  }

  private static void race() throws InterruptedException {
    NarrowChannel channel = new NarrowChannel();
    OrderedSession<Long, Long> session = OrderedSession.over(channel, 1, Duration.ofSeconds(1));
    CompletableFuture<Long> first = session.propose(1L);
    CompletableFuture<Long> second = session.propose(2L);
    CompletableFuture<Long> third = session.propose(3L);
    CountDownLatch isCalling = new CountDownLatch(1);
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    Thread caller =
        new Thread(
            () -> {
              while (!first.isDone()) {
                var _ = session.close();
                isCalling.countDown();
              }
            });
    // If the caller delivers, it goes on only when the other thread has left the session.
    var _ =
        first.thenRun(
            () -> {
              if (Thread.currentThread().equals(caller)) {
                answered.join();
              }
            });
    caller.start();
    isCalling.await();
    channel.firstAttempt.complete(1L);
    answered.complete(true);
    caller.join();

    assertThat(second).isCompletedWithValue(2L);
    assertThat(third).isCompletedWithValue(3L);
  }
}
