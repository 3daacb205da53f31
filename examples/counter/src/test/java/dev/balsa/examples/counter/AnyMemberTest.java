// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a member that does not lead can do, over the real WAL and TCP. The manual quotes it. */
@Timeout(300)
@Tag("slow")
class AnyMemberTest {
  @TempDir private Path root;

  @Test
  void aLearnerReadsItsWriteChangesMembershipAndKnowsTheLeader() throws Exception {
    String first = FreePorts.address();
    String second = FreePorts.address();
    Members members = Members.of("1=" + first).withClientAddress(1, "https://one.example");
    NettyTransport transport = NettyTransport.builder().bind(first).build();
    Counter counter = new Counter();
    try (RaftNode<Long> leader =
            builder(1, transport, new Counter()).bootstrap(members, "any").start();
        RaftNode<Long> follower =
            builder(2, NettyTransport.builder().bind(second).build(), counter)
                .join(first)
                .start()) {
      Map<String, LongSupplier> values = register(leader, transport);
      leader.propose(Counter.add(1)).get();
      awaitSettled(leader);
      leader.raiseFeatureLevel().get();
      leader.changeMembership(MembershipChange.none().addLearner(Member.of(2, second))).get();

      awaitSettled(leader, follower);
      Indexed<Long> write = leader.proposeIndexed(Counter.add(5)).get();
      long value = follower.readAtLeast(write.index(), counter::value).get();
      assertThat(value).isEqualTo(6).isEqualTo(write.result());
      assertThat(follower.status().membership().clientAddress(follower.status().leader()))
          .contains("https://one.example");

      Membership current = follower.status().membership();
      MembershipChange change =
          MembershipChange.none().updateClientAddress(current, 2, "https://two.example");
      Membership changed = follower.requestMembershipChange(change.expecting(null)).get();
      assertThat(changed.clientAddress(2)).contains("https://two.example");
      awaitAsserted(
          () ->
              assertThat(leader.status().membership().clientAddress(2))
                  .contains("https://two.example"));
      awaitAsserted(() -> assertThat(values.get("leaders").getAsLong()).isEqualTo(1));
      awaitAsserted(
          () -> assertThat(values.get("transport_peers_connected").getAsLong()).isEqualTo(1));
    }
  }

  private static Map<String, LongSupplier> register(RaftNode<Long> node, NettyTransport transport) {
    Map<String, LongSupplier> values = new TreeMap<>();
    MetricVisitor visitor =
        new MetricVisitor() {
          @Override
          public void counter(Metric metric, LongSupplier value) {
            values.put(metric.name() + "_total", value);
          }

          @Override
          public void gauge(Metric metric, LongSupplier value) {
            values.put(metric.name(), value);
          }

          @Override
          public void histogram(Metric metric, HostMetrics.Histogram histogram) {
            values.put(metric.name() + "_count", histogram::count);
            values.put(metric.name() + "_sum", histogram::sum);
          }
        };
    node.metrics().visit(visitor);
    transport.visitMetrics(visitor);
    return values;
  }

  private RaftNodeBuilder<Long> builder(long id, NettyTransport transport, Counter counter) {
    return RaftNode.<Long>builder()
        .self(id)
        .storage(Wal.in(WalConfig.of(root.resolve("m" + id)).withSegmentBytes(1 << 20)))
        .transport(transport)
        .stateMachine(counter)
        .options(options -> options.applyThreads(2).requestTimeout(DEADLINE));
  }
}
