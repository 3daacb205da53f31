// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.testkit.Loopback;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A name changes its address. The JVM does not know this hosts file, so its cache cannot help. */
@Isolated
@Tag("slow")
class MovedHostTest extends RemoteFixture {
  private static final String HOSTS_FILE = "jdk.net.hosts.file";
  private Path hosts;
  private int port;

  @BeforeAll
  static void requireMoreAddresses() {
    Loopback.assumeAvailable("127.0.0.2");
  }

  @BeforeEach
  void startAHost() throws Exception {
    port = Integer.parseInt(single(settings -> settings).address.replaceFirst(".*:", ""));
    hosts = directory.resolve("hosts");
    System.setProperty(HOSTS_FILE, hosts.toString());
  }

  @AfterEach
  void forgetTheHostsFile() {
    System.clearProperty(HOSTS_FILE);
  }

  @Test
  void aClientLeavesAnOldAddressThatStaysSilent() throws Exception {
    Files.writeString(hosts, "127.0.0.2 pod-0.invalid\n");
    ServerSocket old = closing(new ServerSocket(port, 50, InetAddress.getByName("127.0.0.2")));
    Hosts known = new Hosts(List.of("pod-0.invalid:" + port), null, true, true);
    try {
      Connection first = known.loop.submit(() -> known.connect("pod-0.invalid:" + port)).get();
      closing(old.accept());
      Files.writeString(hosts, "127.0.0.1 pod-0.invalid\n");
      Duration never = Duration.ofDays(1);
      await(
          () -> {
            known.loop.submit(() -> known.tick(never, never)).get();
            return known.loop.submit(first::isClosed).get();
          });
      assertThat(known.loop.submit(known::problem).get()).contains("has a new address");
    } finally {
      known.loop.submit(known::close).get();
      var _ = known.loop.parent().shutdownGracefully();
    }
  }

  @Test
  void anUnknownNameIsInTheErrorOfTheCallAndNotInTheLog() throws Exception {
    Files.writeString(hosts, "");
    CapturedLog log = closing(new CapturedLog());
    var builder = RemoteClient.builder("pod-0.invalid:" + port).plaintext();
    var client = client(builder.timeout(Duration.ofSeconds(1)));
    await(() -> client.query("total").handle((sum, e) -> e.toString()).get().contains("Unknown"));

    assertRefused(client.query("total"), "UnknownHostException", "check the address");
    assertThat(log.text()).doesNotContain("pod-0.invalid");
  }

  /** The certificate lists 127.0.0.1 and pod-0.invalid. */
  @Test
  @Tag("slow")
  void certificateIsVerifiedAgainstTheNameAndNotItsNewAddress() throws Exception {
    TestCa ca = new TestCa(directory);
    Certificates tls = ca.certificates("CN=host", ca);
    RemoteServer server =
        closing(cluster.host(1).builder().tls(tls.keyManager(), tls.trustManager()).start());
    int tlsPort = Integer.parseInt(server.address().replaceFirst(".*:", ""));
    Function<String, RemoteClient.Builder> to =
        name ->
            RemoteClient.builder(name + ":" + tlsPort).tls(tls.keyManager(), tls.trustManager());
    Files.writeString(hosts, "127.0.0.2 pod-0.invalid\n");
    Future<?> command;
    try (var old = new ServerSocket(tlsPort, 50, InetAddress.getByName("127.0.0.2"))) {
      command = client(to.apply("pod-0.invalid").timeout(Duration.ofMinutes(1))).propose(1L);
      old.accept().close();
    }
    Files.writeString(hosts, "127.0.0.1 pod-0.invalid pod-1.invalid\n");
    command.get();

    assertRefused(client(to.apply("pod-1.invalid").timeout(Duration.ofSeconds(2))).propose(1L), "");
    assertThat(cluster.host(1).machine.total).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"desk_1.shop.invalid", "*.shop.invalid"})
  void aNameMayHaveAnUnderscoreAndTheCertificateMustListIt(String listed) throws Exception {
    Files.writeString(hosts, "127.0.0.1 desk_1.shop.invalid desk_1.bank.invalid\n");
    var plain = RemoteClient.builder("desk_1.shop.invalid:" + port).plaintext();
    assertThat(client(plain.timeout(DEADLINE)).query("total").get()).isZero();

    TestCa ca = new TestCa(directory);
    Certificates tls = ca.certificatesOfHost(listed);
    RemoteServer server =
        closing(cluster.host(1).builder().tls(tls.keyManager(), tls.trustManager()).start());
    Function<String, RemoteClient.Builder> to =
        name ->
            RemoteClient.builder(server.address().replace("127.0.0.1", name))
                .discovery(false)
                .tls(tls.keyManager(), tls.trustManager());
    assertThat(client(to.apply("desk_1.shop.invalid").timeout(DEADLINE)).query("total").get())
        .isZero();
    awaitRefusal(
        to.apply("desk_1.bank.invalid"), "no subject alternative name matches desk_1.bank.invalid");
    var otherCa = ca.certificates("CN=app", new TestCa(directory)).trustManager();
    awaitRefusal(to.apply("desk_1.shop.invalid").tls(tls.keyManager(), otherCa), "PKIX");
  }

  private void awaitRefusal(RemoteClient.Builder builder, String text) {
    var client = client(builder.timeout(Duration.ofMillis(200)));
    await(() -> client.query("total").handle((sum, e) -> e.toString()).get().contains(text));
  }

  @Test
  void aSilentAddressDoesNotHideTheOthersOfItsName() throws Exception {
    Files.writeString(hosts, "127.0.0.2 service.invalid\n127.0.0.1 service.invalid\n");
    closing(new ServerSocket(port, 50, InetAddress.getByName("127.0.0.2")));
    var builder = RemoteClient.builder("service.invalid:" + port).plaintext();
    assertThat(client(builder.attemptTimeout(Duration.ofHours(1))).query("total").get()).isZero();
  }

  @Test
  void aCommandFollowsTheName() throws Exception {
    Files.writeString(hosts, "127.0.0.2 pod-0.invalid\n");
    Future<?> command;
    try (var old = new ServerSocket(port, 50, InetAddress.getByName("127.0.0.2"))) {
      command = client(RemoteClient.builder("pod-0.invalid:" + port).plaintext()).propose(1L);
      old.accept().close();
    }
    Files.writeString(hosts, "127.0.0.1 pod-0.invalid\n");
    command.get();
    assertThat(cluster.host(1).machine.total).isEqualTo(1);
  }
}
