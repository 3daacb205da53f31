// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.history;

import com.fasterxml.jackson.databind.JsonNode;
import dev.balsa.raft.checker.Outcome;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Recognizes Maelstrom's workloads by their requests, and rejects what a checker cannot take. */
@NullMarked
final class Requests {
  /** By workload, each type of request followed by the fields it needs. */
  private static final Map<String, List<String>> SHAPES = new LinkedHashMap<>();

  static {
    SHAPES.put("lin-kv", List.of("read key", "write key value", "cas key from to"));
    SHAPES.put("pn-counter", List.of("read", "add delta"));
    SHAPES.put("g-counter", List.of("read", "add delta"));
    SHAPES.put("g-set", List.of("read", "add element"));
    SHAPES.put("broadcast", List.of("read", "broadcast message"));
    SHAPES.put("echo", List.of("echo echo"));
    SHAPES.put("unique-ids", List.of("generate"));
    SHAPES.put("txn-list-append", List.of("txn txn"));
    SHAPES.put("txn-rw-register", List.of("txn txn"));
    SHAPES.put(
        "kafka",
        List.of(
            "send key msg",
            "poll offsets",
            "commit_offsets offsets",
            "list_committed_offsets keys"));
  }

  private Requests() {}

  /** The workload that the most calls fit, so that a bad line is reported as such. */
  static String workload(List<Call> calls) {
    Map<String, Long> fitting = new LinkedHashMap<>();
    for (String name : SHAPES.keySet()) {
      fitting.put(name, calls.stream().filter(call -> problem(name, call) == null).count());
    }
    // The counters have the same rules, so the choice only affects the name in the report.
    boolean subtracts = calls.stream().anyMatch(call -> call.request().path("delta").asLong() < 0);
    fitting.remove(subtracts ? "g-counter" : "pn-counter");
    long most = Collections.max(fitting.values());
    calls.get(0).entry().require(most > 0, "the workload is not recognized; name it with -w");
    fitting.values().removeIf(count -> count < most);
    if (fitting.size() > 1) {
      throw ambiguous("the operations fit " + String.join(" and ", fitting.keySet()) + " equally");
    }
    return fitting.keySet().iterator().next();
  }

  static IllegalArgumentException ambiguous(String reason) {
    return new IllegalArgumentException(
        "the workload is ambiguous: " + reason + "; name it with -w");
  }

  static void validate(String workload, List<Call> calls, boolean isJepsen) {
    String name =
        switch (workload) {
          case "register" -> "lin-kv";
          case "list-append" -> "txn-list-append";
          default -> workload;
        };
    if (isJepsen && !SHAPES.containsKey(name)) {
      throw new IllegalArgumentException(
          "the workload "
              + workload
              + " is not supported in Jepsen's format; name one of these with -w: "
              + String.join(", ", SHAPES.keySet()));
    }
    Map<List<JsonNode>, Entry> writes = new HashMap<>();
    for (Call call : calls) {
      String problem = problem(name, call);
      if (problem != null) {
        throw call.entry().error(problem + " for the workload " + workload + " (-w)");
      }
      for (JsonNode step : call.request().path("txn")) {
        Entry other =
            step.path(0).asText().equals("r")
                ? null
                : writes.put(List.of(step.path(1), step.path(2)), call.entry());
        if (other != null) {
          throw call.entry()
              .error(
                  "line "
                      + other.line()
                      + " writes the same value to the same key;"
                      + " the checker needs unique values");
        }
      }
    }
  }

  private static @Nullable String problem(String workload, Call call) {
    List<String> shapes = SHAPES.get(workload);
    if (shapes == null) {
      return null;
    }
    if (call.type().equals("read") && call.request().has("key") && !workload.equals("lin-kv")) {
      return "a read has no key";
    }
    if (workload.equals("txn-list-append") && readsSingleValue(call)) {
      return "a read must return a list";
    }
    for (String shape : shapes) {
      List<String> words = List.of(shape.split(" ", -1));
      if (words.get(0).equals(call.type())) {
        return words.stream()
            .skip(1)
            .filter(field -> !isValid(workload, field, call.request().path(field)))
            .map(field -> field + " is missing or invalid")
            .findFirst()
            .orElse(null);
      }
    }
    return "the operation is unknown";
  }

  private static boolean readsSingleValue(Call call) {
    JsonNode reply = call.reply();
    if (reply != null && call.outcome() == Outcome.OK) {
      for (JsonNode step : reply.path("txn")) {
        if (step.path(0).asText().equals("r") && step.hasNonNull(2) && !step.get(2).isArray()) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isValid(String workload, String field, JsonNode value) {
    return switch (field) {
      case "delta" -> value.isIntegralNumber() && value.canConvertToLong();
      case "offsets" -> value.isObject();
      case "keys" -> value.isArray();
      case "txn" -> isTransaction(value, workload.equals("txn-list-append") ? "append" : "w");
      default -> !value.isMissingNode();
    };
  }

  private static boolean isTransaction(JsonNode steps, String write) {
    for (JsonNode step : steps) {
      String function = step.path(0).asText();
      // The invocation of a read may leave out the value, as in [:r x].
      if (step.size() > 3
          || !step.hasNonNull(1)
          || !(function.equals("r") || (function.equals(write) && step.hasNonNull(2)))) {
        return false;
      }
    }
    return steps.isArray();
  }
}
