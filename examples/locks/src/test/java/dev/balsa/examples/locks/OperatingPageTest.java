// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The membership and TLS calls of docs/5-reference/embedding.md. */
@Timeout(300)
@Tag("slow")
class OperatingPageTest {
  @Test
  void aMemberJoinsAndIsPromoted(@TempDir Path root) throws Exception {
    String seed = FreePorts.address();
    try (var server =
        BalsaServer.of(new Locks())
            .start(
                "--id=1",
                "--data-dir=" + root.resolve("1"),
                "--members=1=" + seed,
                "--wal.segment-bytes=1MB")) {
      addMember(
          server.group().node(), seed, WalConfig.of(root.resolve("4")).withSegmentBytes(1 << 20));
    }
  }

  private static void addMember(RaftNode<?> leader, String seed, WalConfig log) throws Exception {
    awaitSettled(leader);
    String address = FreePorts.address();
    var joiner =
        RaftNode.builder()
            .self(4)
            .storage(Wal.in(log))
            .transport(NettyTransport.builder().bind(address).build())
            .join(seed) // asked only until this node is a member
            .startWith(new Locks(), TypedGroup::of);
    try (var node = joiner.node()) {
      var change = MembershipChange.none().addLearner(Member.of(4, address));
      leader.requestMembershipChange(change).get();
      awaitSettled(leader, node);
      node.readIndex().get();
      await(() -> tryPromote(leader));
      long token =
          joiner.proposeOnce("job-1", new Locks.Acquire("ann", "printer", 600)).get().value();
      assertThat(joiner.read(locks -> locks.holder("printer")).get()).isEqualTo(token);
      assertThat(leader.status().membership().voters().contains(4)).isTrue();
    }
  }

  private static boolean tryPromote(RaftNode<?> leader) throws InterruptedException {
    try {
      leader.changeMembership(MembershipChange.none().promote(4)).get();
      return true;
    } catch (ExecutionException e) {
      assertThat(e.getCause())
          .isInstanceOfSatisfying(
              RefusedException.class,
              refused -> assertThat(refused.refusal().reason()).isEqualTo(Reason.LEARNER_BEHIND));
      return false;
    }
  }

  @Test
  void tlsNamesAMissingCertificateFile() {
    assertThatThrownBy(OperatingPageTest::tlsTransport)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("member.crt");
  }

  private static NettyTransport tlsTransport() throws IOException {
    Certificates certificates =
        Certificates.of(Path.of("member.crt"), Path.of("member.key"), Path.of("ca.crt"));
    NettyTransport transport =
        NettyTransport.builder().bind("10.0.0.1:7101").tls(certificates).build();
    return transport;
  }
}
