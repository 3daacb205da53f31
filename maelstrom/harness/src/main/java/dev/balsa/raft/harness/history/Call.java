// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.history;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.Moment;
import dev.balsa.raft.checker.Outcome;
import dev.balsa.raft.harness.workload.Recording;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An operation as read from a file.
 *
 * @param entry where it begins
 * @param start orders the call among all events; at the same position, calls come before ends
 * @param end null if it never ended
 * @param reply the result if the outcome is OK (null if it was not recorded), and otherwise the
 *     error, if any
 */
@NullMarked
record Call(
    Entry entry,
    long process,
    ObjectNode request,
    Moment start,
    @Nullable Moment end,
    Outcome outcome,
    @Nullable ObjectNode reply) {
  /** Reads a line of history.jsonl. */
  static Call ofHarness(Entry entry) {
    JsonNode line = entry.value();
    Outcome outcome =
        switch (line.path("outcome").asText()) {
          case "ok" -> Outcome.OK;
          case "failed" -> Outcome.FAILED;
          case "unknown" -> Outcome.UNKNOWN;
          default -> throw entry.error("outcome must be ok, failed or unknown");
        };
    entry.require(line.path("request").path("type").isTextual(), "request must have a type");
    long time = entry.integer("time");
    entry.require(time >= 0, "time must be at least 0");
    Moment end = null;
    if (line.hasNonNull("end") || outcome != Outcome.UNKNOWN) {
      long nanos = entry.integer("end");
      entry.require(nanos >= time, "end must not be before time");
      end = new Moment(nanos, nanos);
    }
    JsonNode reply = line.path(outcome == Outcome.OK ? "answer" : "error");
    entry.require(
        outcome != Outcome.OK || (reply.isObject() && !Recording.isError((ObjectNode) reply)),
        "an ok operation needs an answer that is not an error");
    long process = entry.integer("process");
    return new Call(
        entry,
        process >= 0 && line.path("final").asBoolean() ? -1 - process : process,
        (ObjectNode) line.get("request"),
        new Moment(time, time),
        end,
        outcome,
        reply instanceof ObjectNode body ? body : null);
  }

  String type() {
    return request.path("type").asText();
  }

  /** The same as a final read of the given reader, counted from 0. */
  Call asFinal(long reader) {
    return new Call(entry, -1 - reader, request, start, end, outcome, reply);
  }
}
