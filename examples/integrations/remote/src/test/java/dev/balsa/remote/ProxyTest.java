// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.testkit.CuttableProxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The client has only a proxy's address, and must find a working host without attemptTimeout. */
@Tag("slow")
class ProxyTest extends RemoteFixture {
  private RemoteClient<Long, Long, String, Long> behind(CuttableProxy proxy, boolean discovers) {
    return client(
        RemoteClient.builder(proxy.address())
            .discovery(discovers)
            .attemptTimeout(Duration.ofHours(1))
            .timeout(Duration.ofSeconds(100)));
  }

  @Test
  void returnsToTheProxyWhenTheHostsOwnAddressesAreSilent() throws Exception {
    var host = single(server -> server);
    int port = host.server.port();
    host.server.close();
    closing(new ServerSocket(port, 50, InetAddress.getLoopbackAddress())); // accepts nothing
    CuttableProxy proxy =
        closing(new CuttableProxy(closing(host.builder().bind("127.0.0.1:0").start()).port()));
    var client = behind(proxy, true);
    client.propose(1L).get();

    for (long total = 2; total <= 4; total++) {
      List<? extends Future<Long>> busy =
          Stream.generate(() -> client.query("total")).limit(500).toList();
      proxy.dropConnections();
      assertThat(client.propose(1L).get().result()).isEqualTo(total);
      for (Future<Long> query : busy) {
        assertThat(query.get()).isBetween(total - 1, total);
      }
    }
  }

  @Test
  void leavesABackendThatIsSilentOrWhoseGroupHasStopped() throws Exception {
    cluster.start(directory, 3, false, server -> server);
    CuttableProxy frozen = closing(new CuttableProxy(cluster.host(1).server.port()));
    CuttableProxy proxy = closing(new CuttableProxy(frozen.port()));
    var client = behind(proxy, false);
    client.propose(1L).get();

    frozen.dropResponses(true);
    Future<Indexed<Long>> unanswered = client.propose(1L);
    await(() -> cluster.host(1).machine.total == 2);
    proxy.forwardTo(cluster.host(2).server.port());
    assertThat(unanswered.get().result()).isEqualTo(2);

    cluster.host(2).node.stopGroup().get();
    proxy.forwardTo(cluster.host(3).server.port());
    assertThat(client.propose(1L).get().result()).isEqualTo(3);
  }

  @Test
  void withoutDiscoveryAShardIsReachedOnlyThroughTheProxy() throws Exception {
    var shards = cluster.start(directory, 2, true, server -> server).host(1).shards;
    shards.create(1, Set.of(1L)).get();
    shards.create(2, Set.of(2L)).get();
    CuttableProxy proxy = closing(new CuttableProxy(cluster.host(1).server.port()));
    var client = behind(proxy, false);
    client.propose(1, 1L).get();

    // Each redirect names the address of host 2, and makes the client dial the proxy again.
    Future<Indexed<Long>> elsewhere = client.propose(2, 5L);
    int before = proxy.accepted();
    await(() -> proxy.accepted() >= before + 4 || elsewhere.isDone());
    assertThat(elsewhere).isNotDone();

    proxy.forwardTo(cluster.host(2).server.port());
    assertThat(elsewhere.get().result()).isEqualTo(5);
  }
}
