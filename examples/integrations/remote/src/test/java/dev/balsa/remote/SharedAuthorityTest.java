// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** On the builders, a client's certificate never passes as a member's. */
@Tag("slow")
class SharedAuthorityTest extends RemoteFixture {
  private final TestCluster.Total machine = new TestCluster.Total();
  private TestCa members;
  private TestCa clients;
  private Path peerCaFile;
  private String peerAddress;
  private RaftNode<Applied<Long>> node;

  @BeforeEach
  void startMember() throws Exception {
    members = new TestCa(directory);
    clients = new TestCa(directory);
    peerCaFile = Files.copy(members.file, directory.resolve("peer-ca.pem"));
    peerAddress = FreePorts.address();
    Path own = members.pem("CN=host");
    Certificates tls = Certificates.of(own, own, peerCaFile);
    node =
        closing(
            RaftNode.<Applied<Long>>builder()
                .foundWithoutOrder(true)
                .self(1)
                .storage(Wal.in(WalConfig.of(directory.resolve("log")).withSegmentBytes(1 << 20)))
                .transport(NettyTransport.builder().bind(peerAddress).tls(tls).build())
                .stateMachine(machine)
                .bootstrap(Members.of("1=" + peerAddress))
                .start());
  }

  private RemoteServer startPort(Certificates tls) throws IOException {
    return closing(
        RemoteServer.of(TestCluster.PROTOCOL, node, machine, TestCluster.Total::answer)
            .tls(tls.keyManager(), tls.trustManager())
            .start());
  }

  private void askPeerPort(TestCa issuer) throws Exception {
    Certificates tls = issuer.certificates("CN=caller", members);
    try (var caller = NettyTransport.builder().bind("127.0.0.1:0").tls(tls).build()) {
      assertThat(caller.ask(peerAddress).addresses()).containsValue(peerAddress);
    }
  }

  @Test
  void oneCaForBothPortsIsRefused() throws Exception {
    Certificates shared = members.certificates("CN=host", members);
    assertThatThrownBy(() -> startPort(shared))
        .isInstanceOf(InvalidOptionException.class)
        .hasMessageContaining("a client could act as a member");
  }

  @Test
  void thePeerPortKeepsItsCasIfItsFileGainsThatOfTheClients() throws Exception {
    startPort(members.certificates("CN=host", clients));
    Files.writeString(peerCaFile, Files.readString(members.file) + Files.readString(clients.file));
    askPeerPort(members);
    assertThatThrownBy(() -> askPeerPort(clients)).isInstanceOf(IOException.class);

    TestCa next = new TestCa(directory);
    Files.writeString(
        peerCaFile, Files.readString(next.file) + "\n" + Files.readString(members.file));
    askPeerPort(next);
  }

  @Test
  void theRemotePortKeepsItsCasIfItsFileGainsThatOfTheMembers() throws Exception {
    Certificates tls = members.certificates("CN=host", clients);
    startPort(tls);
    Files.writeString(
        clients.file, Files.readString(clients.file) + Files.readString(members.file));
    assertThat(tls.trustManager().getAcceptedIssuers())
        .containsExactly(clients.root.getCertificate());
  }
}
