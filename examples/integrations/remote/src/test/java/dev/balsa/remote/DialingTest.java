// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.testkit.CuttableProxy;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.RequestBatch;
import dev.balsa.remote.proto.Response;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a client dials an address, and when it leaves one, if hosts are far away. */
@NullMarked
class DialingTest extends RemoteFixture {
  private String silentAddress() throws IOException {
    return "127.0.0.1:"
        + closing(new ServerSocket(0, 50, InetAddress.getLoopbackAddress())).getLocalPort();
  }

  @Test
  @Tag("slow")
  void anAddressThatKeepsFailingDoesNotHideALaterOne() throws Exception {
    String failing = silentAddress();
    String later = silentAddress();
    Hosts hosts = new Hosts(List.of(failing, later), null, false, true);
    Callable<String> dialed =
        () -> {
          try {
            hosts.connect(failing).close("refused after a long round trip");
            hosts.connect(failing);
            hosts.dialAny();
            return hosts.describe();
          } finally {
            hosts.close();
          }
        };
    try {
      assertThat(hosts.loop.submit(dialed).get()).isEqualTo(failing + ", " + later);
    } finally {
      var _ = hosts.loop.parent().shutdownGracefully();
    }
  }

  @Test
  @Tag("slow")
  void aCommandIsRepeatedAtAHostThatFollowsTheNextLeader() throws Exception {
    String address = single(server -> server).address;
    Hosts hosts = hostsAt(address);
    ShardRoute route = new ShardRoute(hosts, call -> {});
    Callable<Connection> choose = () -> route.connectionFor(new PendingCall(add(1)));
    Function<String, Connection> afterFailure =
        why ->
            onLoop(
                hosts,
                () -> {
                  route.onFailure(choose.call(), Failures.of(new OutcomeUnknownException(why)));
                  return choose.call();
                });
    connect(hosts, address);
    connect(hosts, address);
    Connection first = onLoop(hosts, choose);

    assertThat(afterFailure.apply("the leader was replaced before it answered")).isSameAs(first);
    assertThat(afterFailure.apply("no answer in time")).isNotNull().isNotSameAs(first);
  }

  @Test
  @Tag("slow")
  void aSpareConnectionIsDialedAfterFiveCalmSeconds() throws Exception {
    String address = single(server -> server).address;
    Hosts hosts = hostsAt(address, silentAddress(), silentAddress());
    connect(hosts, address);

    assertThat(afterTicks(hosts, 49)).containsExactly(address);
    List<String> open = afterTicks(hosts, 1);
    assertThat(open).hasSize(2).startsWith(address).doesNotHaveDuplicates();
    assertThat(afterTicks(hosts, 100)).isEqualTo(open);

    onLoop(hosts, () -> hosts.connections().get(1)).onCompleted();
    assertThat(afterTicks(hosts, 49)).containsExactly(address);
    assertThat(afterTicks(hosts, 1)).hasSize(2).doesNotContain(open.get(1));
  }

  @Test
  @Tag("slow")
  void sparesAreSpreadOverTheHosts() throws Exception {
    String address = single(server -> server).address;
    String[] addresses = {address, silentAddress(), silentAddress()};
    Set<String> spares = new HashSet<>();
    for (int client = 0; client < 40 && spares.size() < 2; client++) {
      Hosts hosts = hostsAt(addresses);
      connect(hosts, address);
      spares.add(afterTicks(hosts, 50).get(1));
    }
    assertThat(spares).containsExactlyInAnyOrder(addresses[1], addresses[2]);
  }

  @Test
  @Tag("slow")
  void aSpareThatIsLostWithTheUsedHostIsLeftAtTheSameTime() throws Exception {
    cluster.start(directory, 2, false, server -> server);
    CuttableProxy used = closing(new CuttableProxy(cluster.host(1).server.port()));
    CuttableProxy spare = closing(new CuttableProxy(cluster.host(2).server.port()));
    Hosts hosts = hostsAt(used.address(), spare.address());
    Connection first = connect(hosts, used.address());
    connect(hosts, spare.address());

    used.dropResponses(true);
    spare.dropResponses(true);
    hosts.loop.submit(() -> first.send(new PendingCall(add(1)), response -> {})).get();

    assertThat(afterTicks(hosts, 12)).containsExactly(used.address(), spare.address());
    assertThat(afterTicks(hosts, 1)).isEmpty();
  }

  @Test
  @Tag("slow")
  void noSpareGoesToTheAdvertisedAddressOfTheHostInUse() throws Exception {
    var host = single(server -> server);
    String alias = closing(new CuttableProxy(host.server.port())).address();
    Hosts hosts = hostsAt(alias, host.address);
    connect(hosts, alias);

    assertThat(afterTicks(hosts, 50)).containsExactly(alias);
  }

  @Test
  @Tag("slow")
  void aSpareThatLeadsToTheHostInUseIsClosedAndNotDialedAgain() throws Exception {
    var host = single(server -> server);
    String alias = closing(new CuttableProxy(host.server.port())).address();
    Hosts hosts = hostsAt(host.address, alias);
    Connection used = connect(hosts, host.address);
    CompletableFuture<Response> response = new CompletableFuture<>();
    hosts.loop.execute(() -> used.send(new PendingCall(add(1)), response::complete));
    assertThat(response.get().hasFailure()).isFalse();
    assertThat(afterTicks(hosts, 50)).containsExactly(host.address, alias);

    await(() -> afterTicks(hosts, 1).size() == 1);
    assertThat(afterTicks(hosts, 50)).containsExactly(host.address);
  }

