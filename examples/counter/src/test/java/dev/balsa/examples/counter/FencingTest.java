// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.testkit.Directories;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Which recovered directories stop a quorum and which do not, with the real WAL and sockets. */
@Tag("slow")
@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
@Tag("always")
class FencingTest {
  @TempDir Path root;
  private final List<Server> started = new ArrayList<>();
  private Members members;

  private record Server(RaftHost host, NettyTransport transport, RaftNode<Long> node) {
    boolean isFenced() {
      return node.status().foundingConflict().startsWith("this replica is superseded");
    }

    void awaitWrite() {
      awaitServed(() -> node.propose(Counter.add(1)));
    }

    /** Waits until three more attempts to connect have failed. */
    void awaitRefusalsBy(long peer) {
      long before = failedConnects(peer);
      await(() -> failedConnects(peer) > before + 2);
    }

    private long failedConnects(long peer) {
      return transport.metrics().peers().stream()
          .filter(each -> each.id() == peer)
          .mapToLong(each -> each.failedConnects())
          .sum();
    }
  }

  @BeforeEach
  void foundAndStop() throws IOException {
    members =
        Members.of(
            "1=" + FreePorts.address(), "2=" + FreePorts.address(), "3=" + FreePorts.address());
    for (long id = 1; id <= 3; id++) {
      start(id);
    }
    awaitSettled(started.stream().map(Server::node).toList());
    started.forEach(Server::awaitWrite);
    stopAll();
  }

  @AfterEach
  void stopAll() {
    started.forEach(server -> server.host.close());
    started.clear();
  }

  private String address(long id) {
    return members.addresses().get(id);
  }

  private Server start(long id) throws IOException {
    return start(id, "m" + id, address(id));
  }

  private Server start(long id, String directory, String address) throws IOException {
    NettyTransport transport =
        NettyTransport.builder()
            .bind(address)
            .options(options -> options.reconnect(Duration.ofMillis(20), Duration.ofMillis(100)))
            .build();
    RaftHost host =
        RaftHost.builder()
            .self(id)
            .storage(Wal.in(WalConfig.of(root.resolve(directory)).withSegmentBytes(1 << 20)))
            .transport(transport)
            .options(options -> options.tick(Duration.ofMillis(30)))
            .bootstrap(members)
            .start();
    Server server = new Server(host, transport, host.group(1, new Counter()));
    started.add(server);
    return server;
  }

  private OfflineRecovery offline(String directory) {
    return OfflineRecovery.of(root.resolve(directory));
  }

  private static void assertServes(Server... servers) {
    for (Server server : servers) {
      assertThat(server.isFenced()).isFalse();
      server.awaitWrite();
    }
  }

  @Test
  void aForcedMemberStopsTheOthersUntilTheyAreReinstated() throws IOException {
    offline("m3").forceMembership();
    Server one = start(1);
    Server two = start(2);
    assertServes(one, two);
    Server forced = start(3);
    await(() -> one.isFenced() && two.isFenced() && one.node.status().leader() == 0);
    assertServes(forced);
    assertThat(forced.node.status().foundingConflict()).contains("holds a superseded replica");
    stopAll();

    assertThat(start(1).isFenced()).isTrue();
    stopAll();
    offline("m1").reinstate();
    offline("m2").reinstate();
    assertServes(start(1), start(2));
  }

  @Test
  void aForcedCopyAtTheAddressOfAnotherMemberStopsNobody() throws IOException {
    Directories.copy(root.resolve("m1"), root.resolve("staging"));
    offline("staging").forceMembership(Members.of("1=" + address(3)));
    start(1, "staging", address(3)).awaitWrite();
    Server one = start(1);
    Server two = start(2);
    one.awaitRefusalsBy(3);
    assertServes(one, two);
  }

  @Test
  void addingAForcedFormerMemberStopsNobody() throws IOException {
    Server one = start(1);
    start(2);
    addOrRemoveThird(one, MembershipChange.none().remove(3));
    stopAll();
    offline("m3").forceMembership();

    one = start(1);
    Server two = start(2);
    start(3).awaitWrite();
    addOrRemoveThird(one, MembershipChange.none().addLearner(Member.of(3, address(3))));
    one.awaitRefusalsBy(3);
    assertServes(one, two);
  }

  /** After an unknown outcome the change may have been made, and every repeat would be refused. */
  private static void addOrRemoveThird(Server server, MembershipChange change) {
    boolean wasMember = hasThird(server);
    awaitServed(
        () ->
            hasThird(server) == wasMember
                ? server.node.requestMembershipChange(change)
                : completedFuture(null));
    server.awaitWrite(); // a status shows a change before it is committed
  }

  private static boolean hasThird(Server server) {
    awaitServed(server.node::readIndex);
    return server.node.status().membership().contains(3);
  }

  @Test
  void aMemberWithNewAddressesStopsNobody() throws IOException {
    offline("m3")
        .setAddresses(Members.of("1=" + FreePorts.address(), "2=" + address(2), "3=" + address(3)));
    start(3);
    Server one = start(1);
    Server two = start(2);
    one.awaitRefusalsBy(3);
    assertServes(one, two);
  }

  @Test
  void aCopyOnWhichARecoveryWasRehearsedStopsNobody() throws IOException {
    Directories.copy(root.resolve("m3"), root.resolve("rehearsal"));
    String elsewhere = FreePorts.address();
    RaftHost isolated = start(3, "rehearsal", elsewhere).host;
    isolated.recover(isolated.planRecovery(1, 0).join()).join();
    stopAll();

    Server[] servers = {start(1), start(2), start(3)};
    assertServes(servers);
    await(
        () ->
            RunningHost.of(servers[0].host).isReachable(3)
                && RunningHost.of(servers[1].host).isReachable(3));
    RaftHost copy = start(3, "rehearsal", elsewhere).host;
    await(() -> copy.terminated().isDone());
    assertServes(servers);
  }
}
