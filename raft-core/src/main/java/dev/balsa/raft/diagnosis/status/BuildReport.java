// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * A replica's findings about its build, in an encoded {@link HostReport}. Its components cannot
 * change.
 */
@NullMarked
record BuildReport(long group, Map<String, String> findings) {
  private static final Set<String> KEYS =
      Set.of(Evidence.RELEASE.name(), Evidence.RAISE_PENDING.name(), Evidence.NO_CODE.name());

  static BuildReport of(ReplicaReport replica) {
    Map<String, String> findings = new TreeMap<>(replica.findings());
    findings.keySet().retainAll(KEYS);
    return new BuildReport(replica.group(), findings);
  }

  /** A copy of the report, whose findings about the build are these. */
  static ReplicaReport replaceIn(ReplicaReport replica, Map<String, String> build) {
    Map<String, String> all = new TreeMap<>(replica.findings());
    all.keySet().removeAll(KEYS);
    all.putAll(build);
    return new ReplicaReport(
        replica.group(),
        replica.host(),
        replica.incarnation(),
        replica.founding(),
        replica.level(),
        replica.members(),
        replica.voters(),
        replica.outgoingVoters(),
        replica.last(),
        replica.applied(),
        replica.leads(),
        replica.isIntact(),
        replica.hasState(),
        replica.haltedAt(),
        replica.odd(),
        replica.unheard(),
        all);
  }
}
