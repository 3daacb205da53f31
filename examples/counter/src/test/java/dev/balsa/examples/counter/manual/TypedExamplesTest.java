// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Keys and sessions survive restarts on the real WAL and transport. */
@Timeout(300)
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class TypedExamplesTest {
  @TempDir Path root;
  private final List<String> addresses = new ArrayList<>();
  private final List<RaftNode<Applied<Long>>> nodes = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() {
    nodes.forEach(RaftNode::close);
    nodes.clear();
  }

  @Test
  void commandsRunOnceAcrossAShutdownAndARestart() throws Exception {
    for (int i = 0; i < 3; i++) {
      addresses.add(FreePorts.address());
    }
    start();
    RaftNode<Applied<Long>> node = nodes.get(0);
    node.readIndex().get();

    TypedClient<Long, Long> client = TypedClient.of(Codec.LONG, node);
    long total = client.propose(5L).get().value();
    assertThat(total).isEqualTo(5);

    Applied<Long> first = client.proposeOnce("alice/order-17", 10L).get();
    Applied<Long> again = client.proposeOnce("alice/order-17", 10L).get(); // the first result
    assertThat(List.of(first.value(), again.value())).containsOnly(15L);

    Session<Long, Long> session = client.openSession().get().keepAlive();
    long sum = session.propose(1L).get().value();
    assertThat(sum).isEqualTo(16);

    proposeWhileAMemberStops();
    nodes.get(1).takeSnapshot().get();
    stop();
    start();
    for (RaftNode<Applied<Long>> member : nodes) {
      TypedClient<Long, Long> restarted = TypedClient.of(Codec.LONG, member);
      assertThat(restarted.proposeOnce("alice/order-17", 10L).get().index())
          .isEqualTo(first.index());
      assertThat(restarted.proposeInSession(session.id(), 1, 0, 1L).get().value()).isEqualTo(16);
      assertThat(restarted.propose(0L).get().value()).isEqualTo(516);
    }
  }

  private void proposeWhileAMemberStops() throws Exception {
    Session<Long, Long> session =
        TypedClient.ofMembers(Codec.LONG, () -> nodes).openSession().get();
    List<CompletableFuture<Applied<Long>>> calls = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      calls.add(session.propose(1L));
      if (i == 250) {
        nodes.get(0).close();
      }
    }
    assertThat(calls)
        .map(call -> call.join().value())
        .containsExactlyInAnyOrderElementsOf(LongStream.rangeClosed(17, 516).boxed().toList());
  }

  private void start() throws IOException {
    Members members = Members.of("1=%s,2=%s,3=%s".formatted(addresses.toArray()).split(",", -1));
    for (int id = 1; id <= 3; id++) {
      nodes.add(
          RaftNode.<Applied<Long>>builder()
              .self(id)
              .storage(Wal.in(WalConfig.of(root.resolve("member" + id)).withSegmentBytes(1 << 20)))
              .transport(NettyTransport.builder().bind(addresses.get(id - 1)).build())
              .stateMachine(new SumMachine())
              .bootstrap(members, "total")
              .start());
    }
    awaitSettled(nodes);
  }
}
