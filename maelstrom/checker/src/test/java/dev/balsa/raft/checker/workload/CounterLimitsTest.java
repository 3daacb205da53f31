// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.checker.workload.CounterCheck.Input;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Counters with more possible sums than a table, a search or a long can hold. */
class CounterLimitsTest {
  private static History<Input, Long> history(long[] unknown, long read) {
    Recorder<Input, Long> recorder = new Recorder<>();
    LongStream.of(unknown).forEach(amount -> recorder.call(1, 0, new Input(amount)).unknown(0));
    recorder.call(1, 0, Input.READ).ok(0, read);
    return recorder.history();
  }

  private static long[] evenAmounts(int count) {
    return new Random(1).longs(count, -1L << 40, 1L << 40).map(half -> 2 * half).toArray();
  }

  @Test
  void sumsBeyondTheTableAreStillExact() {
    long[] amounts = evenAmounts(24);
    long some = LongStream.of(amounts).filter(amount -> amount % 4 == 0).sum();
    assertThat(CounterCheck.check(history(amounts, some))).isEmpty();
    assertThat(CounterCheck.check(history(amounts, some + 1)))
        .singleElement()
        .asString()
        .contains("the sum is");
  }

  @Test
  void aSearchThatGivesUpSaysSo() {
    var history = history(evenAmounts(80), 1);
    List<String> undecided = new ArrayList<>();
    assertThat(CounterCheck.check(history, read -> true, undecided::add)).isEmpty();
    assertThat(undecided).singleElement().asString().contains("cannot decide whether 80 additions");
    assertThat(CounterCheck.check(history)).isEqualTo(undecided);
  }

  @Test
  void sumsDoNotWrapAround() {
    Recorder<Input, Long> counter = new Recorder<>();
    counter.call(1, 0, new Input(Long.MAX_VALUE)).ok(0, null);
    counter.call(1, 0, new Input(Long.MAX_VALUE)).ok(0, null);
    counter.call(1, 0, Input.READ).ok(0, -2L);
    assertThat(CounterCheck.check(counter.history()))
        .singleElement()
        .asString()
        .endsWith("the sum is 18446744073709551614");

    Recorder<BankCheck.Input, Map<String, Long>> bank = new Recorder<>();
    Map<String, Long> opening = Map.of("a", 0L, "b", 0L, "c", 0L);
    bank.call(1, 0, BankCheck.Input.READ)
        .ok(0, Map.of("a", Long.MAX_VALUE, "b", Long.MAX_VALUE, "c", 2L));
    bank.call(1, 0, new BankCheck.Input("a", "b", 1)).failed(0);
    bank.call(1, 0, BankCheck.Input.READ).ok(0, opening);
    assertThat(BankCheck.check(opening, bank.history()))
        .singleElement()
        .asString()
        .startsWith("the total is 0");
  }
}
