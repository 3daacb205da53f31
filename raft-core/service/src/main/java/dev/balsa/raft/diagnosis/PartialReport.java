// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Builds a {@link HostReport} for a host that cannot make one, as in a rolling deploy from an older
 * release. It has no foundings and no incarnations.
 *
 * <p><b>Threads.</b> For one thread.
 */
@NullMarked
public final class PartialReport {
  static final long UNKNOWN_INCARNATION = -1;

  private final long host;
  private final List<ReplicaReport> replicas = new ArrayList<>();
  private final List<ShardReport> shards = new ArrayList<>();

  /** Begins the report of the host with this id. */
  public PartialReport(long host) {
    this.host = host;
  }

  /**
   * Adds the host's replica of a group.
   *
   * @param members whether each votes, by id
   * @param committed the replica's term and commit index
   * @param haltedAt 0 unless it is halted
   * @param findings what the replica has found, each with a detail that may be empty
   */
  public void addReplica(
      long group,
      int featureLevel,
      Map<Long, Boolean> members,
      EntryId committed,
      long applied,
      boolean leads,
      long haltedAt,
      Map<ProblemKind, String> findings) {
    boolean isIntact =
        !findings.containsKey(ProblemKind.REPAIRING)
            && !findings.containsKey(ProblemKind.REPAIR_BLOCKED);
    replicas.add(
        new ReplicaReport(
            group,
            host,
            UNKNOWN_INCARNATION,
            Founding.NONE,
            featureLevel,
            members.keySet().stream().collect(Collectors.toMap(id -> id, id -> 0L)),
            members.keySet().stream().filter(id -> members.getOrDefault(id, false)).toList(),
            List.of(),
            committed,
            applied,
            leads,
            isIntact,
            committed.index() > 0,
            haltedAt,
            List.of(),
            List.of(),
            findings.entrySet().stream()
                .collect(
                    Collectors.toMap(
                        each -> each.getKey().toString(),
                        each -> ReplicaReport.line(each.getValue())))));
  }

  /** Adds a replica that does not run, and why. */
  public void addFailedReplica(long group, String problem) {
    replicas.add(ReplicaReport.notRunning(group, host, problem));
  }

  /**
   * Adds what the catalog says of a shard.
   *
   * @param phase the name of its phase; empty if the catalog has no such shard
   * @param target of the current move, or 0
   * @param copies the hosts of its unexpected replicas
   */
  public void addShard(long id, String phase, List<Long> hosts, long target, List<Long> copies) {
    shards.add(new ShardReport(id, phase, hosts, target, Founding.NONE, 0, copies));
  }

  /** The report, given the hosts to which this one is connected. */
  public HostReport build(Collection<Long> connected) {
    return new HostReport(
        host, replicas, List.copyOf(shards), List.copyOf(connected), CatalogReport.NONE);
  }
}
