// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.model.KeyValue;
import dev.balsa.raft.checker.model.ListAppend;
import dev.balsa.raft.checker.model.Register;
import dev.balsa.raft.checker.model.RevisionedKeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The search against the definition, on 100,000 random small histories of each model. */
@Tag("slow")
class BruteForceTest {
  private static final int HISTORIES = 100_000;

  /** Of a hundred histories, at least so many have to be of each kind, or too little is tried. */
  private static final int AT_LEAST_IN_100 = 5;

  @Test
  void registers() {
    compare(new Register<>(), Inputs.register(3));
  }

  @Test
  void keysAndValues() {
    compare(new KeyValue<>(), Inputs.keyValue(2, 3));
  }

  @Test
  void keysAndValuesWithRevisions() {
    compare(new RevisionedKeyValue<>(), Inputs.revisioned(2, 2));
  }

  @Test
  void lists() {
    compare(new ListAppend<>(), Inputs.listAppend(2, 4));
  }

  private static <S, I, O> void compare(Model<S, I, O> model, Function<Random, I> inputs) {
    int linearizable = 0;
    for (int seed = 0; seed < HISTORIES; seed++) {
      Random random = new Random(seed);
      History<I, O> history =
          new Service<>(model, inputs, random, 2 + random.nextInt(3))
              .odds(5, 15, 40)
              .run(2 + random.nextInt(6));
      boolean expected = BruteForce.isLinearizable(model, history.operations());
      Linearizability.Report<S, I, O> report = Linearizability.check(model, history);
      assertThat(report.verdict())
          .as("seed %d%n%s", seed, history)
          .isEqualTo(expected ? Verdict.LINEARIZABLE : Verdict.VIOLATION);
      if (expected) {
        linearizable++;
      } else {
        assertIsSmallest(model, report.failure());
      }
    }
    assertThat(linearizable)
        .isBetween(HISTORIES / 100 * AT_LEAST_IN_100, HISTORIES / 100 * (100 - AT_LEAST_IN_100));
  }

  /** It is not linearizable by itself, but it is as long as the blocked operation has not ended. */
  private static <S, I, O> void assertIsSmallest(Model<S, I, O> model, Failure<S, I, O> failure) {
    assertThat(BruteForce.isLinearizable(model, failure.operations())).as("%s", failure).isFalse();
    List<Operation<I, O>> before = new ArrayList<>();
    for (Operation<I, O> operation : failure.operations()) {
      boolean isUnderWay = operation.deadline() >= failure.blocked().deadline();
      before.add(isUnderWay ? unended(operation) : operation);
    }
    assertThat(BruteForce.isLinearizable(model, before)).as("%s", failure).isTrue();
    assertThat(failure.prefix())
        .extracting(Failure.Placed::operation)
        .doesNotContain(failure.blocked())
        .isSubsetOf(failure.operations());
    assertThat(failure.dismissed())
        .extracting(Failure.Dismissed::operation)
        .contains(failure.blocked());
  }

  private static <I, O> Operation<I, O> unended(Operation<I, O> one) {
    return new Operation<>(
        one.id(), one.process(), one.input(), one.call(), null, Outcome.UNKNOWN, null);
  }
}
