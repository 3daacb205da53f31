// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.wal.inspect.GroupReport;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What an {@link OfflineRecovery} found and did, or in a dry run would do. Immutable. */
@NullMarked
public final class RecoveryReport {
  private final Path directory;
  private final LogIdentity identity;
  private final List<GroupReport> groups;
  private final SortedMap<Long, Membership> memberships = new TreeMap<>();
  private final SortedMap<Long, Tombstone> tombstones;
  private final List<String> losses;
  private final List<String> warnings;
  private final long clusterId;
  private final @Nullable Path oldFiles;

  RecoveryReport(OfflineLog log, List<String> warnings, long clusterId, @Nullable Path oldFiles) {
    this.directory = log.config.directory();
    this.identity = log.identity;
    this.groups = log.groups.values().stream().map(OfflineGroup::report).toList();
    log.groups.forEach((id, group) -> memberships.put(id, group.membership()));
    this.tombstones = new TreeMap<>(log.tombstones);
    this.losses = List.copyOf(log.losses);
    this.warnings = List.copyOf(warnings);
    this.clusterId = clusterId;
    this.oldFiles = oldFiles;
  }

  /** Whether this log knows its founding of the group to be committed. */
  boolean isFounded(long id) {
    Founding founding = memberships.getOrDefault(id, Membership.NONE).founding();
    return groups.stream()
        .anyMatch(
            group ->
                group.group() == id
                    && founding.isCommittedAt(
                        Math.max(group.hardState().commit(), group.snapshot().index())));
  }

  /** The data directory. */
  public Path directory() {
    return directory;
  }

  /** The id of the member that owns the directory. */
  public long memberId() {
    return identity.member().id();
  }

  /** The cluster id before the operation. */
  public long formerClusterId() {
    return identity.clusterId();
  }

  /** The cluster id after the operation; after a dry run, the unchanged one. */
  public long clusterId() {
    return clusterId;
  }

  /** The readable part of each group's log, ascending by group; without deleted groups. */
  public List<GroupReport> groups() {
    return groups;
  }

  /** Each group's latest configuration before the operation, committed or not. */
  public SortedMap<Long, Membership> memberships() {
    return Collections.unmodifiableSortedMap(memberships);
  }

  /** Of deleted groups, and of readmitted ones. */
  SortedMap<Long, Tombstone> tombstones() {
    return tombstones;
  }

  /** Data that the directory once held and that cannot be read; empty if it is complete. */
  public List<String> losses() {
    return losses;
  }

  /** What the operation puts at risk even with a complete directory, one sentence each. */
  public List<String> warnings() {
    return warnings;
  }

  /** The directory that holds the replaced files; null if nothing was replaced. */
  public @Nullable Path oldFiles() {
    return oldFiles;
  }
}
