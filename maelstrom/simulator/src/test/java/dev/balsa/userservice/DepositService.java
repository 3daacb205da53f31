// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Replica;
import dev.balsa.raft.simulator.Service;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.Supplier;

/** Each client deposits 1 into its own account, and retries. */
class DepositService implements Service<Deposits, Long, Long, Long> {
  private final Supplier<Deposits> machines;

  DepositService(Supplier<Deposits> machines) {
    this.machines = machines;
  }

  @Override
  public Deposits machine() {
    return machines.get();
  }

  @Override
  public Call<Deposits, Long, Long, Long> call(Chance chance, long client, long sequence) {
    byte[] command = ("deposit " + client + " " + sequence).getBytes(StandardCharsets.UTF_8);
    return Call.<Deposits, Long, Long, Long>command(client, command, balance -> balance).retried();
  }

  @Override
  public Model<Long, Long, Long> model() {
    return new Model<>() {
      @Override
      public Long initial() {
        return 0L;
      }

      @Override
      public Step<Long, Long> step(Long balance, Long client) {
        return new Step<>(balance + 1, balance + 1);
      }

      @Override
      public Object key(Long client) {
        return client;
      }
    };
  }

  @Override
  public void checkInvariants(Deposits machine) {
    assertThat(machine.isOutOfOrder).as("an audit by a deposed leader").isFalse();
  }

  /** The same with readable states, which leave the sequence numbers out. */
  static class Described extends DepositService {
    Described(Supplier<Deposits> machines) {
      super(machines);
    }

    @Override
    public String describeState(Deposits machine) {
      StringBuilder text = new StringBuilder();
      machine.balances.forEach(
          (client, balance) -> text.append("account " + client + " = " + balance + "\n"));
      return text.toString();
    }
  }

  /** The same with a job that the leader runs every 100 ms. */
  static final class Audited extends DepositService {
    private final boolean isFenced;

    Audited(boolean isFenced) {
      super(Deposits::new);
      this.isFenced = isFenced;
    }

    @Override
    public NodeListener onStart(Replica<Deposits, Long> replica) {
      RaftNode<Long> node = replica.node();
      return new NodeListener() {
        private long leads;

        @Override
        public void onLeaderReady(long group, long term) {
          leads = term;
          audit(term);
        }

        @Override
        public void onLeaderLost(long group, long term) {
          leads = 0;
        }

        private void audit(long term) {
          if (leads == term) {
            byte[] command = ("audit " + term).getBytes(StandardCharsets.UTF_8);
            var _ = isFenced ? node.proposeAsLeader(term, command) : node.propose(command);
            var unusedTimer = node.after(Duration.ofMillis(100)).thenRun(() -> audit(term));
          }
        }
      };
    }
  }
}
