// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A history with the replies that its operations cannot hold.
 *
 * @param history the operations; final reads have negative processes, one for each node
 * @param errors by operation id, the error or malformed reply of an operation that did not succeed
 */
@NullMarked
public record Recording(History<ObjectNode, ObjectNode> history, Map<Integer, ObjectNode> errors) {
  /**
   * The codes that say that a request had no effect. All others, custom ones too, leave it open.
   */
  private static final Set<Integer> DEFINITE = Set.of(1, 10, 11, 12, 14, 20, 21, 22, 30);

  /** Whether a reply is an error, rather than a result. */
  public static boolean isError(ObjectNode reply) {
    return reply.path("type").asText().equals("error");
  }

  /** Whether a reply says that the request did not and will not take effect. */
  public static boolean isDefinite(ObjectNode reply) {
    return DEFINITE.contains(code(reply));
  }

  /** The code of an error; -1 if the reply is no error or has no integer code. */
  static int code(ObjectNode reply) {
    return isError(reply)
            && reply.path("code").isIntegralNumber()
            && reply.path("code").canConvertToInt()
        ? reply.path("code").intValue()
        : -1;
  }

  /** Whether an operation was made after the recovery time. */
  public static boolean isFinal(Operation<?, ?> operation) {
    return operation.process() < 0;
  }

  /** Whether any final read succeeded. */
  static boolean hasFinalRead(History<?, ?> history) {
    return history.stream().anyMatch(one -> isFinal(one) && one.outcome() == Outcome.OK);
  }

  /** Whether an operation succeeded, but the stored history lacks its result. */
  public static boolean isUnrecorded(Operation<?, ?> operation) {
    return operation.outcome() == Outcome.OK && operation.output() == null;
  }

  /** Whether an operation returned information: a result, or an error that the workload checks. */
  public boolean isAnswered(Operation<ObjectNode, ObjectNode> one, Workload workload) {
    ObjectNode error = errors.get(one.id());
    return one.outcome() == Outcome.OK
        || (error != null && workload.isObservation(one.input(), error));
  }

  /** Checks the replies against their schemas, and the history against the workload's rules. */
  public Findings judge(Workload workload) {
    List<String> malformed = new ArrayList<>();
    List<Operation<ObjectNode, ObjectNode>> operations = new ArrayList<>();
    for (Operation<ObjectNode, ObjectNode> one : history) {
      ObjectNode reply = one.output() != null ? one.output() : errors.get(one.id());
      String violation =
          reply == null || isError(reply) ? null : workload.violation(one.input(), reply);
      if (violation != null) {
        malformed.add(violation);
      }
      operations.add(
          reply != null && isAnswered(one, workload)
              ? new Operation<>(
                  one.id(), one.process(), one.input(), one.call(), one.end(), Outcome.OK, reply)
              : one);
    }
    // The checkers rely on well-formed replies.
    return malformed.isEmpty() ? workload.check(new History<>(operations)) : Findings.of(malformed);
  }
}
