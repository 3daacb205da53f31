// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import dev.balsa.examples.rawnode.Reply.Outcome;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The HTTP routes. Each request blocks one of the HTTP server's threads until it is answered. */
@NullMarked
record HttpApi(EventLoop loop, Transport transport) implements HttpHandler {
  private static final Pattern LOOPBACK_HOST =
      Pattern.compile("(?i)(localhost|127\\.0\\.0\\.1|\\[::1])(:[0-9]+)?");
  private static final String ROUTES =
      "GET /kv/KEY, PUT /kv/KEY[?expect=VALUE], GET /status or"
          + " POST /members?add=ID@HOST:PORT&promote=ID&remove=ID";

  @Override
  public void handle(HttpExchange exchange) throws IOException {
    Reply reply;
    try {
      reply = route(exchange).join();
    } catch (IllegalArgumentException e) {
      reply = new Reply(Outcome.INVALID, String.valueOf(e.getMessage()));
    }
    int status =
        switch (reply.outcome()) {
          case OK -> 200;
          case INVALID -> 400;
          case NOT_FOUND -> 404;
          case MISMATCH -> 409;
          case REFUSED -> 503;
          case UNKNOWN -> 504;
        };
    byte[] body = (reply.text() + "\n").getBytes(UTF_8);
    try (exchange) {
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  /** A page sends an Origin, or else its own name as the Host if that name points at loopback. */
  private static boolean isFromWebPage(HttpExchange exchange) {
    String host = exchange.getRequestHeaders().getFirst("Host");
    return exchange.getRequestHeaders().containsKey("Origin")
        || (host != null && !LOOPBACK_HOST.matcher(host).matches());
  }

  private CompletableFuture<Reply> route(HttpExchange exchange) throws IOException {
    if (isFromWebPage(exchange)) {
      throw new IllegalArgumentException(
          "a web page may not call this port; call 127.0.0.1, without an Origin header");
    }
    String route = exchange.getRequestMethod() + " " + exchange.getRequestURI().getPath();
    String query = exchange.getRequestURI().getQuery();
    // Decoding turns every malformed byte into U+FFFD, so different keys would become one.
    if ((route + query).contains("\uFFFD")) {
      throw new IllegalArgumentException("the URL is not UTF-8; encode the key, as in hex");
    }
    if (route.startsWith("GET /kv/")) {
      String key = route.substring("GET /kv/".length());
      return loop.call(key.length(), (replica, reply) -> replica.requests.read(key, reply));
    }
    if (route.startsWith("PUT /kv/")) {
      String key = route.substring("PUT /kv/".length());
      byte[] command = Store.put(key, readValue(exchange), parseExpected(query));
      return loop.call(command.length, (replica, reply) -> replica.requests.write(command, reply));
    }
    if (route.equals("POST /members") && query != null) {
      MembershipChange change = parseChange(query);
      return loop.call(0, (replica, reply) -> replica.requests.changeMembers(change, reply));
    }
    if (route.equals("GET /status")) {
      return loop.call(0, (replica, reply) -> reply.complete(describe(replica.raft.status())));
    }
    throw new IllegalArgumentException("cannot serve " + route + "; use " + ROUTES);
  }

  private String readValue(HttpExchange exchange) throws IOException {
    int limit = Math.toIntExact(transport.maxEntryBytesPerMessage());
    byte[] value = exchange.getRequestBody().readNBytes(limit);
    long excess = exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
    if (excess > 0) {

      throw new IllegalArgumentException(
          "the value has %s bytes, and a message carries %s; split the value"
              .formatted(limit + excess, limit));
    }
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(value)).toString();
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("the value is not UTF-8; encode it, as in Base64", e);
    }
  }

  private static @Nullable String parseExpected(@Nullable String query) {
    if (query != null && !query.startsWith("expect=")) {
      throw new IllegalArgumentException("unknown parameter " + query + "; use expect=VALUE");
    }
    return query == null ? null : query.substring("expect=".length());
  }

  private MembershipChange parseChange(String query) {
    MembershipChange change = MembershipChange.none();
    for (String step : query.split("&", -1)) {
      if (!step.matches("add=[1-9]\\d{0,17}@.+|(promote|remove)=[1-9]\\d{0,17}")) {
        throw new IllegalArgumentException("cannot parse " + step + "; use " + ROUTES);
      }
      String[] parts = step.split("[=@]", 3);
      long id = Long.parseLong(parts[1]);
      change =
          switch (parts[0]) {
            case "add" -> change.addLearner(Member.of(id, requireAddress(transport, parts[2])));
            case "promote" -> change.promote(id);
            default -> change.remove(id);
          };
    }
    return change;
  }

  /** A malformed address in the log would stop every member that tries to connect to it. */
  static String requireAddress(Transport transport, String address) {
    String problem = transport.problemOf(address);
    if (problem != null) {
      throw new IllegalArgumentException(problem);
    }
    return address;
  }

  private static Reply describe(Status status) {
    String text =
        "leader=%s applied=%s snapshot=%s voters=%s outgoing=%s learners=%s"
            .formatted(
                status.leader(),
                status.appliedIndex(),
                status.snapshotIndex(),
                status.membership().voters(),
                status.membership().outgoingVoters(),
                status.membership().learners());
    return new Reply(Outcome.OK, text);
  }
}
