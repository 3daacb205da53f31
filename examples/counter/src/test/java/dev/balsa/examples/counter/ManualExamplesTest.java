// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the code that the README and the membership and security pages quote. */
@Timeout(300)
class ManualExamplesTest {
  @Test
  void aNodeServesRequestsAndAdmitsAMember(@TempDir Path root) throws Exception {
    Path directory = root.resolve("1");
    String address = FreePorts.address();
    Members members = Members.of("1=" + address);

    Counter counter = new Counter();
    RaftNode<Long> node =
        RaftNode.<Long>builder()
            .self(1)
            .storage(Wal.in(directory))
            .transport(NettyTransport.builder().bind(address).build())
            .stateMachine(counter)
            .bootstrap(members, "counter")
            .start();
    try (node) {
      long sum = node.propose(Counter.add(5)).get();
      long value = node.read(counter::value).get();
      assertThat(sum).isEqualTo(5);
      assertThat(value).isEqualTo(5);
      addMember(node, address, root.resolve("4"), FreePorts.address());
    }
  }

  private static void addMember(RaftNode<Long> leader, String seed, Path directory, String address)
      throws Exception {
    RaftNode<Long> joiner =
        RaftNode.<Long>builder()
            .self(4)
            .storage(Wal.in(directory))
            .transport(NettyTransport.builder().bind(address).build())
            .stateMachine(new Counter())
            .join(seed) // asked only until this node is a member
            .start();
    try (joiner) {
      awaitSettled(leader);
      leader.changeMembership(MembershipChange.none().addLearner(Member.of(4, address))).get();
      awaitSettled(leader, joiner);
      joiner.readIndex().get();
      await(() -> tryPromote(leader));
      assertThat(joiner.propose(Counter.add(2)).get()).isEqualTo(7);
      assertThat(leader.status().membership().voters().contains(4)).isTrue();
    }
  }

  private static boolean tryPromote(RaftNode<Long> leader) throws InterruptedException {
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
    assertThatThrownBy(ManualExamplesTest::tlsTransport)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("member.crt");
  }

  private static NettyTransport tlsTransport() throws IOException {
    Certificates certificates =
        Certificates.of(Path.of("member.crt"), Path.of("member.key"), Path.of("ca.crt"));
    NettyTransport transport =
        NettyTransport.builder().bind("10.0.0.1:7001").tls(certificates).build();
    return transport;
  }
}
