// SPDX-License-Identifier: Apache-2.0
package consumer;

import dev.balsa.server.BalsaServer;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;

/** Calls and scrapes a server. Its data goes beside the file that the first argument names. */
public final class Server {
  public static void main(String[] args) throws Exception {
    var settings =
        Map.of(
            "dev", true,
            "data-dir", Path.of(args[0]).resolveSibling("server-data"),
            "peer.bind", "127.0.0.1:0",
            "remote.bind", "127.0.0.1:0",
            "management.bind", "127.0.0.1:0");
    var machine = new RemoteCall.Total();
    try (var server =
        BalsaServer.of(RemoteCall.PROTOCOL, machine, (total, query) -> total.state())
            .start(settings)) {
      RemoteCall.call(Integer.parseInt(server.remoteAddress().split(":")[1]), null);
      URI metrics = URI.create("http://" + server.managementAddress() + "/metrics");
      try (var body = metrics.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
        String text = new String(body.readAllBytes(), StandardCharsets.UTF_8);
        Cluster.expect(true, text.contains("\nbalsa_groups 1"));
      }
    }
    System.out.println("ok: server");
  }
}
