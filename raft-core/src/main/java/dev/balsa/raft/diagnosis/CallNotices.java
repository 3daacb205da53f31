// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Carries a host's notices about its clients' calls in the findings of its main group. They are no
 * problems, or a service's own bug would stop the rollout that repairs it.
 */
@NullMarked
final class CallNotices {
  static final String KEY = "call-notices";

  private CallNotices() {}

  static Map<String, String> findingsOf(RaftNode<?> node) {
    List<String> lines = RunningNode.of(node).calls().notices();
    return lines.isEmpty() ? Map.of() : Map.of(KEY, String.join("\n", lines));
  }

  static Stream<String> of(HostReport report) {
    return report.replicas.stream()
        .flatMap(replica -> replica.findings().getOrDefault(KEY, "").lines())
        .distinct()
        .map(line -> Step.named("host", List.of(report.host())) + ": " + line);
  }
}
