// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** A read-only web view of a store. Only this class needs the module {@code jdk.httpserver}. */
@NullMarked
final class ResultServer {
  private ResultServer() {}

  static HttpServer start(Path store, String host, int port) throws IOException {
    Path root = Files.createDirectories(store).toRealPath();
    // Otherwise Nagle's algorithm delays each body by 40 ms on a connection that stays open.
    System.getProperties().putIfAbsent("sun.net.httpserver.nodelay", "true");
    HttpServer server;
    try {
      server = HttpServer.create(new InetSocketAddress(host, port), 0);
    } catch (IOException e) {
      throw new IOException(
          "cannot listen on %s:%d (%s); change --host or --port"
              .formatted(host, port, e.getMessage()),
          e);
    }
    server.createContext("/", exchange -> respond(root, exchange));
    server.start();
    return server;
  }

  private static void respond(Path root, HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath();
      Path file = root.resolve(path.substring(1)).normalize();
      // Real paths, because both ".." and a link that a node made can lead out of the store.
      if (!Files.exists(file) || !file.toRealPath().startsWith(root)) {
        exchange.sendResponseHeaders(404, -1);
        return;
      }
      boolean isPage = Files.isDirectory(file) || path.endsWith(".html");
      String type = isPage ? "text/html" : path.endsWith(".svg") ? "image/svg+xml" : "text/plain";
      exchange.getResponseHeaders().set("Content-Type", type + "; charset=utf-8");
      exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
      exchange.sendResponseHeaders(200, 0);
      if (Files.isDirectory(file)) {
        exchange
            .getResponseBody()
            .write(new IndexPage(root).render(file).getBytes(StandardCharsets.UTF_8));
      } else if (Files.isRegularFile(file)) {
        Files.copy(file, exchange.getResponseBody());
      }
    }
  }
}
