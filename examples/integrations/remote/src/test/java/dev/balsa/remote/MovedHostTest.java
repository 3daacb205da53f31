// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A name changes its address. The JVM does not know this hosts file, so its cache cannot help. */
@DisabledOnOs(value = OS.MAC, disabledReason = "has only one loopback address")
class MovedHostTest extends RemoteFixture {
  private static final String HOSTS_FILE = "jdk.net.hosts.file";
  private Path hosts;
  private int port;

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
      while (!known.loop.submit(first::isClosed).get()) {
        known.loop.submit(() -> known.tick(never, never)).get();
        Thread.sleep(10);
      }
      assertThat(known.loop.submit(known::problem).get()).contains("has a new address");
    } finally {
      known.loop.submit(known::close).get();
      var unused = known.loop.parent().shutdownGracefully();
    }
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
