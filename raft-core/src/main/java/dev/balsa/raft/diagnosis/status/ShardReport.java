// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.shard.UnexpectedReplica;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What a host's copy of the catalog says of one group. Its components cannot change.
 *
 * @param phase the name of a {@link ShardInfo.Phase}; empty if the catalog has no such shard
 * @param target of the current move, or 0
 * @param refusedVersion 0 unless the shard has refused the last raise
 * @param copies the hosts of the unexpected replicas that are kept, by descending last entry
 */
@NullMarked
record ShardReport(
    long group,
    String phase,
    List<Long> replicas,
    long target,
    Founding founding,
    int refusedVersion,
    List<Long> copies) {
  static ShardReport of(Shards.LocalView.Row row) {
    ShardInfo info = row.info();
    return new ShardReport(
        row.group(),
        info == null ? "" : info.phase().name(),
        info == null ? List.of() : info.replicas(),
        info == null ? 0 : info.to(),
        row.founding(),
        row.refusedVersion(),
        row.kept().stream()
            .sorted(Comparator.comparing(UnexpectedReplica::last).reversed())
            .map(UnexpectedReplica::host)
            .toList());
  }

  boolean isIn(ShardInfo.Phase other) {
    return phase.equals(other.name());
  }

  boolean isLive() {
    return !phase.isEmpty() && !isIn(ShardInfo.Phase.DELETED);
  }

  boolean isOn(long host) {
    return isLive() && (replicas.contains(host) || target == host);
  }
}
