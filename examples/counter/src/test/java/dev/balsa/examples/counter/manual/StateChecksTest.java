// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Checked;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The snippets of docs/3-build/failures.md#state-checks. */
@Timeout(120)
class StateChecksTest {
  record Balances(Map<String, Long> byName) {}

  private static final Codec<Balances> BALANCES = Codec.of(Balances.class);

  private static final class Bank extends TypedStateMachine<String, Long, Balances>
      implements Checked {
    private Map<String, Long> balances = new HashMap<>();

    Bank() {
      super(Codec.STRING, Codec.LONG, BALANCES);
    }

    @Override
    protected Long apply(String name, long index) {
      return balances.merge(name, 1L, Long::sum);
    }

    @Override
    protected Balances state() {
      return new Balances(Map.copyOf(balances));
    }

    @Override
    protected void restoreState(Balances state) {
      balances = new HashMap<>(state.byName());
    }

    @Override
    public Snapshot canonicalState() {
      Balances copy = state();
      return out -> out.write(BALANCES.encode(copy)); // a derived codec sorts maps and sets
    }
  }

  @Test
  void anInMemoryMachineIsHashedThroughItsCodec(@TempDir Path directory) throws Exception {
    String address = FreePorts.address();
    try (RaftNode<Applied<Long>> node =
        RaftNode.<Applied<Long>>builder()
            .self(1)
            .storage(Wal.in(WalConfig.of(directory).withSegmentBytes(1 << 20)))
            .transport(NettyTransport.builder().bind(address).build())
            .stateMachine(new Bank())
            .bootstrap(Members.of(Map.of(1L, address)))
            .start()) {
      TypedClient.of(Codec.STRING, node).proposeOnce("first", "alice").get();
      StateCheck check = node.checkState().get(); // on any member
      if (check.verdict() != StateCheck.Verdict.EQUAL) {
        System.out.println(check);
      }
      assertThat(check.verdict()).isEqualTo(StateCheck.Verdict.EQUAL);
      assertThat(check.replicas().get(0).bytes())
          .isEqualTo(BALANCES.encode(new Balances(Map.of("alice", 1L))).length);
    }
  }
}
