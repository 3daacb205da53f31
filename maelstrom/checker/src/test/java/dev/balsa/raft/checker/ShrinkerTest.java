// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.model.ListAppend;
import dev.balsa.raft.checker.model.Register;
import dev.balsa.raft.checker.support.FailurePicture;
import dev.balsa.raft.checker.support.Recorder;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ShrinkerTest {
  private final Register<Integer> register = new Register<>();

  /** Writes 0 to 99, each followed by a correct read, and then a read of {@code value}. */
  private Failure<Integer, Register.Input<Integer>, Register.Output<Integer>> lastRead(
      Integer value) {
    Recorder<Register.Input<Integer>, Register.Output<Integer>> recorder = new Recorder<>();
    for (int i = 0; i < 100; i++) {
      recorder.call(0, 0, new Register.Write<>(i)).ok(0, new Register.Written<>());
      recorder.call(0, 0, new Register.Read<>()).ok(0, new Register.Value<>(i));
    }
    recorder.call(0, 0, new Register.Read<>()).ok(0, new Register.Value<>(value));
    return Linearizability.check(register, recorder.history()).failure();
  }

  private List<Integer> keptIds(Integer value, Budget budget) {
    return Shrinker.shrink(register, lastRead(value), budget).operations().stream()
        .map(Operation::id)
        .toList();
  }

  @Test
  void staleReadKeepsItsSourceAndTheLastWrite() {
    assertThat(keptIds(40, Budget.STANDARD)).containsExactly(80, 198, 200);
  }

  @Test
  void readOfNothingKeepsOneWrite() {
    assertThat(keptIds(null, Budget.STANDARD)).containsExactly(198, 200);
  }

  @Test
  void inventedValueNeedsNoWrite() {
    assertThat(FailurePicture.shrunkHtml(register, lastRead(-1), Budget.STANDARD))
        .contains("One operation shows this", "Left out: 200");
  }

  @Test
  void nothingIsRemovedWithoutBudgetToVerifyIt() {
    assertThat(keptIds(40, Budget.STANDARD.steps(1))).hasSize(201);
    assertThat(keptIds(40, Budget.STANDARD.until(() -> true))).hasSize(201);
  }

  @Test
  void violationRemainsWhicheverOperationsArePutBack() {
    compareWithBruteForce(register, Inputs.register(3));
    compareWithBruteForce(new ListAppend<>(), Inputs.listAppend(2, 4));
  }

  private static <S, I, O> void compareWithBruteForce(
      Model<S, I, O> model, Function<Random, I> inputs) {
    int shrunkCount = 0;
    for (int seed = 0; seed < 2_000; seed++) {
      History<I, O> history =
          new Service<>(model, inputs, new Random(seed), 3).odds(5, 15, 30).run(8);
      Failure<S, I, O> failure = Linearizability.check(model, history).failure();
      if (failure == null) {
        continue;
      }
      Failure<S, I, O> shrunk = Shrinker.shrink(model, failure, Budget.STANDARD);
      assertThat(shrunk.blocked()).isEqualTo(failure.blocked());
      List<Operation<I, O>> removed = new ArrayList<>(failure.operations());
      removed.removeAll(shrunk.operations());
      shrunkCount += removed.isEmpty() ? 0 : 1;
      for (int choice = 0; choice < (1 << removed.size()); choice++) {
        List<Operation<I, O>> operations = new ArrayList<>(shrunk.operations());
        for (int i = 0; i < removed.size(); i++) {
          if ((choice & (1 << i)) != 0) {
            operations.add(removed.get(i));
          }
        }
        assertThat(BruteForce.isLinearizable(model, operations))
            .as("seed %d: %s", seed, operations)
            .isFalse();
      }
    }
    assertThat(shrunkCount).isGreaterThan(100);
  }
}
