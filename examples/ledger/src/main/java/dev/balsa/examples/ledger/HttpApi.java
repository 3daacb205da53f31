// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import dev.balsa.examples.ledger.Accounts.Result;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.shard.ShardException;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The HTTP API, the same on every member. It runs on the server's threads, which may block. */
@NullMarked
record HttpApi(Ledger ledger, PrometheusMeterRegistry metrics) implements HttpHandler {
  private static final Pattern LOOPBACK_HOST =
      Pattern.compile("(?i)(localhost|127\\.0\\.0\\.1|\\[::1])(:[0-9]+)?");
  private static final String ROUTES =
      "GET /shards; PUT, GET or DELETE /shards/ID; POST /shards/ID/deposits; POST /shards/ID/transfers; GET /shards/ID/accounts/NAME; GET /shards/ID/placement; POST or DELETE /shards/ID/move; PUT /members/ID; GET /metrics";

  record Receipt(long balance, long index, boolean duplicate) {}

  @Override
  public void handle(HttpExchange exchange) throws IOException {
    int status = 200;
    Object body;
    try {
      body = route(new Request(exchange));
    } catch (RuntimeException e) {
      HttpError error = e instanceof HttpError known ? known : HttpError.of(causeOf(e));
      status = redirect(exchange, causeOf(e)) ? 307 : error.status;
      body = Map.of("error", String.valueOf(error.getMessage()));
    }
    boolean isText = body instanceof String;
    byte[] bytes =
        (isText ? (String) body : Request.JSON.writeValueAsString(body) + "\n").getBytes(UTF_8);
    try (exchange) {
      String type = isText ? "text/plain; version=0.0.4; charset=utf-8" : "application/json";
      exchange.getResponseHeaders().set("Content-Type", type);
      if (exchange.getRequestMethod().equals("HEAD")) {
        exchange.sendResponseHeaders(status, -1); // with a length, the server logs a warning
      } else {
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
      }
    }
  }

  /** A page sends an Origin, or else its own name as the Host if that name points at loopback. */
  private static boolean isFromWebPage(HttpExchange exchange) {
    String host = exchange.getRequestHeaders().getFirst("Host");
    return exchange.getRequestHeaders().containsKey("Origin")
        || (host != null && !LOOPBACK_HOST.matcher(host).matches());
  }

  private Object route(Request request) throws IOException {
    if (isFromWebPage(request.exchange())) {
      throw new HttpError(
          403, "a web page may not call this port; call 127.0.0.1, without an Origin header");
    }
    String path = request.exchange().getRequestURI().getRawPath();
    String method = request.exchange().getRequestMethod();
    String pattern =
        path.replaceFirst("^/(shards|members)/[^/]+", "/$1/ID")
            .replaceFirst("/accounts/[^/]+$", "/accounts/NAME");
    return switch (method + " " + pattern) {
      case "GET /metrics" -> metrics.scrape();
      case "GET /shards" -> Map.of("shards", ledger.liveShards());
      case "PUT /shards/ID" -> create(request.shard());
      case "DELETE /shards/ID" -> delete(request.shard());
      case "GET /shards/ID" -> read(request, Accounts::summary);
      case "GET /shards/ID/accounts/NAME" -> balance(request, request.account());
      case "POST /shards/ID/deposits" -> submit(request.shard(), request.key(), request.deposit());
      case "POST /shards/ID/transfers" ->
          submit(request.shard(), request.key(), request.transfer());
      case "GET /shards/ID/placement" -> ledger.placement(request.shard());
      case "POST /shards/ID/move" -> move(request.shard(), request.move());
      case "DELETE /shards/ID/move" ->
          Calls.await(ledger.shards.cancelMove(ledger.placement(request.shard()).id()));
      case "PUT /members/ID" -> addMember(request.member(), request.address());
      default -> throw new HttpError(404, "no route " + method + " " + path + "; try " + ROUTES);
    };
  }

  private Object create(long id) {
    ledger.create(id);
    return Map.of("created", id);
  }

  private Object delete(long id) {
    ledger.delete(id);
    return Map.of("deleted", id);
  }

  private Object move(long id, Request.Move move) {
    return ledger.move(id, move.from(), move.to());
  }

  private Object addMember(long id, String address) {
    ledger.addMember(id, address);
    return Map.of("added", id);
  }

  private Receipt submit(long id, String key, Command command) {
    Applied<Result> applied = ledger.shard(id, false).submit(key, command).join();
    if (!applied.value().declined().isEmpty()) {
      throw new HttpError(409, applied.value().declined());
    }
    return new Receipt(applied.value().balance(), applied.index(), applied.isDuplicate());
  }

  private Object balance(Request request, String account) {
    return read(request, accounts -> Map.of("balance", accounts.balance(account)));
  }

  private Object read(Request request, Function<Accounts, Object> query) {
    OptionalLong index = request.index();
    return ledger.shard(request.shard(), index.isPresent()).read(index, query).join();
  }

  /** Sets {@code Location} if the failure names a member that serves the shard. */
  private static boolean redirect(HttpExchange exchange, Throwable failure) {
    if (!(failure instanceof ShardException refused)) {
      return false;
    }
    Optional<String> address =
        refused.replicas().stream().flatMap(host -> host.clientAddress().stream()).findFirst();
    String query = exchange.getRequestURI().getRawQuery();
    String target = exchange.getRequestURI().getRawPath() + (query == null ? "" : "?" + query);
    address.ifPresent(
        found -> exchange.getResponseHeaders().set("Location", "http://" + found + target));
    return address.isPresent();
  }

  private static Throwable causeOf(RuntimeException e) {
    return e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
  }
}
