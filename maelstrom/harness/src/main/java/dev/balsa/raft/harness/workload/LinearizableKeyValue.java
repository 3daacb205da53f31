// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.Budget;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Linearizability;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.support.FailurePicture;
import dev.balsa.raft.harness.json.Json;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** Reads, writes and swaps of single keys are linearizable. */
final class LinearizableKeyValue implements Workload {
  /** A key is left for a new one after so many requests: short histories are judged far faster. */
  private static final int REQUESTS_PER_KEY = 150;

  private static final int VALUES = 5;

  private static final Budget SHRINKING = Budget.STANDARD.steps(5_000_000).bytes(64L << 20);

  /** A longer history gets more steps, so that length alone does not make it undecided. */
  private static final long STEPS_PER_OPERATION = 200;

  private static final int NO_SUCH_KEY = 20;
  private static final int MISMATCH = 22;

  /** A register for each key, which answers as a node would. */
  private static final class Registers implements Model<JsonNode, ObjectNode, ObjectNode> {
    @Override
    public JsonNode initial() {
      return NullNode.instance;
    }

    @Override
    public Object key(ObjectNode request) {
      return request.get("key");
    }

    @Override
    public boolean isReadOnly(ObjectNode request) {
      return isRead(request);
    }

    @Override
    public Step<JsonNode, ObjectNode> step(JsonNode state, ObjectNode request) {
      return switch (request.get("type").textValue()) {
        case "read" -> new Step<>(state, Json.body("read_ok").set("value", state));
        case "write" -> new Step<>(request.get("value"), Json.body("write_ok"));
        default ->
            state.equals(request.get("from"))
                ? new Step<>(request.get("to"), Json.body("cas_ok"))
                : new Step<>(
                    state, Json.body("error").put("code", state.isNull() ? NO_SUCH_KEY : MISMATCH));
      };
    }

    @Override
    public boolean accepts(ObjectNode request, ObjectNode expected, ObjectNode actual) {
      if (Recording.code(actual) == NO_SUCH_KEY) {
        return expected.path("value").isNull() || Recording.code(expected) == NO_SUCH_KEY;
      }
      // A mismatch is also accepted for a missing key, which lacks the expected value too.
      return expected.get("type").equals(actual.get("type"))
          && (!isRead(request) || expected.path("value").equals(actual.path("value")));
    }
  }

  private final int keys;
  private final boolean ownReads;
  private long requests;
  private volatile String progress = "";

  LinearizableKeyValue(Settings settings) {
    this.keys = settings.keys();
    this.ownReads = settings.ownReads();
  }

  private static boolean isRead(ObjectNode request) {
    return request.get("type").textValue().equals("read");
  }

  @Override
  public ObjectNode next(RandomGenerator random) {
    long generation = requests++ / ((long) keys * REQUESTS_PER_KEY);
    long key = generation * keys + random.nextInt(keys);
    int kind = random.nextInt(4);
    if (kind < 2) {
      ObjectNode read = Json.body("read").put("key", key);
      return ownReads ? read.put("serializable", true) : read;
    }
    int value = random.nextInt(VALUES);
    return kind == 2
        ? Json.body("write").put("key", key).put("value", value)
        : Json.body("cas").put("key", key).put("from", random.nextInt(VALUES)).put("to", value);
  }

  @Override
  public boolean isReadOnly(ObjectNode request) {
    return isRead(request);
  }

  @Override
  public boolean revealsState(ObjectNode request) {
    return !request.get("type").textValue().equals("write");
  }

  @Override
  public Schema schema(ObjectNode request) {
    return isRead(request) ? Schema.any("value") : Schema.EMPTY;
  }

  @Override
  public boolean isObservation(ObjectNode request, ObjectNode error) {
    int code = Recording.code(error);
    return switch (request.get("type").textValue()) {
      case "read" -> code == NO_SUCH_KEY;
      case "cas" -> code == NO_SUCH_KEY || code == MISMATCH;
      default -> false;
    };
  }

  @Override
  public Findings check(History<ObjectNode, ObjectNode> history) {
    return check(new Registers(), history, text -> progress = text);
  }

  @Override
  public String progress() {
    return progress;
  }

  /** Whether a history is linearizable by this model. */
  static Findings check(
      Model<JsonNode, ObjectNode, ObjectNode> model,
      History<ObjectNode, ObjectNode> history,
      Consumer<String> progress) {
    long maxSteps = Budget.STANDARD.maxSteps() + STEPS_PER_OPERATION * history.size();
    AtomicLong thousands = new AtomicLong();
    Budget budget =
        Budget.STANDARD
            .steps(maxSteps)
            .until(
                () -> {
                  progress.accept(
                      "about "
                          + thousands.incrementAndGet() * 1_000
                          + " of at most "
                          + maxSteps
                          + " steps");
                  return false;
                });
    var report = Linearizability.check(model, history, budget);
    ObjectNode details = Json.object().put("key-count", report.parts());
    details.put("steps", report.steps());
    return switch (report.verdict()) {
      case LINEARIZABLE -> new Findings(Verdict.VALID, details);
      case UNDECIDED -> {
        String limit =
            report.steps() > maxSteps ? maxSteps + " steps" : (budget.maxBytes() >> 20) + " MiB";
        String reason =
            "the linearizability search gave up on %d of %d keys at its limit of %s;"
                + " run the test with a lower --concurrency or --rate, or a higher --key-count";
        details.put("undecided", report.undecided().size());
        details.put("failure", reason.formatted(report.undecided().size(), report.parts(), limit));
        yield new Findings(Verdict.UNKNOWN, details);
      }
      case VIOLATION ->
          new Findings(
              Verdict.INVALID,
              details.put("failure", report.failure().toString()),
              FailurePicture.shrunkHtml(
                  model, report.failure(), SHRINKING, LinearizableKeyValue::label));
    };
  }

  /** Such as "cas 1 to 2: mismatch". The key is the same for all operations of a picture. */
  private static String label(Operation<ObjectNode, ObjectNode> one) {
    StringBuilder label = new StringBuilder(one.input().path("type").asText());
    for (Map.Entry<String, JsonNode> field : one.input().properties()) {
      switch (field.getKey()) {
        case "type", "key", "msg_id", "serializable" -> {}
        case "to" -> label.append(" to ").append(field.getValue());
        default -> label.append(' ').append(field.getValue());
      }
    }
    if (one.output() != null && Recording.isError(one.output())) {
      label.append(Recording.code(one.output()) == NO_SUCH_KEY ? ": no such key" : ": mismatch");
    } else if (one.output() != null) {
      one.output().properties().stream()
          .filter(field -> !Set.of("type", "msg_id", "in_reply_to").contains(field.getKey()))
          .forEach(field -> label.append(" → ").append(field.getValue()));
    }
    return label.toString();
  }
}
