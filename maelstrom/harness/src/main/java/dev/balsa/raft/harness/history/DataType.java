// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.history;

import com.fasterxml.jackson.databind.JsonNode;
import dev.balsa.raft.checker.Outcome;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What :read, :write and :add operate on. Several of Jepsen's workloads share these names. */
@NullMarked
enum DataType {
  REGISTER,
  KEYED_REGISTERS,
  COUNTER,
  SET,
  BROADCAST;

  /**
   * The type that the workload has, or that the operations show if {@code workload} is empty.
   *
   * @throws IllegalArgumentException if that would be a guess
   */
  static DataType of(List<JepsenOperation> all, String workload) {
    return switch (workload) {
      case "" -> recognize(all);
      case "g-counter", "pn-counter" -> COUNTER;
      case "g-set" -> SET;
      case "broadcast" -> BROADCAST;
      default -> registers(all, workload);
    };
  }

  private static DataType recognize(List<JepsenOperation> all) {
    if (all.stream().anyMatch(one -> one.is("broadcast"))) {
      return BROADCAST;
    }
    List<JsonNode> results =
        all.stream()
            .filter(one -> one.is("read") && one.outcome() == Outcome.OK)
            .map(JepsenOperation::result)
            .toList();
    boolean readsCollections = results.stream().anyMatch(JsonNode::isContainerNode);
    if (all.stream().anyMatch(one -> one.is("add"))) {
      if (readsCollections == results.stream().anyMatch(JsonNode::isNumber)) {
        throw Requests.ambiguous("the reads do not distinguish g-set from g-counter or pn-counter");
      }
      return readsCollections ? SET : COUNTER;
    }
    if (!all.isEmpty() && all.stream().allMatch(one -> one.is("read") && !one.looksKeyed())) {
      throw Requests.ambiguous("reads alone fit lin-kv, broadcast, g-set and the counters");
    }
    if (readsCollections && all.stream().noneMatch(one -> one.argument().isContainerNode())) {
      throw Requests.ambiguous("writes are of single values, but reads return collections");
    }
    return registers(all, "");
  }

  private static DataType registers(List<JepsenOperation> all, String workload) {
    long keyed = all.stream().filter(JepsenOperation::looksKeyed).count();
    boolean onlyReadsLackKeys =
        keyed > 0
            && keyed < all.size()
            && all.stream()
                .allMatch(one -> one.is("read") ? one.argument().isNull() : one.looksKeyed());
    if (!onlyReadsLackKeys) {
      // The majority decides, so that a bad line is reported as such.
      return keyed * 2 > all.size() ? KEYED_REGISTERS : REGISTER;
    }
    if (workload.isEmpty()) {
      throw Requests.ambiguous("a pair may be [key value] (lin-kv) or one value (register)");
    }
    return workload.equals("lin-kv") ? KEYED_REGISTERS : REGISTER;
  }
}
