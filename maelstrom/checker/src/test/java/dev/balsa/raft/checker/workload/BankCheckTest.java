// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.support.Recorder;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BankCheckTest {
  private final Recorder<BankCheck.Input, Map<String, Long>> bank = new Recorder<>();

  private Recorder<BankCheck.Input, Map<String, Long>>.Call transfer(long amount) {
    return bank.call(1, 0, new BankCheck.Input("a", "b", amount));
  }

  private void read(long a, long b) {
    bank.call(2, 0, BankCheck.Input.READ).ok(0, Map.of("a", a, "b", b));
  }

  private void expect(String... wrong) {
    assertThat(BankCheck.check(Map.of("a", 10L, "b", 10L), bank.history()))
        .hasSize(wrong.length)
        .zipSatisfy(List.of(wrong), (one, start) -> assertThat(one).startsWith(start));
  }

  @Test
  void nothingIsMadeOrLost() {
    transfer(3).ok(0, null);
    transfer(2).unknown(0);
    transfer(4).failed(0);
    read(7, 13);
    read(5, 15);
    expect();
  }

  @Test
  void aTransferThatIsSeenHalf() {
    transfer(3).ok(0, null);
    read(7, 10);
    read(7, 13);
    expect("the total is 20: #1");
  }

  @Test
  void aDebt() {
    transfer(11).ok(0, null);
    read(-1, 21);
    expect("there are no debts: #1");
  }

  /** The total alone would not tell. */
  @Test
  void aTransferThatIsLost() {
    transfer(3).ok(0, null);
    read(10, 10);
    expect("account a, changes: #1", "account b, changes: #1");
  }
}
