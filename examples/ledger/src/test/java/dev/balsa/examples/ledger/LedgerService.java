// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.ledger.Accounts.Result;
import dev.balsa.examples.ledger.Accounts.Summary;
import dev.balsa.examples.ledger.Command.Deposit;
import dev.balsa.examples.ledger.Command.Transfer;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Replica;
import dev.balsa.raft.simulator.Service;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rocksdb.Options;

/** One shard in the simulator, on RocksDB. An input is a command, or an account to read. */
class LedgerService implements Service<Accounts, Applied<Result>, Object, Long> {
  static final Duration INTEREST_EVERY = Duration.ofMillis(20);
  private static final List<String> NAMES = List.of("alice", "bob", "carol");

  /** Without background compactions, which would make runs differ. */
  static class SimulatedAccounts extends Accounts {
    @Override
    protected void configure(Options options) {
      super.configure(options);
      options.setDisableAutoCompactions(true).setMaxFileOpeningThreads(1);
    }
  }

  @Override
  public Accounts machine() {
    return new SimulatedAccounts();
  }

  /** The simulated clients retry, so the shard does not. */
  Shard newShard(RaftNode<Applied<Result>> node, Accounts accounts) {
    return new Shard(node, accounts, Duration.ZERO, INTEREST_EVERY);
  }

  private Shard shard(Replica<Accounts, Applied<Result>> replica) {
    return replica.local(Shard.class, () -> newShard(replica.node(), replica.machine()));
  }

  @Override
  public NodeListener onStart(Replica<Accounts, Applied<Result>> replica) {
    return new NodeListener() {
      @Override
      public void onLeaderReady(long group, long term) {
        shard(replica).onLeaderReady(term);
      }
    };
  }

  @Override
  public Call<Accounts, Applied<Result>, Object, Long> call(
      Chance chance, long client, long sequence) {
    String name = anyName(chance);
    if (chance.oneIn(3)) {
      return Call.read(name, accounts -> accounts.balance(name));
    }
    Command command = anyCommand(name, chance);
    String key = client + "/" + sequence;
    Call<Accounts, Applied<Result>, Object, Long> call =
        Call.request(
            command,
            replica -> shard(replica).submit(key, command).thenApply(r -> r.value().balance()));
    return call.retried();
  }

  static Command anyCommand(String name, Chance chance) {
    return chance.oneIn(2)
        ? new Deposit(name, chance.between(1, 1_000))
        : new Transfer(name, anyName(chance), chance.between(1, 10_000));
  }

  static String anyName(Chance chance) {
    return NAMES.get((int) chance.between(0, NAMES.size() - 1));
  }

  @Override
  public Model<Map<String, Long>, Object, Long> model() {
    return Model.of(
        Map.of("alice", 0L, "bob", 0L, "carol", 0L),
        (before, input) -> {
          Map<String, Long> after = new HashMap<>(before);
          if (input instanceof Deposit deposit) {
            return new Model.Step<>(
                after, after.merge(deposit.account(), deposit.amount(), Long::sum));
          } else if (input instanceof Transfer transfer) {
            if (before.get(transfer.from()) >= transfer.amount()) {
              after.merge(transfer.from(), -transfer.amount(), Long::sum);
              after.merge(transfer.to(), transfer.amount(), Long::sum);
            }
            return new Model.Step<>(after, after.get(transfer.from()));
          }
          return new Model.Step<>(before, before.get((String) input));
        });
  }

  @Override
  public void checkInvariants(Accounts accounts) {
    Summary summary = accounts.summary();
    assertThat(summary.periodsAccrued())
        .as("interest periods accrued")
        .isEqualTo(summary.lastPeriod());
    assertThat(NAMES.stream().mapToLong(accounts::balance).sum())
        .as("sum of balances")
        .isEqualTo(summary.total());
  }

  @Override
  public String describeState(Accounts accounts) {
    StringBuilder text = new StringBuilder(accounts.summary() + "\n");
    NAMES.forEach(name -> text.append(name + " has " + accounts.balance(name) + "\n"));
    return text + accounts.describeState();
  }
}