  @Test
  @Tag("slow")
  void thePauseBeforeASpareThatKeepsFailingDoublesUpToAMinute() throws Exception {
    String address = single(server -> server).address;
    Hosts hosts = hostsAt(address, silentAddress());
    connect(hosts, address);

    for (int seconds : List.of(5, 5, 10, 20, 40, 60, 60)) {
      assertThat(afterTicks(hosts, seconds * 10 - 1)).hasSize(1);
      assertThat(afterTicks(hosts, 1)).hasSize(2);
      onLoop(hosts, () -> hosts.connections().get(1)).onCompleted();
    }
  }

  @Test
  @Tag("slow")
  void anIdleClientLearnsOfANewHostAndConnectsToItWhenItsOwnIsGone() throws Exception {
    var first = single(server -> server);
    Hosts hosts = hostsAt(/* discovers= */ true, first.address);
    Connection idle = connect(hosts, first.address);

    var added = cluster.join();
    Member learner = Member.of(2, added.peerAddress).withClientAddress(added.address);
    awaitServed(() -> first.node.changeMembership(MembershipChange.none().addLearner(learner)));
    // A host that has not joined yet fails the probe, and only ticks allow another.
    awaitServed(added.node::readIndex);
    // Without ticks the client sends nothing, not even a ping. It probes only a known address.
    await(() -> onLoop(hosts, () -> hosts.probe(added.address)) != null);

    hosts.loop.submit(() -> hosts.connections().forEach(each -> each.close("lost"))).get();
    first.server.close();
    assertThat(onLoop(hosts, idle::isClosed)).isTrue();
    await(
        () -> {
          afterTicks(hosts, 10);
          return onLoop(hosts, hosts::ready).stream()
              .anyMatch(each -> each.address.equals(added.address));
        });
  }

  @Test
  @Tag("slow")
  void anIdleClientLeavesAHostThatHasVanishedAfterAMinute() throws Exception {
    CuttableProxy proxy = closing(new CuttableProxy(single(server -> server).server.port()));
    Hosts hosts = hostsAt(/* discovers= */ true, proxy.address());
    Connection idle = connect(hosts, proxy.address());
    proxy.dropResponses(true);

    afterTicks(hosts, 600);
    assertThat(onLoop(hosts, idle::isClosed)).isFalse();
    afterTicks(hosts, 11);
    assertThat(onLoop(hosts, idle::isClosed)).isTrue();
  }

  private Hosts hostsAt(String... addresses) {
    return hostsAt(/* discovers= */ false, addresses);
  }

  private Hosts hostsAt(boolean discovers, String... addresses) {
    Hosts hosts = new Hosts(List.of(addresses), null, false, discovers);
    closing(
        () -> {
          hosts.loop.submit(hosts::close).get();
          var _ = hosts.loop.parent().shutdownGracefully();
        });
    return hosts;
  }

  private static Connection connect(Hosts hosts, String address) throws Exception {
    Connection connection = onLoop(hosts, () -> hosts.connect(address));
    await(() -> onLoop(hosts, connection::isReady));
    return connection;
  }

  /** Ticks with the default ping timeout, and returns the addresses of all connections. */
  private static List<String> afterTicks(Hosts hosts, int ticks) throws Exception {
    for (int i = 0; i < ticks; i++) {
      hosts.loop.submit(() -> hosts.tick(Duration.ofHours(1), Duration.ofSeconds(1))).get();
    }
    return onLoop(hosts, () -> hosts.connections().stream().map(each -> each.address).toList());
  }

  private static <T> T onLoop(Hosts hosts, Callable<T> task) {
    return hosts.loop.submit(task).syncUninterruptibly().getNow();
  }

  private static boolean isOverdueAfter(Liveness liveness, int ticks) {
    for (int i = 0; i < ticks; i++) {
      liveness.tick(true, Duration.ofSeconds(1));
    }
    return liveness.isOverdue(Duration.ofSeconds(1), 0);
  }

  @Test
  void aHostThatAnsweredAPingSlowlyGetsMoreTimeUntilItIsFastAgain() throws Exception {
    Liveness liveness = new Liveness();
    List<RequestBatch> pings = new ArrayList<>();
    liveness.ping(pings::add);
    assertThat(isOverdueAfter(liveness, 20)).isTrue();
    liveness.tracer().newClientStreamTracer(null, null).inboundWireSize(1);
    liveness.onPingAnswered(
        Response.newBuilder().setId(pings.get(0).getRequests(0).getId()).build());

    liveness.ping(pings::add);
    assertThat(isOverdueAfter(liveness, 30)).isFalse();
    liveness.onResponse(Duration.ofMillis(5).toNanos());
    assertThat(isOverdueAfter(liveness, 0)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"1000, 3", "300, 3", "200, 2", "1, 1"})
  void aShortPingTimeoutAlsoPingsSooner(long timeoutMillis, int dueAtTick) {
    Liveness liveness = new Liveness();
    Duration timeout = Duration.ofMillis(timeoutMillis);
    assertThat(liveness.tick(false, timeout)).isFalse();
    for (int tick = 1; tick <= dueAtTick; tick++) {
      assertThat(liveness.tick(true, timeout)).isEqualTo(tick == dueAtTick);
    }
  }
}
