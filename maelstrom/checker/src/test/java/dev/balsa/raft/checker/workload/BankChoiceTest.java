// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.checker.workload.BankCheck.Input;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One choice of the transfers of unknown outcome must explain all accounts at once. */
@Tag("slow")
class BankChoiceTest {
  private static final long BALANCE = 1L << 40;

  private final Random random = new Random(1);
  private final List<String> undecided = new ArrayList<>();

  private static Map<String, Long> opening(int accounts) {
    Map<String, Long> balances = new TreeMap<>();
    IntStream.range(0, accounts).forEach(account -> balances.put("" + account, BALANCE));
    return balances;
  }

  private static Map<String, Long> after(Map<String, Long> before, List<Input> transfers) {
    Map<String, Long> balances = new TreeMap<>(before);
    for (Input transfer : transfers) {
      balances.merge(transfer.from(), -transfer.amount(), Long::sum);
      balances.merge(transfer.to(), transfer.amount(), Long::sum);
    }
    return balances;
  }

  private List<Input> draw(int count, int accounts, int leastAmount, int mostAmount) {
    List<Input> transfers = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int from = random.nextInt(accounts);
      int to = (from + random.nextInt(1, accounts)) % accounts;
      transfers.add(new Input("" + from, "" + to, random.nextInt(leastAmount, mostAmount + 1)));
    }
    return transfers;
  }

  private Map<String, Long> afterSomeOf(List<Input> transfers, int accounts) {
    double share = random.nextDouble();
    return after(
        opening(accounts), transfers.stream().filter(any -> random.nextDouble() < share).toList());
  }

  private List<String> check(List<Input> unknown, Map<String, Long> balances) {
    Recorder<Input, Map<String, Long>> bank = new Recorder<>();
    for (int i = 0; i < unknown.size(); i++) {
      bank.call(i + 1, 0, unknown.get(i)).unknown(0);
    }
    bank.call(0, 0, Input.READ).ok(0, balances);
    return BankCheck.check(opening(balances.size()), bank.history(), undecided::add);
  }

  /** Each balance is possible by itself, and the total is right. */
  @Test
  void moneyDoesNotFlowAgainstATransfer() {
    List<Input> unknown =
        List.of(new Input("0", "1", 3), new Input("2", "1", 3), new Input("2", "3", 3));

    assertThat(check(unknown, after(opening(4), List.of(new Input("0", "3", 3)))))
        .singleElement()
        .asString()
        .startsWith("no choice of the 3 transfers of unknown outcome among accounts [0, 1, 2, 3]");
  }

  @Test
  void smallHistoriesAgreeWithBruteForce() {
    int foundOnlyJointly = 0;
    for (int round = 0; round < 3000; round++) {
      List<Input> unknown = draw(random.nextInt(1, 9), 4, -2, 5);
      Set<Map<String, Long>> possible = new HashSet<>(Set.of(opening(4)));
      for (Input transfer : unknown) {
        possible.addAll(possible.stream().map(one -> after(one, List.of(transfer))).toList());
      }
      Map<String, Long> read = after(afterSomeOf(unknown, 4), draw(random.nextInt(2), 4, 1, 3));

      List<String> wrong = check(unknown, read);

      assertThat(wrong.isEmpty()).as("%s, %s", unknown, read).isEqualTo(possible.contains(read));
      foundOnlyJointly += wrong.stream().anyMatch(one -> one.startsWith("no choice")) ? 1 : 0;
    }
    assertThat(undecided).isEmpty();
    assertThat(foundOnlyJointly).as("histories that only the search refutes").isPositive();
  }

  @ParameterizedTest
  @CsvSource({"2, 500", "5, 40", "5, 500", "10, 60", "10, 200", "20, 100"})
  void ordinaryHistoriesAreValid(int accounts, int transfers) {
    for (int round = 0; round < 20; round++) {
      List<Input> unknown = draw(transfers, accounts, 1, 5);

      assertThat(check(unknown, afterSomeOf(unknown, accounts))).isEmpty();
    }
    assertThat(undecided).isEmpty();
  }

  @Test
  void aSearchThatGivesUpSaysSo() {
    List<Input> unknown = draw(600, 150, 1, 5);
    List<Input> applied = unknown.stream().filter(any -> random.nextBoolean()).toList();

    assertThat(check(unknown, after(opening(150), applied))).isEmpty();
    assertThat(undecided)
        .singleElement()
        .asString()
        .startsWith("the checker cannot decide whether 600 transfers of unknown outcome")
        .endsWith("use fewer accounts, or a shorter run");
  }
}
