// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A log that was {@linkplain LogDirectory#withRepair opened for repair} may have lost a term, a
 * vote, a configuration or an entry's identity. This incarnation must not vote or acknowledge
 * again. The exception carries what is still readable, which may be out of date.
 */
@NullMarked
public final class StateLostException extends IOException {
  private static final long serialVersionUID = 1;

  private final long clusterId;
  private final transient @Nullable MemberId member;
  private final transient SortedMap<Long, Long> terms;
  private final transient SortedMap<Long, SnapshotMetadata> configurations;
  private final transient SortedMap<Long, Tombstone> tombstones;

  /** For implementations of {@link LogDirectory}; the accessors describe the parameters. */
  public StateLostException(
      String message,
      @Nullable Throwable cause,
      long clusterId,
      @Nullable MemberId member,
      Map<Long, Long> terms,
      Map<Long, SnapshotMetadata> configurations,
      Map<Long, Tombstone> tombstones) {
    super(message, cause);
    this.clusterId = clusterId;
    this.member = member;
    this.terms = Collections.unmodifiableSortedMap(new TreeMap<>(terms));
    this.configurations = Collections.unmodifiableSortedMap(new TreeMap<>(configurations));
    this.tombstones = Collections.unmodifiableSortedMap(new TreeMap<>(tombstones));
  }

  /** The cluster's id; 0 if it is unknown. */
  public long clusterId() {
    return clusterId;
  }

  /** The member's id and its lost incarnation; null if they are unknown. */
  public @Nullable MemberId member() {
    return member;
  }

  /** The groups that had a log, each with the highest term found: a lower bound. */
  public SortedMap<Long, Long> terms() {
    return terms;
  }

  /**
   * By group, the last configuration found, which need not be committed. The id is that of the
   * entry or snapshot that held it.
   */
  public SortedMap<Long, SnapshotMetadata> configurations() {
    return configurations;
  }

  /** The tombstones found. A group that is also in {@link #terms} was readmitted. */
  public SortedMap<Long, Tombstone> tombstones() {
    return tombstones;
  }
}
