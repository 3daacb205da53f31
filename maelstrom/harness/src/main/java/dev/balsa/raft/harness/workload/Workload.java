// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * What clients ask, and whether what they are told can be right. Operations are the bodies of
 * requests and of answers.
 *
 * <p><b>Threads.</b> One at a time.
 */
public interface Workload {
  /** Asked of every node before the test begins; null if there is nothing to ask. */
  default ObjectNode setup(List<String> nodes) {
    return null;
  }

  /** The next request. */
  ObjectNode next(RandomGenerator random);

  /** A request was answered, and not with an error. */
  default void onAnswer(ObjectNode request, ObjectNode answer) {}

  /** Whether a request changes nothing: without an answer, it is as if it had not been made. */
  boolean isReadOnly(ObjectNode request);

  /** Whether the answer to a request can contradict other operations. */
  default boolean revealsState(ObjectNode request) {
    return true;
  }

  /** What every node is asked at the end, when all faults are over; null if there is nothing. */
  default ObjectNode finalRead() {
    return null;
  }

  /** The final reads of one node; null if there are none. By default {@link #finalRead}, once. */
  default FinalReads finalReads() {
    ObjectNode request = finalRead();
    return request == null ? null : FinalReads.of(request);
  }

  /** The schema of a successful reply; null if replies are built by the harness's own client. */
  default Schema schema(ObjectNode request) {
    return null;
  }

  /** How a reply that is not an error breaks its schema; null if it does not. */
  default String violation(ObjectNode request, ObjectNode reply) {
    Schema schema = schema(request);
    return schema == null ? null : schema.violation(request, reply);
  }

  /** Whether an error reveals state. {@link #check} then gets it as the operation's result. */
  default boolean isObservation(ObjectNode request, ObjectNode error) {
    return false;
  }

  /** How far a running {@link #check} is; empty if it cannot say. Any thread may call this. */
  default String progress() {
    return "";
  }

  /** Judges what clients were told, the final reads among it. */
  Findings check(History<ObjectNode, ObjectNode> history);
}
