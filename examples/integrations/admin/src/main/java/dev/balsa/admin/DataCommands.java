// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** Sends the service's own commands and queries, as JSON. */
@NullMarked
abstract class DataCommands implements Callable<Integer> {
  @SuppressWarnings("NullAway.Init") // set by picocli
  @ParentCommand
  Tool tool;

  @Mixin final Tool.Group group = new Tool.Group();

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "TYPE",
      description = "The name of a record, or a whole value, such as a string or a number.")
  @Nullable String type;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "JSON",
      description = "The record's components; {} by default.")
  @Nullable String components;

  @Command(name = "call", description = "Send one of the service's commands, or list their types.")
  static final class Call extends DataCommands {
    @Option(
        names = "--idempotency-key",
        paramLabel = "KEY",
        description = "A repeat with this key is not applied again. Random by default.")
    @Nullable String givenKey;

    @Override
    public Integer call() throws InterruptedException {
      String key = givenKey == null ? UUID.randomUUID().toString() : givenKey;
      // The server takes an empty key as none, and would apply each retry.
      if (key.isEmpty()) {
        throw new IllegalArgumentException("--idempotency-key is empty; use 1 to 255 characters");
      }
      requireDecoded(key);
      DataCalls calls = connect(request().setListCommands(Empty.getDefaultInstance()));
      if (type == null) {
        return list(calls.types(), "command", "result");
      }
      Request command = request().setJsonCommand(jsonOf(type, calls.types())).setKey(key).build();
      tool.terminal.progress("key", key); // first, because the user may interrupt the call
      try {
        Response response = calls.send(command);
        return print(
            response,
            new Table("result", "key", "index", "duplicate")
                .add(resultOf(response), key, response.getIndex(), response.getDuplicate()));
      } catch (AdminException e) {
        if (!e.isUnknown) {
          throw e;
        }
        tool.terminal.warn(String.valueOf(e.getMessage()));
        tool.terminal.warn(
            "the outcome is unknown; repeat the command only with --idempotency-key "
                + Endpoints.quote(key));
        return 3;
      }
    }
  }

  @Command(name = "query", description = "Send one of the service's queries, or list their types.")
  static final class Query extends DataCommands {
    @Override
    public Integer call() throws InterruptedException {
      DataCalls calls = connect(request().setListQueries(Empty.getDefaultInstance()));
      if (type == null) {
        return list(calls.types(), "query", "answer");
      }
      Response response = calls.send(request().setJsonQuery(jsonOf(type, calls.types())).build());
      return print(response, new Table("result").add(resultOf(response)));
    }
  }

  Request.Builder request() {
    return Request.newBuilder().setShard(group.id);
  }

  DataCalls connect(Request.Builder listing) {
    tool.requireTimeout();
    requireDecoded(type);
    requireDecoded(components);
    return new DataCalls(tool.endpoints, tool.timeout, listing.build());
  }

  /** The JVM replaces the bytes that its locale lacks, and the service would store that text. */
  private static void requireDecoded(@Nullable String argument) {
    if (argument != null && argument.contains("\ufffd")) {
      throw new IllegalArgumentException(
          "the argument %s has bytes that are not text in this locale; set LC_ALL=C.UTF-8, or use JSON escapes such as \\u00eb"
              .formatted(argument));
    }
  }

  /** The text is not parsed here, so the server sees each digit and each mistake. */
  String jsonOf(String argument, JsonObject types) {
    String first = withoutByteOrderMark(argument);
    if (components == null && first.matches("(?s)\\s*[{\\[\"].*")) {
      return first;
    }
    String quoted = new JsonPrimitive(first).toString();
    String value = components == null ? "{}" : withoutByteOrderMark(components);
    if (types.get("sealed").getAsBoolean()) {
      return "{" + quoted + ":" + value + "}";
    }
    var only = types.getAsJsonObject("requests").entrySet().iterator().next();
    boolean isObject = only.getValue().getAsString().startsWith("{");
    if (components == null && !isObject) {
      return quoted; // the server also takes numbers and booleans as strings
    }
    if (!first.equals(only.getKey())) {
      throw new AdminException("the service has no type " + quoted + ", only " + only.getKey());
    }
    return value;
  }

  /** JSON that is read from a file begins with one if a Windows editor has saved it. */
  private static String withoutByteOrderMark(String text) {
    return text.startsWith("\ufeff") ? text.substring(1) : text;
  }

  int list(JsonObject types, String requestKind, String resultKind) {
    Table table = new Table("kind", "type", "json");
    addRows(table, requestKind, types.getAsJsonObject("requests"));
    addRows(table, resultKind, types.getAsJsonObject("results"));
    tool.terminal.print(table);
    return 0;
  }

  private static void addRows(Table table, String kind, JsonObject forms) {
    forms.asMap().forEach((name, form) -> table.add(kind, name, form.getAsString()));
  }

  static JsonElement resultOf(Response response) {
    return JsonParser.parseString(response.getJson());
  }

  int print(Response response, Table details) {
    if (tool.terminal.isJson()) {
      tool.terminal.print(details);
    } else {
      tool.terminal.done(response.getJson());
    }
    return 0;
  }
}
