// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.model.KeyValue;
import dev.balsa.raft.checker.model.Register;
import dev.balsa.raft.checker.support.Recorder;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LinearizabilityTest {
  private static final KeyValue.Output<Integer> WRITTEN = new KeyValue.Written<>(true);

  private final Recorder<Register.Input<Integer>, Register.Output<Integer>> recorder =
      new Recorder<>();

  private Recorder<Register.Input<Integer>, Register.Output<Integer>>.Call read(long process) {
    return recorder.call(process, 0, new Register.Read<>());
  }

  private Recorder<Register.Input<Integer>, Register.Output<Integer>>.Call write(
      long process, int value) {
    return recorder.call(process, 0, new Register.Write<>(value));
  }

  private void reads(long process, Integer value) {
    read(process).ok(0, new Register.Value<>(value));
  }

  private void writes(long process, int value) {
    write(process, value).ok(0, new Register.Written<>());
  }

  private Linearizability.Report<Integer, Register.Input<Integer>, Register.Output<Integer>>
      check() {
    return Linearizability.check(new Register<>(), recorder.history());
  }

  @Test
  void nothingIsLinearizable() {
    assertThat(check().verdict()).isEqualTo(Verdict.LINEARIZABLE);
  }

  @Test
  void aReadBesideAWriteSeesTheOldOrTheNewValue() {
    var write = write(1, 5);
    reads(2, null);
    reads(2, 5);
    write.ok(0, new Register.Written<>());
    assertThat(check().verdict()).isEqualTo(Verdict.LINEARIZABLE);
  }

  @Test
  void aReadBesideAWriteDoesNotSeeTheNewValueAndThenTheOldOne() {
    var write = write(1, 5);
    reads(2, 5);
    reads(3, null);
    write.ok(0, new Register.Written<>());
    var report = check();
    assertThat(report.verdict()).isEqualTo(Verdict.VIOLATION);
    assertThat(report.failure().blocked().id()).isEqualTo(2);
    assertThat(report.failure().prefix())
        .extracting(placed -> placed.operation().id())
        .containsExactly(0, 1);
    assertThat(report.toString())
        .contains("there is no place for\n  #2 process 3: read -> null")
        .contains("#1 process 2: read -> 5   now 5")
        .contains("#2 process 3: read -> null   expected 5");
  }

  @Test
  void whatNobodyKnowsTheOutcomeOfMayHappenAnyTimeLater() {
    write(1, 1).unknown(0);
    writes(2, 2);
    reads(3, 2);
    reads(3, 1);
    assertThat(check().verdict()).isEqualTo(Verdict.LINEARIZABLE);
    reads(3, 2);
    assertThat(check().verdict()).isEqualTo(Verdict.VIOLATION);
  }

  @Test
  void whatHasNotEndedMayHaveHappened() {
    write(1, 1);
    reads(2, null);
    reads(2, 1);
    assertThat(check().verdict()).isEqualTo(Verdict.LINEARIZABLE);
  }

  @Test
  void whatFailedHasNotHappened() {
    write(1, 1).failed(0);
    reads(2, 1);
    assertThat(check().verdict()).isEqualTo(Verdict.VIOLATION);
  }

  @Test
  void manyUnknownWritesDoNotMakeItLong() {
    // Each might come before or behind each read: 2^60 sets, if they were not compared.
    for (int i = 0; i < 60; i++) {
      write(i, i).unknown(0);
    }
    for (int i = 0; i < 60; i++) {
      reads(100, i);
    }
    assertThat(check().steps()).isLessThan(10_000);
    assertThat(check().verdict()).isEqualTo(Verdict.LINEARIZABLE);
    reads(100, 7);
    var report = check();
    assertThat(report.verdict()).isEqualTo(Verdict.VIOLATION);
    assertThat(report.steps()).isLessThan(1_000_000);
  }

  @Test
  void aUsedUpBudgetLeavesItUndecided() {
    var history = hard();
    Register<Integer> model = new Register<>();
    assertThat(Linearizability.check(model, history).verdict()).isEqualTo(Verdict.VIOLATION);
    for (Budget budget :
        List.of(
            Budget.STANDARD.steps(500),
            Budget.STANDARD.bytes(10_000),
            Budget.STANDARD.until(() -> true))) {
      var report = Linearizability.check(model, history, budget);
      assertThat(report.verdict()).isEqualTo(Verdict.UNDECIDED);
      assertThat(report.undecided()).containsExactly("all");
      assertThat(report.steps()).isLessThan(2_000);
    }
  }

  /** Fourteen writes at the same time, and a read of something else. */
  private History<Register.Input<Integer>, Register.Output<Integer>> hard() {
    List<Recorder<Register.Input<Integer>, Register.Output<Integer>>.Call> calls =
        new ArrayList<>();
    for (int i = 0; i < 14; i++) {
      calls.add(write(i, i));
    }
    calls.forEach(call -> call.ok(0, new Register.Written<>()));
    reads(20, 99);
    return recorder.history();
  }

  @Test
  void aViolationOfOnePartIsOneOfTheWholeHoweverHardTheOthersAre() {
    Recorder<KeyValue.Input<String, Integer>, KeyValue.Output<Integer>> recorder = new Recorder<>();
    for (int i = 0; i < 14; i++) {
      recorder.call(i, 0, new KeyValue.Put<>("hard", i));
    }
    recorder.call(20, 0, new KeyValue.Get<>("hard")).ok(0, new KeyValue.Value<>(99));
    recorder.call(20, 0, new KeyValue.Get<>("easy")).ok(0, new KeyValue.Value<>(99));
    var report = Linearizability.check(new KeyValue<>(), recorder.history());
    assertThat(report.verdict()).isEqualTo(Verdict.VIOLATION);
    assertThat(report.failure().key()).isEqualTo("easy");
    assertThat(report.parts()).isEqualTo(2);
  }

  /** Keys, each with ten concurrent writes and a read of the first one's value. */
  private static Recorder<KeyValue.Input<String, Integer>, KeyValue.Output<Integer>> hardKeys(
      String... names) {
    Recorder<KeyValue.Input<String, Integer>, KeyValue.Output<Integer>> keys = new Recorder<>();
    for (String key : names) {
      var puts =
          IntStream.range(0, 10)
              .mapToObj(i -> keys.call(i, 0, new KeyValue.Put<>(key, i)))
              .toList();
      puts.forEach(put -> put.ok(0, WRITTEN));
      keys.call(0, 0, new KeyValue.Get<>(key)).ok(0, new KeyValue.Value<>(0));
    }
    return keys;
  }

  @Test
  void hardKeysDoNotHideAStaleReadOfALongerKey() {
    var keys = hardKeys("a", "b", "c", "d", "e");
    for (int i = 0; i < 20; i++) {
      keys.call(0, 0, new KeyValue.Put<>("plain", i)).ok(0, WRITTEN);
    }
    keys.call(0, 0, new KeyValue.Get<>("plain")).ok(0, new KeyValue.Value<>(18));
    for (Budget budget : List.of(Budget.STANDARD.steps(4_000), Budget.STANDARD.bytes(20_000))) {
      var report = Linearizability.check(new KeyValue<>(), keys.history(), budget);
      assertThat(report.failure().key()).isEqualTo("plain");
      assertThat(report.steps()).isBetween(500L, budget.maxSteps());
    }
  }

  @Test
  void theFirstPassRepeatsNoStepAndStaysWithinTheBudget() {
    var history = hardKeys("a", "b", "c").history();
    long steps = 3 * Linearizability.check(new KeyValue<>(), hardKeys("a").history()).steps();
    var exact = Linearizability.check(new KeyValue<>(), history, Budget.STANDARD.steps(steps));
    assertThat(exact.verdict()).isEqualTo(Verdict.LINEARIZABLE);
    assertThat(exact.steps()).isEqualTo(steps);
    var less = Linearizability.check(new KeyValue<>(), history, Budget.STANDARD.steps(steps - 1));
    assertThat(less.verdict()).isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void oneStaleReadInALongHistoryIsFound() {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      AtomicInteger values = new AtomicInteger();
      Function<Random, Register.Input<Integer>> inputs =
          lots ->
              lots.nextInt(3) == 0
                  ? new Register.Write<>(values.incrementAndGet())
                  : new Register.Read<>();
      var history = new Service<>(new Register<>(), inputs, random, 5).odds(3, 3, 0).run(300);
      assertThat(Linearizability.check(new Register<>(), history).verdict())
          .isEqualTo(Verdict.LINEARIZABLE);
      var altered = withAStaleRead(history, random);
      var report = Linearizability.check(new Register<>(), altered);
      assertThat(report.verdict()).as("seed %d", seed).isEqualTo(Verdict.VIOLATION);
    }
  }

  /** A read now returns what had been overwritten before it was called. Values are written once. */
  private static History<Register.Input<Integer>, Register.Output<Integer>> withAStaleRead(
      History<Register.Input<Integer>, Register.Output<Integer>> history, Random random) {
    List<Operation<Register.Input<Integer>, Register.Output<Integer>>> writes =
        history.stream()
            .filter(one -> one.outcome() == Outcome.OK)
            .filter(one -> one.input() instanceof Register.Write<Integer>)
            .toList();
    while (true) {
      var read = history.get(random.nextInt(history.size()));
      var old = writes.get(random.nextInt(writes.size()));
      boolean isStale =
          read.outcome() == Outcome.OK
              && read.input() instanceof Register.Read<Integer>
              && writes.stream().anyMatch(one -> old.precedes(one) && one.precedes(read));
      if (isStale && old.input() instanceof Register.Write<Integer> write) {
        return with(history, read, new Register.Value<>(write.value()));
      }
    }
  }

  static <I, O> History<I, O> with(History<I, O> history, Operation<I, O> one, O output) {
    List<Operation<I, O>> operations = new ArrayList<>(history.operations());
    operations.set(
        one.id(),
        new Operation<>(
            one.id(), one.process(), one.input(), one.call(), one.end(), Outcome.OK, output));
    return new History<>(operations);
  }

  @Test
  void tenThousandOperationsOfTenClientsOverFiftyKeys() {
    var history =
        new Service<>(new KeyValue<>(), Inputs.keyValue(50, 1000), new Random(1), 10)
            .odds(2, 2, 0)
            .run(10_000);
    long before = System.nanoTime();
    var report = Linearizability.check(new KeyValue<>(), history);
    print("10,000 operations on 50 keys", report, before);
    assertThat(report.verdict()).isEqualTo(Verdict.LINEARIZABLE);
    assertThat(report.parts()).isEqualTo(50);
    assertThat(report.steps()).isLessThan(1_000_000);
  }

  @Test
  void twoThousandOperationsOnOneRegister() {
    var history =
        new Service<>(new Register<>(), Inputs.register(1000), new Random(1), 10)
            .odds(2, 1, 0)
            .run(2_000);
    long before = System.nanoTime();
    var report = Linearizability.check(new Register<>(), history);
    print("2,000 operations on one register", report, before);
    assertThat(report.verdict()).isEqualTo(Verdict.LINEARIZABLE);
  }

  private static void print(String name, Linearizability.Report<?, ?, ?> report, long beforeNanos) {
    System.out.printf(
        "%s: %s, %,d steps, %,d configurations, %d ms%n",
        name,
        report.verdict(),
        report.steps(),
        report.configurations(),
        (System.nanoTime() - beforeNanos) / 1_000_000);
  }
}
