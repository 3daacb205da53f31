// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.txn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.support.Recorder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the checker with brute force on small random histories. */
@Tag("slow")
class IsolationOracleTest {
  private static final int HISTORIES = Integer.getInteger("histories", 1_500);
  private static final List<ConsistencyModel> MODELS =
      List.of(
          ConsistencyModel.READ_COMMITTED,
          ConsistencyModel.SNAPSHOT_ISOLATION,
          ConsistencyModel.SERIALIZABLE);

  @Test
  void listsHaveNoFalseAlarmAndNoMiss() {
    assertThat(missedShare(true)).isZero();
  }

  @Test
  void registersHaveNoFalseAlarmAndFewMisses() {
    assertThat(missedShare(false)).isLessThan(0.02);
  }

  /** Fails on a false alarm, and returns the share of violations that the checker missed. */
  private static double missedShare(boolean ofLists) {
    int cases = 0;
    int violations = 0;
    int missed = 0;
    Random random = new Random(1);
    for (int i = 0; i < HISTORIES; i++) {
      var history = history(random, ofLists);
      for (Precedence precedence : Arrays.asList(null, Precedence.SESSION, Precedence.REAL_TIME)) {
        Precedence searched = Objects.requireNonNullElse(precedence, Precedence.REAL_TIME);
        List<Anomaly> found =
            ofLists
                ? Anomalies.ofLists(history, searched)
                : Anomalies.ofRegisters(history, searched);
        for (ConsistencyModel model : MODELS) {
          boolean isReported =
              found.stream()
                  .map(Anomaly::kind)
                  .anyMatch(precedence == null ? model::forbids : model::forbidsWithPrecedence);
          boolean holds = new IsolationOracle(history, ofLists, model, precedence).holds();
          if (holds || ofLists) {
            assertThat(isReported)
                .as("%s by %s: %s in%n%s", model, precedence, found, history)
                .isEqualTo(!holds);
          }
          cases++;
          violations += holds ? 0 : 1;
          missed += holds || isReported ? 0 : 1;
        }
      }
    }
    assertThat(violations).as("both verdicts are common").isBetween(cases / 10, cases * 9 / 10);
    System.out.printf("missed %d of %d violations%n", missed, violations);
    return (double) missed / violations;
  }

  /** Transactions commit in a random order, and read from faulty snapshots of that order. */
  private static History<Transaction, Transaction> history(Random random, boolean ofLists) {
    List<List<MicroOperation>> requests = new ArrayList<>();
    int keys = random.nextInt(1, 4);
    int value = 0;
    for (int left = random.nextInt(2, 6); left > 0; left--) {
      List<MicroOperation> steps = new ArrayList<>();
      for (int length = random.nextInt(1, 5); length > 0; length--) {
        int key = random.nextInt(keys);
        steps.add(
            random.nextBoolean()
                ? MicroOperation.read(key)
                : ofLists
                    ? MicroOperation.append(key, ++value)
                    : MicroOperation.write(key, ++value));
      }
      requests.add(steps);
    }
    List<Integer> order = new ArrayList<>(IntStream.range(0, requests.size()).boxed().toList());
    if (random.nextBoolean()) {
      Collections.shuffle(order, random);
    }
    Recorder<Transaction, Transaction> recorder = new Recorder<>();
    Map<Integer, Runnable> running = new TreeMap<>();
    for (int place : order) {
      int process = random.nextInt(4);
      running.getOrDefault(process, () -> {}).run();
      var call = recorder.call(process, 0, new Transaction(requests.get(place)));
      Transaction result = result(random, requests, place, ofLists);
      int outcome = random.nextInt(16);
      running.put(
          process,
          outcome == 0
              ? () -> call.failed(0)
              : outcome < 3 ? () -> call.unknown(0) : () -> call.ok(0, result));
    }
    running.values().forEach(Runnable::run);
    return recorder.history();
  }

  private static Transaction result(
      Random random, List<List<MicroOperation>> requests, int place, boolean ofLists) {
    List<MicroOperation> visible = new ArrayList<>();
    requests.subList(0, place).stream()
        .filter(one -> random.nextInt(3) > 0)
        .forEach(visible::addAll);
    List<MicroOperation> steps = new ArrayList<>();
    for (MicroOperation step : requests.get(place)) {
      visible.add(step);
      List<Object> writes = IsolationOracle.written(visible, step.key());
      if (random.nextInt(12) == 0) {
        corrupt(
            random,
            writes,
            IsolationOracle.written(requests.get(random.nextInt(requests.size())), step.key()));
      }
      steps.add(
          step.isRead()
              ? MicroOperation.read(step.key(), IsolationOracle.value(writes, ofLists))
              : step);
    }
    return new Transaction(steps);
  }

  private static void corrupt(Random random, List<Object> writes, List<Object> foreign) {
    switch (random.nextInt(3)) {
      case 0 -> Collections.shuffle(writes, random);
      case 1 -> writes.removeIf(one -> random.nextBoolean());
      default -> writes.addAll(foreign);
    }
  }
}
