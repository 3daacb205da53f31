// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.workload.CounterCheck;
import dev.balsa.raft.harness.json.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Every acknowledged addition counts, and none counts twice: g-counter and pn-counter. */
final class Counter implements Workload {
  private final int least;

  private Counter(int least) {
    this.least = least;
  }

  static Counter growing() {
    return new Counter(0);
  }

  static Counter bothWays() {
    return new Counter(-5);
  }

  @Override
  public ObjectNode next(RandomGenerator random) {
    return random.nextBoolean()
        ? Json.body("read")
        : Json.body("add").put("delta", random.nextInt(least, 6));
  }

  @Override
  public boolean isReadOnly(ObjectNode request) {
    return request.get("type").asText().equals("read");
  }

  @Override
  public ObjectNode finalRead() {
    return Json.body("read");
  }

  @Override
  public Schema schema(ObjectNode request) {
    return isReadOnly(request) ? Schema.integer("value") : Schema.EMPTY;
  }

  @Override
  public Findings check(History<ObjectNode, ObjectNode> history) {
    List<String> undecided = new ArrayList<>();
    List<String> wrong =
        CounterCheck.check(
            Translation.of(
                history,
                request ->
                    isReadOnly(request)
                        ? CounterCheck.Input.READ
                        : new CounterCheck.Input(request.get("delta").longValue()),
                (request, answer) -> answer.path("value").asLong()),
            Recording::isFinal,
            undecided::add);
    return Findings.ofSums(history, wrong, undecided);
  }
}
