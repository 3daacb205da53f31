// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import dev.balsa.examples.ledger.Command.Deposit;
import dev.balsa.examples.ledger.Command.Transfer;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Parses and validates the parts of an HTTP request, so that no bad input reaches the log. */
@NullMarked
record Request(HttpExchange exchange) {
  static final ObjectMapper JSON =
      new ObjectMapper()
          .enable(
              DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
              DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY);
  private static final int MAX_BODY_BYTES = 1024;
  private static final long MAX_NUMBER = 999_999_999_999_999_999L;

  record Move(long from, long to) {}

  long shard() {
    return number("a shard id", segment(2), 1, Ledger.MAX_ID);
  }

  long member() {
    return number("a member id", segment(2), 1, MAX_NUMBER);
  }

  String address() throws IOException {
    String address = body("address").get("address").asText();
    // The peers have no TLS, and every member will connect to this address.
    require(
        address.matches(
            "(localhost|127(\\.(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])){3}|\\[::1]):[0-9]+"),
        "address must be a loopback HOST:PORT, such as 127.0.0.1:7104, but is '" + address + "'");
    number("the port", address.substring(address.lastIndexOf(':') + 1), 1, 65_535);
    return address;
  }

  Move move() throws IOException {
    JsonNode body = body("from", "to");
    return new Move(
        number("from", body.get("from").toString(), 1, MAX_NUMBER),
        number("to", body.get("to").toString(), 1, MAX_NUMBER));
  }

  String account() {
    return name("an account", segment(4));
  }

  private String segment(int position) {
    return exchange.getRequestURI().getRawPath().split("/", -1)[position];
  }

  OptionalLong index() {
    String query = exchange.getRequestURI().getRawQuery();
    if (query == null) {
      return OptionalLong.empty();
    }
    require(query.startsWith("index="), "the only query parameter is index, but got " + query);
    return OptionalLong.of(number("index", query.substring(6), 0, MAX_NUMBER));
  }

  String key() {
    List<String> keys = exchange.getRequestHeaders().getOrDefault("Idempotency-Key", List.of());
    require(
        keys.size() == 1 && keys.get(0).matches("[ -~]{1,255}"),
        "send one Idempotency-Key header of 1 to 255 ASCII characters, such as a UUID");
    return keys.get(0);
  }

  Deposit deposit() throws IOException {
    JsonNode body = body("account", "amount");
    return new Deposit(name("account", body.get("account").textValue()), amount(body));
  }

  Transfer transfer() throws IOException {
    JsonNode body = body("from", "to", "amount");
    String from = name("from", body.get("from").textValue());
    return new Transfer(from, name("to", body.get("to").textValue()), amount(body));
  }

  private JsonNode body(String... fields) throws IOException {
    byte[] bytes = exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1);
    if (bytes.length > MAX_BODY_BYTES) {
      throw new HttpError(413, "the body must be at most " + MAX_BODY_BYTES + " bytes");
    }
    String expected = "the body must be one JSON object with exactly the fields " + List.of(fields);
    try {
      JsonNode body = JSON.readTree(bytes);
      require(
          body.size() == fields.length && List.of(fields).stream().allMatch(body::has), expected);
      return body;
    } catch (IOException e) {
      throw new HttpError(400, expected);
    }
  }

  private static long amount(JsonNode body) {
    return number("amount, in cents,", body.get("amount").toString(), 1, Accounts.MAX_CENTS);
  }

  private static long number(String what, String text, long min, long max) {
    long value = text.matches("[0-9]{1,18}") ? Long.parseLong(text) : -1;
    require(
        value >= min && value <= max,
        "%s must be a whole number from %s to %s, but is %s".formatted(what, min, max, text));
    return value;
  }

  private static String name(String what, @Nullable String text) {
    if (text == null || !text.matches("[A-Za-z0-9_-]{1,64}")) {
      throw new HttpError(
          400,
          what
              + " must be a string of 1 to 64 ASCII letters, digits, _ or -"
              + (text == null ? "" : ", but is '" + text + "'"));
    }
    return text;
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new HttpError(400, message);
    }
  }
}
