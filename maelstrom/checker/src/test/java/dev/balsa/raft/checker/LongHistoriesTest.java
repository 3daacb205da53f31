// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import static dev.balsa.raft.checker.txn.MicroOperation.read;
import static dev.balsa.raft.checker.txn.MicroOperation.write;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.checker.txn.Anomalies;
import dev.balsa.raft.checker.txn.Anomaly;
import dev.balsa.raft.checker.txn.Precedence;
import dev.balsa.raft.checker.txn.Transaction;
import dev.balsa.raft.checker.workload.CounterCheck;
import dev.balsa.raft.checker.workload.LockCheck;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;

/**
 * These checks read only records, whose accessors a test cannot count. Their inner loops allocate,
 * so allocated bytes stand for steps.
 */
class LongHistoriesTest {
  /** Ten times the length takes about 10 times the steps if linear, and up to 100 if quadratic. */
  private static void assertLinear(int length, IntConsumer check) {
    check.accept(length); // Loading classes allocates too.
    assertThat(steps(10 * length, check)).isLessThan(20 * steps(length, check));
  }

  private static long steps(int length, IntConsumer check) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    check.accept(length);
    return threads.getCurrentThreadAllocatedBytes() - before;
  }

  @Test
  void aLockHolderIsNotComparedWithEveryOther() {
    assertLinear(
        50,
        length -> {
          Recorder<LockCheck.Input, LockCheck.Output> locks = new Recorder<>();
          for (int fence = 0; fence < length; fence++) {
            for (LockCheck.Input input : LockCheck.Input.values()) {
              locks.call(0, fence, input).ok(fence, new LockCheck.Output(fence, fence, 1_000));
            }
          }
          assertThat(LockCheck.check(locks.history())).isEmpty();
        });
  }

  @Test
  void anUnknownAdditionDoesNotCopyEveryPossibleSum() {
    assertLinear(
        100,
        length -> {
          Recorder<CounterCheck.Input, Long> counter = new Recorder<>();
          for (long i = 0; i < length; i++) {
            counter.call(i, 0, new CounterCheck.Input(1 + i % 5)).unknown(0);
          }
          counter.call(length, 0, CounterCheck.Input.READ).ok(0, 7L);
          assertThat(CounterCheck.check(counter.history())).isEmpty();
        });
  }

  @Test
  void aFailedCycleSearchDoesNotVisitTheRestOfTheHistory() {
    assertLinear(500, length -> checkWriteSkews(length, /* sharedKeys= */ length));
  }

  @Test
  void theWritesOfALongCorrectComponentAreOrderedWithoutGivingUp() {
    assertLinear(200, length -> checkWriteSkews(length, /* sharedKeys= */ 3));
  }

  /** Each transaction overlaps the next and has a write skew with it, so all form one component. */
  private static void checkWriteSkews(int length, int sharedKeys) {
    Recorder<Transaction, Transaction> recorder = new Recorder<>();
    Runnable endPrevious = () -> {};
    for (int i = 0; i < length; i++) {
      var one =
          Transaction.of(read(i - 1), read(i + 1), write(i, 1), write("k" + i % sharedKeys, i));
      var call = recorder.call(i % 2, 0, one);
      endPrevious.run();
      endPrevious = () -> call.ok(0, one);
    }
    endPrevious.run();
    List<Anomaly> undecided = new ArrayList<>();
    assertThat(Anomalies.ofRegisters(recorder.history(), Precedence.REAL_TIME, undecided::add))
        .extracting(Anomaly::kind)
        .containsOnly(Anomaly.Kind.G2);
    assertThat(undecided).isEmpty();
  }
}
