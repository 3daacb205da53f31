// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.ledger.Command.Transfer;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.TypedSimulation;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rocksdb.RocksDBException;

/** Simulates the accounts with derived commands, and compares those with the written generator. */
@Tag("slow")
class DerivedLedgerTest {
  /** Gives the invariants and the injected bugs access to all balances. */
  private static class Audited extends LedgerService.SimulatedAccounts {
    LongStream balances() {
      return scan("account/".getBytes(UTF_8), Integer.MAX_VALUE).stream()
          .mapToLong(entry -> ByteBuffer.wrap(entry.getValue()).getLong());
    }

    void setBalance(String account, long cents) throws RocksDBException {
      put(("account/" + account).getBytes(UTF_8), Codec.LONG.encode(cents));
    }
  }

  private static TypedSimulation<?, ?, Audited> derived(Supplier<Audited> machines) {
    return withChecks(Simulation.of(machines, Command.CODEC));
  }

  private static TypedSimulation<?, ?, Audited> written(Supplier<Audited> machines) {
    return withChecks(
        Simulation.of(
            machines,
            Command.CODEC,
            chance -> LedgerService.anyCommand(LedgerService.anyName(chance), chance)));
  }

  private static TypedSimulation<?, ?, Audited> withChecks(TypedSimulation<?, ?, Audited> plain) {
    return plain
        .queries(Audited::balance, Codec.STRING)
        .invariant("the total is right", all -> all.balances().sum() == all.summary().total())
        .invariant("no account is overdrawn", all -> all.balances().allMatch(cents -> cents >= 0))
        .failOnWarnings()
        .seeds(2);
  }

  @Test
  void theAccountsSurviveDerivedCommands() {
    SimulationReport report = derived(Audited::new).seeds(1).check();

    assertThat(report.outcomes()).containsOnlyKeys("Deposit", "Transfer", "AccrueInterest");
    assertThat(report.outcomes().values()).allMatch(counts -> counts.containsKey("succeeded"));
  }

  @Test
  @Tag("extended")
  void bothFindATransferToItselfThatCreatesMoney() {
    class ReadingFirst extends Audited {
      @Override
      protected Result apply(Command command, long index) throws RocksDBException {
        if (!(command instanceof Transfer transfer)) {
          return super.apply(command, index);
        }
        long credited = balance(transfer.to()) + transfer.amount();
        Result result = super.apply(command, index);
        if (result.declined().isEmpty()) {
          setBalance(transfer.to(), credited);
        }
        return result;
      }
    }
    assertThatThrownBy(derived(ReadingFirst::new)::check).hasMessageContaining("total is right");
    assertThatThrownBy(written(ReadingFirst::new)::check).hasMessageContaining("total is right");
  }

  @Test
  @Tag("extended")
  void onlyDerivedCommandsFindAnOverdraftOfOneCent() {
    class OffByOne extends Audited {
      @Override
      protected Result apply(Command command, long index) throws RocksDBException {
        if (command instanceof Transfer transfer
            && transfer.amount() > 1
            && transfer.amount() == balance(transfer.from()) + 1) {
          setBalance(transfer.from(), -1);
          setBalance(transfer.to(), balance(transfer.to()) + transfer.amount());
          return new Result(balance(transfer.from()), "");
        }
        return super.apply(command, index);
      }
    }
    assertThatThrownBy(derived(OffByOne::new)::check).hasMessageContaining("overdrawn");
    assertThat(written(OffByOne::new).check().warnings()).isEmpty();
  }
}
