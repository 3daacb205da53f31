// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.TestCluster;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two founders with peer TLS, which wait for an order. */
@Timeout(300)
@Tag("slow")
class InitCommandTest {
  @TempDir Path directory;
  private final Deque<AutoCloseable> started = new ArrayDeque<>();

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : started) {
      each.close();
    }
  }

  private Certificates certificates() throws Exception {
    X509Bundle ca =
        new CertificateBuilder().subject("CN=ca").setIsCertificateAuthority(true).buildSelfSigned();
    X509Bundle own =
        new CertificateBuilder().subject("CN=m").addSanIpAddress("127.0.0.1").buildIssuedBy(ca);
    return Certificates.of(
        Files.writeString(directory.resolve("crt"), own.getCertificatePEM()),
        Files.writeString(directory.resolve("key"), own.getPrivateKeyPEM()),
        Files.writeString(directory.resolve("ca"), ca.getCertificatePEM()));
  }

  /** Returns the address of its remote port. */
  private String start(long id, Members founders, Certificates tls) throws Exception {
    TestCluster.Total machine = new TestCluster.Total();
    RaftNode<Applied<Long>> node =
        RaftNode.<Applied<Long>>builder()
            .self(id)
            .storage(
                Wal.in(
                    WalConfig.of(directory.resolve("log" + started.size()))
                        .withSegmentBytes(1 << 20)))
            .transport(NettyTransport.builder().bind(founders.addresses().get(id)).tls(tls).build())
            .stateMachine(machine)
            .bootstrap(founders)
            .start();
    started.push(node);
    String address = FreePorts.address();
    started.push(
        RemoteServer.of(TestCluster.PROTOCOL, node, machine, (total, query) -> 0L)
            .authorizer(Authorizer.ALLOW_ALL)
            .bind(address)
            .start());
    return address;
  }

  private static String run(int status, String command) {
    StringWriter output = new StringWriter();
    int actual = Invocation.run(new StringReader(""), output, output, command.split(" "));
    assertThat(actual).as("%s: %s", command, output).isEqualTo(status);
    return output.toString();
  }

  @Test
  void foundsOnceAndOnlyWhenEveryEndpointAndFounderAnswers() throws Exception {
    Certificates tls = certificates();
    Members founders = Members.of("1=" + FreePorts.address(), "2=" + FreePorts.address());
    String one = start(1, founders, tls);
    String absent = FreePorts.address();
    assertThat(run(7, "status -e " + one))
        .containsSubsequence("not-founded", "volumes", "balsa-admin init");
    assertThat(run(1, "init -t 2s -e " + one + "," + absent)).contains("does not answer", absent);
    assertThat(run(1, "init -t 5s -e " + one)).contains("nothing was founded", "unreachable: [2]");

    String both = one + "," + start(2, founders, tls);
    assertThat(run(0, "init -e " + both)).contains("the cluster is founded");
    assertThat(run(1, "init -e " + both)).contains("exists already");
  }

  @Test
  void anEmptiedProcessDoesNotHideOneWithTheSameId() throws Exception {
    Certificates tls = certificates();
    String old = start(1, Members.of("1=" + FreePorts.address()), tls);
    assertThat(run(0, "init -e " + old)).contains("the cluster is founded");
    String emptied = start(1, Members.of("1=" + FreePorts.address()), tls);
    for (String endpoints : List.of(old + "," + emptied, emptied + "," + old)) {
      assertThat(run(1, "init -t 5s -e " + endpoints))
          .containsAnyOf("both run as host 1", "exists already");
    }
    assertThat(run(7, "status -e " + emptied)).contains("not-founded");
  }
}
