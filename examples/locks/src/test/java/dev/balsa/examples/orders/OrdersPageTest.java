// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.orders;

import static dev.balsa.examples.orders.OrderApi.PROTOCOL;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.orders.OrderApi.Command;
import dev.balsa.examples.orders.OrderApi.Find;
import dev.balsa.examples.orders.OrderApi.Order;
import dev.balsa.examples.orders.OrderApi.Pay;
import dev.balsa.examples.orders.OrderApi.Place;
import dev.balsa.examples.orders.OrderApi.Receipt;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.remote.RemoteClient;
import dev.balsa.server.BalsaServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the order service of docs/3-build/typed-commands.md. */
@Tag("slow")
@Timeout(300)
class OrdersPageTest {
  private static final Path PAGE = Path.of("../../docs/3-build/typed-commands.md");

  @Test
  void servesJavaAndJsonClients(@TempDir Path directory) throws Exception {
    var settings =
        Map.of(
            "id",
            1,
            "data-dir",
            directory,
            "members",
            "1=127.0.0.1:0",
            "remote.bind",
            "127.0.0.1:0",
            "wal.segment-bytes",
            "1MB",
            "node.request-timeout",
            DEADLINE_SECONDS + "s",
            "app.http-port",
            8080);
    try (var server = BalsaServer.of(PROTOCOL, new Orders(), Orders::answer).start(settings);
        var client =
            RemoteClient.builder(server.remoteAddress()).timeout(DEADLINE).build(PROTOCOL)) {
      awaitSettled(server.group().node());
      assertThat(server.setting("app.http-port")).hasValue("8080");

      Order order = client.call(new Place("zoe", new Money(1200))).get();
      Receipt receipt = client.call("zoe/payment-1", new Pay(order.id())).get(); // with a key
      boolean isPaid = client.ask(new Find(order.id())).get().paid();
      assertThat(receipt.charged()).isEqualTo(new Money(1200));
      assertThat(isPaid).isTrue();
      assertThat(server.group().call("zoe/payment-1", new Pay(order.id())).get())
          .isEqualTo(receipt);
      assertThatThrownBy(client.call(new Pay(order.id()))::get)
          .satisfies(e -> assertThat(RaftException.from(e).code()).isEqualTo("paid"));
      assertThatThrownBy(client.ask(new Find(0))::get)
          .satisfies(e -> assertThat(RaftException.from(e).code()).isEqualTo("unknown"));

      String json = "{\"customer\": \"max\", \"total\": 500}";
      assertThat(PAGE).content(UTF_8).contains("balsa-admin call Place '" + json + "'");
      assertThat(admin("--endpoints", server.remoteAddress(), "call", "Place", json))
          .contains("\"customer\":\"max\",\"total\":\"500\",\"paid\":false");
    }
  }

  @Test
  void survivesFaults() {
    Simulation.of(Orders::new, PROTOCOL.commands(), OrdersPageTest::anyCommand)
        .failOnWarnings()
        .seeds(1)
        .check();
  }

  static Command anyCommand(Chance chance) {
    long id = chance.earlierResult(Order.class).map(Order::id).orElse(0L);
    return chance.oneIn(2) ? new Place("zoe", new Money(1200)) : new Pay(id);
  }

  private static String admin(String... arguments) throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add("dev.balsa.admin.AdminTool");
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try (var output = process.getInputStream()) {
      return new String(output.readAllBytes(), UTF_8);
    } finally {
      process.destroyForcibly();
    }
  }
}
