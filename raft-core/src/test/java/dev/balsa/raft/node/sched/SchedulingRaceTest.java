// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.Preemption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The lock-free primitives. No hook reaches between the instructions of a compare-and-set loop, so
 * two tests run a fixed number of operations on several threads and check exact totals.
 */
@Timeout(120)
class SchedulingRaceTest {
  private static final int THREADS = 4;
  private static final int OPERATIONS = 100_000;

  private final Preemption preemption = new Preemption();

  @AfterEach
  void release() {
    preemption.close();
  }

  @Test
  void aTaskIsQueuedBeforeItsConsumerIsWoken() throws Exception {
    Mailbox mailbox = new Mailbox();
    mailbox.onWork(preemption::point);

    preemption.runToPoint(() -> mailbox.add(Task.of(() -> {})));

    assertThat(mailbox.runAll()).isEqualTo(1);
    preemption.resume();
  }

  @Test
  void aSignalThatIsRaisedDuringItsActionRunsAgain() throws Exception {
    Mailbox mailbox = new Mailbox();
    Signal signal = new Signal(mailbox, preemption::point);
    signal.raise();
    preemption.runToPoint(mailbox::runAll);

    signal.raise();
    preemption.resume();

    assertThat(mailbox.runAll()).isEqualTo(1);
  }

  private static final class Numbered extends BatchQueue.Item<Numbered> {
    final int producer;
    final int number;

    Numbered(int producer, int number) {
      this.producer = producer;
      this.number = number;
    }
  }

  @Test
  void concurrentItemsAreTakenOnceInOrderWithOneWakeUpPerBatch() throws Exception {
    BatchQueue<Numbered> queue = new BatchQueue<>();
    AtomicInteger wakeUps = new AtomicInteger();
    queue.onWork(wakeUps::incrementAndGet);
    int[] taken = new int[THREADS];
    AtomicInteger batches = new AtomicInteger();
    Runnable take =
        () -> {
          Numbered first = queue.takeAll();
          batches.addAndGet(first == null ? 0 : 1);
          for (Numbered item = first; item != null; item = item.next) {
            if (item.number != taken[item.producer]++) {
              throw new AssertionError("producer " + item.producer + ", item " + item.number);
            }
          }
        };

    runOnAllThreads(
        producer -> {
          for (int i = 0; i < OPERATIONS; i++) {
            queue.add(new Numbered(producer, i));
            if (producer == 0) {
              take.run();
            }
          }
        });
    take.run();

    assertThat(taken).containsOnly(OPERATIONS);
    assertThat(wakeUps).hasValue(batches.get());
  }

  @Test
  void concurrentRequestsNeverExceedAGateAndLeaveItEmpty() throws Exception {
    RequestGate whole = new RequestGate(1, 100);
    RequestGate[] shares = {new RequestGate(whole, 1, 100), new RequestGate(whole, 1, 100)};
    AtomicInteger inside = new AtomicInteger();
    AtomicInteger overruns = new AtomicInteger();

    runOnAllThreads(
        thread -> {
          RequestGate gate = shares[thread % shares.length];
          for (int i = 0; i < OPERATIONS; i++) {
            if (gate.maybeEnter(10)) {
              overruns.addAndGet(inside.incrementAndGet() - 1);
              inside.decrementAndGet();
              gate.leave(10);
            }
          }
        });

    assertThat(overruns).hasValue(0);
    assertThat(List.of(whole, shares[0], shares[1]))
        .allMatch(gate -> gate.count() == 0 && gate.bytes() == 0);
    assertThat(shares[0].maybeEnter(10)).isTrue();
  }

  private static void runOnAllThreads(Consumer<Integer> work) throws Exception {
    CountDownLatch ready = new CountDownLatch(THREADS);
    List<FutureTask<Void>> tasks = new ArrayList<>();
    for (int i = 0; i < THREADS; i++) {
      int number = i;
      tasks.add(
          new FutureTask<>(
              () -> {
                ready.countDown();
                ready.await();
                work.accept(number);
                return null;
              }));
      new Thread(tasks.get(i)).start();
    }
    for (FutureTask<Void> task : tasks) {
      task.get();
    }
  }
}
