// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.node.RefusedException;
import dev.balsa.remote.proto.RecoveryReport;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;

/** Asks the hosts for recovery plans. */
@NullMarked
final class Plans {
  /**
   * A replica names its leader for up to two election timeouts after the quorum is lost, and the
   * host refuses a plan meanwhile. Each attempt waits one election timeout for the missing hosts.
   */
  private static final int ATTEMPTS = 4;

  private Plans() {}

  /** Returns the plans by group, and puts the other groups into {@code refusals}. */
  static Map<Long, RecoveryReport> ask(
      Calls calls,
      Collection<Long> groups,
      LongFunction<Calls.Rpc<RecoveryReport>> rpc,
      Map<Long, AdminException> refusals)
      throws InterruptedException {
    Map<Long, RecoveryReport> plans = new TreeMap<>();
    List<Long> open = List.copyOf(groups);
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      open.forEach(refusals::remove);
      plans.putAll(calls.forEach(open, rpc, refusals));
      open =
          refusals.entrySet().stream()
              .filter(each -> hasQuorum(each.getValue()))
              .map(Map.Entry::getKey)
              .filter(id -> !calls.survey().hasLeader(id))
              .toList();
    }
    return plans;
  }

  /** The plan's first warning, which says what the source lacks, if the source has a problem. */
  static Optional<String> lossOfFaultySource(RecoveryReport plan) {
    boolean hasProblem =
        plan.getReplicasList().stream()
            .anyMatch(each -> each.getHost() == plan.getSource() && !each.getProblem().isEmpty());
    return plan.getWarningsList().stream().filter(any -> hasProblem).findFirst();
  }

  static boolean hasQuorum(AdminException refusal) {
    return refusal.reason.equals(RefusedException.HAS_QUORUM);
  }
}
