// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.txn.Anomalies;
import dev.balsa.raft.checker.txn.Anomaly;
import dev.balsa.raft.checker.txn.ConsistencyModel;
import dev.balsa.raft.checker.txn.MicroOperation;
import dev.balsa.raft.checker.txn.Precedence;
import dev.balsa.raft.checker.txn.Transaction;
import dev.balsa.raft.harness.json.Json;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * Transactions are strictly serializable: the workloads txn-list-append and txn-rw-register. Every
 * value is written once, so that whoever reads it is known to have read that write.
 */
final class Transactions implements Workload {
  private static final String REGISTER_LIMIT =
      "reads of registers do not show the order of all writes, so the checker misses some"
          + " violations; txn-list-append does not have this limit";

  private final boolean ofLists;
  private final Settings settings;
  private final List<Long> keys = new ArrayList<>();
  private final Map<Long, Integer> writes = new HashMap<>();

  private Transactions(boolean ofLists, Settings settings) {
    this.ofLists = ofLists;
    this.settings = settings;
    for (long key = 0; key < settings.keys(); key++) {
      this.keys.add(key);
    }
  }

  static Transactions ofLists(Settings settings) {
    return new Transactions(true, settings);
  }

  static Transactions ofRegisters(Settings settings) {
    return new Transactions(false, settings);
  }

  @Override
  public ObjectNode next(RandomGenerator random) {
    ArrayNode steps = Json.array();
    int length = random.nextInt(1, settings.transactionLength() + 1);
    for (int i = 0; i < length; i++) {
      int place = random.nextInt(keys.size());
      long key = keys.get(place);
      if (random.nextBoolean()) {
        steps.add(Json.array().add("r").add(key).add(NullNode.instance));
        continue;
      }
      int value = writes.merge(key, 1, Integer::sum);
      steps.add(Json.array().add(ofLists ? "append" : "w").add(key).add(value));
      if (value == settings.writesPerKey()) {
        keys.set(place, keys.stream().mapToLong(used -> used).max().orElse(0) + 1);
      }
    }
    return Json.body("txn").set("txn", steps);
  }

  @Override
  public boolean isReadOnly(ObjectNode request) {
    for (JsonNode step : request.get("txn")) {
      if (!step.get(0).asText().equals("r")) {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean revealsState(ObjectNode request) {
    return request.get("txn").valueStream().anyMatch(step -> step.get(0).asText().equals("r"));
  }

  @Override
  public Schema schema(ObjectNode request) {
    String expected =
        "the requested operations in order, with only the values of reads filled in"
            + (ofLists ? " as arrays or null" : "");
    return new Schema("txn", expected, steps -> completes(request.get("txn"), steps));
  }

  private boolean completes(JsonNode requested, JsonNode steps) {
    if (!steps.isArray() || steps.size() != requested.size()) {
      return false;
    }
    for (int i = 0; i < steps.size(); i++) {
      JsonNode asked = requested.get(i);
      JsonNode step = steps.get(i);
      if (!step.isArray() || step.size() != 3) {
        return false;
      }
      boolean isRead = asked.get(0).asText().equals("r");
      for (int part = 0; part < (isRead ? 2 : 3); part++) {
        if (!Objects.equals(value(asked.get(part)), value(step.get(part)))) {
          return false;
        }
      }
      if (isRead && ofLists && !Schema.isArray(step.get(2))) {
        return false;
      }
    }
    return true;
  }

  @Override
  public Findings check(History<ObjectNode, ObjectNode> history) {
    History<Transaction, Transaction> transactions =
        Translation.of(
            history, Transactions::transaction, (request, answer) -> transaction(answer));
    Map<Precedence, List<Anomaly>> undecided = new EnumMap<>(Precedence.class);
    Function<Precedence, List<Anomaly>> analysis =
        precedence -> {
          List<Anomaly> open = new ArrayList<>();
          undecided.put(precedence, open);
          return ofLists
              ? Anomalies.ofLists(transactions, precedence, open::add)
              : Anomalies.ofRegisters(transactions, precedence, open::add);
        };
    List<Anomaly> anomalies = analysis.apply(Precedence.REAL_TIME);
    Findings findings =
        Findings.of(
            settings
                .consistency()
                .violations(
                    precedence ->
                        precedence == Precedence.REAL_TIME
                            ? anomalies
                            : analysis.apply(precedence)));
    // What the model allows is told all the same.
    TreeSet<String> kinds = new TreeSet<>();
    anomalies.forEach(anomaly -> kinds.add(anomaly.kind().toString()));
    kinds.forEach(findings.details().putArray("anomaly-types")::add);
    findings.details().put("consistency-model", settings.consistency().name());
    if (!ofLists && findings.verdict() == Verdict.VALID) {
      findings.details().put("limit", REGISTER_LIMIT);
    }
    ConsistencyModel sufficient = settings.consistency().strongest();
    if (findings.verdict() == Verdict.VALID
        && anomalies.stream().anyMatch(anomaly -> sufficient.forbids(anomaly.kind()))) {
      String reason =
          ("the history satisfies %s but not %s; the checker cannot decide %s, which lies between;"
                  + " name one of those two with --consistency-models")
              .formatted(
                  settings.consistency().weakest(), sufficient, settings.consistency().name());
      return new Findings(Verdict.UNKNOWN, findings.details().put("failure", reason));
    }
    // A search that gave up proves nothing, but it matters only to models that forbid its anomaly.
    List<String> open = new ArrayList<>(settings.consistency().violations(undecided::get));
    undecided.get(Precedence.REAL_TIME).stream()
        .filter(anomaly -> sufficient.forbids(anomaly.kind()))
        .forEach(anomaly -> open.add(anomaly.toString()));
    if (findings.verdict() == Verdict.VALID && !open.isEmpty()) {
      String reason =
          "the checker cannot rule out "
              + open.get(0)
              + "; repeat the run with a lower --concurrency or --max-txn-length";
      return new Findings(Verdict.UNKNOWN, findings.details().put("failure", reason));
    }
    return findings;
  }

  private static Transaction transaction(ObjectNode body) {
    List<MicroOperation> steps = new ArrayList<>();
    for (JsonNode step : body.path("txn")) {
      Object key = value(step.path(1));
      Object value = value(step.path(2));
      steps.add(
          switch (step.path(0).asText()) {
            case "r" -> MicroOperation.read(key, value);
            case "append" -> MicroOperation.append(key, value);
            default -> MicroOperation.write(key, value);
          });
    }
    return new Transaction(steps);
  }

  /** Numbers as they are the same however large, lists as lists, and nothing as nothing. */
  private static Object value(JsonNode value) {
    if (value.isArray()) {
      List<Object> elements = new ArrayList<>();
      value.forEach(element -> elements.add(value(element)));
      return elements;
    }
    return value.isNull() || value.isMissingNode()
        ? null
        : Schema.isInteger(value) ? (Object) value.longValue() : value;
  }
}
