// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.balsa.remote.common.HostNames;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Serves the probes and the metrics over HTTP. It has no authentication, so it changes nothing and
 * shows no error messages, which may quote commands.
 *
 * <p><b>Threads.</b> Safe for any thread. Each request in flight has a thread.
 */
@NullMarked
final class ManagementPort implements AutoCloseable {
  private static final int MAX_REQUESTS = 64;
  private static final int REQUEST_SECONDS = 10;

  private final HttpServer server;
  private final ExecutorService threads =
      new ThreadPoolExecutor(
          0,
          MAX_REQUESTS,
          1,
          TimeUnit.MINUTES,
          new SynchronousQueue<>(),
          task -> new Thread(task, "balsa-management"));
  private final HostNames names;
  private final BooleanSupplier isLive;
  private final BooleanSupplier isReady;
  private final Supplier<String> metrics;

  ManagementPort(
      InetSocketAddress address,
      HostNames names,
      BooleanSupplier isLive,
      BooleanSupplier isReady,
      Supplier<String> metrics)
      throws IOException {
    this.names = names;
    this.isLive = isLive;
    this.isReady = isReady;
    this.metrics = metrics;
    // Otherwise Nagle's algorithm delays each body by 40 ms on a connection that stays open.
    // The JDK has only this global switch, and reads it when the first server is created.
    System.getProperties().putIfAbsent("sun.net.httpserver.nodelay", "true");
    server = HttpServer.create(address, 0);
    server.createContext("/", this::serve);
    server.setExecutor(this::runWithDeadline);
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  /**
   * The JDK's own limit is global, and off by default. The interrupt closes a stalled client's
   * connection.
   */
  private void runWithDeadline(Runnable request) {
    Future<?> task = threads.submit(request);
    CompletableFuture.delayedExecutor(REQUEST_SECONDS, TimeUnit.SECONDS, Runnable::run)
        .execute(() -> task.cancel(true));
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (!Set.of("GET", "HEAD").contains(exchange.getRequestMethod())) {
        exchange.getResponseHeaders().set("Allow", "GET, HEAD");
        reply(exchange, 405, "this port only reads; use GET\n");
        return;
      }
      switch (exchange.getRequestURI().getPath()) {
        case "/livez" -> probe(exchange, isLive.getAsBoolean());
        case "/readyz" -> probe(exchange, isReady.getAsBoolean());
        case "/metrics" -> serveMetrics(exchange);
        default -> reply(exchange, 404, "the paths are /livez, /readyz and /metrics\n");
      }
    }
  }

  /** A web page could read them by DNS rebinding. The probes reveal nothing, and take any Host. */
  private void serveMetrics(HttpExchange exchange) throws IOException {
    String host = Objects.toString(exchange.getRequestHeaders().getFirst("Host"), "");
    if (names.allows(host)) {
      reply(exchange, 200, metrics.get());
    } else {
      reply(exchange, 403, HostNames.refusalOf(host) + "\n");
    }
  }

  private static void probe(HttpExchange exchange, boolean passes) throws IOException {
    reply(exchange, passes ? 200 : 503, passes ? "ok\n" : "unavailable; see balsa-admin status\n");
  }

  private static void reply(HttpExchange exchange, int status, String text) throws IOException {
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    boolean hasBody = !exchange.getRequestMethod().equals("HEAD");
    exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
    exchange.sendResponseHeaders(status, hasBody ? body.length : -1);
    if (hasBody) {
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
