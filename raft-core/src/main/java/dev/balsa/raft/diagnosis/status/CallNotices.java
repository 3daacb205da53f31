// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Carries a host's notices about its clients' calls in the findings of its main group. They are no
 * problems, or a service's own bug would stop the rollout that repairs it.
 */
@NullMarked
final class CallNotices {

  private CallNotices() {}

  static Stream<String> of(HostReport report) {
    return report.replicas.stream()
        .flatMap(replica -> replica.find(Evidence.CALL_NOTICES).orElse(List.of()).stream())
        .distinct()
        .map(line -> Step.named("host", List.of(report.host())) + ": " + line);
  }
}
