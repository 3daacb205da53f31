// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.history;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import dev.balsa.raft.checker.Moment;
import dev.balsa.raft.checker.Outcome;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An invocation and its completion, if any. Positions in the file order the events. */
@NullMarked
final class JepsenOperation {
  final Entry invocation;
  final Moment start;
  @Nullable Entry completion;
  @Nullable Moment end;

  JepsenOperation(Entry invocation, Moment start) {
    this.invocation = invocation;
    this.start = start;
  }

  /** Elle's histories may leave out :f. */
  String function() {
    return invocation.value().path("f").asText("txn");
  }

  JsonNode argument() {
    return valueOf(invocation);
  }

  JsonNode result() {
    return completion == null ? NullNode.instance : valueOf(completion);
  }

  Outcome outcome() {
    return switch (completion == null ? "info" : completion.value().path("type").asText()) {
      case "ok" -> Outcome.OK;
      case "fail" -> Outcome.FAILED;
      default -> Outcome.UNKNOWN;
    };
  }

  boolean is(String function) {
    return function().equals(function);
  }

  /** Whether the argument looks like an independent-key tuple, [key value]. */
  boolean looksKeyed() {
    return isPair(argument()) && (!is("cas") || isPair(argument().get(1)));
  }

  /**
   * Rejects the file if the operation succeeded with a result of another form. Maelstrom validates
   * a reply before it records :ok, so this indicates another workload and not a faulty node.
   */
  void requireResult(boolean fits, String form) {
    if (completion != null && outcome() == Outcome.OK) {
      completion.require(
          fits && completion.value().has("value"),
          ":value must be " + form + " for this workload (-w)");
    }
  }

  static boolean isPair(JsonNode value) {
    return value.isArray() && value.size() == 2;
  }

  private static JsonNode valueOf(Entry entry) {
    return entry.value().has("value") ? entry.value().get("value") : NullNode.instance;
  }
}
