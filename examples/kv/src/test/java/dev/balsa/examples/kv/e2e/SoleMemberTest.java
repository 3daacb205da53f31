// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.examples.kv.trial.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The flags of the usual one-member command for etcd's image, in real processes. */
@Tag("e2e")
@Timeout(300)
class SoleMemberTest {
  @Test
  void theLogGoesToItsFileInsteadOfStandardError() {
    try (Cluster cluster = Cluster.of("log-outputs", 1)) {
      MemberProcess member = cluster.member(1);
      Path file = cluster.home().resolve("chosen.log");
      List<String> flags = new ArrayList<>(cluster.flags(member));
      flags.addAll(List.of("--log-outputs=" + file, "--log-level=info", "--logger=zap"));
      member.start(flags);
      cluster.awaitServing();

      assertThat(file).content().contains("--logger", " INFO ");
      assertThat(member.log()).doesNotContain("--logger", " INFO ");
    }
  }

  @Test
  void aWildcardPeerUrlServesAndMustBeReplacedBeforeTheClusterGrows() {
    Shell.require("etcdctl", "etcd-client");
    try (Cluster cluster = Cluster.of("wildcard", 1)) {
      MemberProcess first = cluster.member(1);
      String wildcard = "http://0.0.0.0:" + first.peerPort();
      List<String> flags = new ArrayList<>(cluster.flags(first));
      flags.replaceAll(
          flag -> flag.startsWith("--initial-") ? flag.replace(first.peerUrl(), wildcard) : flag);
      first.start(flags);
      cluster.awaitServing();
      assertThat(first.log()).contains("no other member could reach the peer URL " + wildcard);
      String endpoint = first.endpoint();
      Shell.etcdctl(endpoint, "put", "sky", "blue").succeeds();
      String listed = Shell.etcdctl(endpoint, "member", "list").succeeds().text();
      assertThat(listed).contains(wildcard);

      MemberProcess second = cluster.another();
      assertThat(
              Shell.etcdctl(
                      endpoint, "member", "add", second.name(), "--peer-urls=" + second.peerUrl())
                  .fails(1)
                  .err())
          .contains("wildcard peer URL", "etcdctl member update");

      String id = listed.substring(0, listed.indexOf(','));
      Shell.etcdctl(endpoint, "member", "update", id, "--peer-urls=" + first.peerUrl()).succeeds();
      Shell.etcdctl(endpoint, "member", "add", second.name(), "--peer-urls=" + second.peerUrl())
          .succeeds();
      cluster.join(second);
      cluster.awaitServing();

      // A container keeps the flags that it was created with.
      first.kill();
      first.start(flags);
      cluster.awaitServing();
      assertThat(Shell.etcdctl(second.endpoint(), "get", "sky").succeeds().text()).endsWith("blue");
    }
  }

  @Test
  void theMetricsPortOpensOnlyAfterTheClientPort() {
    try (Cluster cluster = Cluster.of("metrics-port", 1)) {
      MemberProcess member = cluster.member(1);
      int metricsPort = Ports.reserve();
      List<String> flags = new ArrayList<>(cluster.flags(member));
      flags.add("--listen-metrics-urls=http://127.0.0.1:" + metricsPort);
      member.start(flags);

      await(() -> accepts(metricsPort));
      assertThat(accepts(member.clientPort())).isTrue();
    }
  }

  private static boolean accepts(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException refused) {
      return false;
    }
  }

  @Test
  void joiningWithoutOtherMembersNamesTheRemedy() {
    try (Cluster cluster = Cluster.of("join-alone", 1)) {
      MemberProcess member = cluster.member(1);
      cluster.join(member);

      assertThat(member.awaitEnd()).isOne();
      assertThat(member.log()).contains("--initial-cluster names no other member");
    }
  }
}
