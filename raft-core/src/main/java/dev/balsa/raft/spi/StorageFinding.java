// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** Corruption that storage has found or repaired, for logs and metrics. Immutable. */
@NullMarked
public final class StorageFinding {
  /** What happened. */
  public enum Kind {
    /** Log data was corrupt that is not needed or could be rebuilt. No peer is needed. */
    REPAIRED_LOCALLY,
    /** The data of an entry is corrupt; see {@link LogEngine#corruptEntries}. */
    CORRUPT_ENTRY,
    /** A snapshot file is corrupt; see {@link SnapshotStore#setAside}. */
    CORRUPT_SNAPSHOT,
    /** A corrupt file was moved out of the way and kept. */
    SET_ASIDE
  }

  private final Kind kind;
  private final long group;
  private final long index;
  private final String message;

  /** For implementations of {@link LogEngine}. */
  public StorageFinding(Kind kind, long group, long index, String message) {
    this.kind = Objects.requireNonNull(kind, "kind");
    this.group = group;
    this.index = index;
    this.message = Objects.requireNonNull(message, "message");
  }

  /** What happened. */
  public Kind kind() {
    return kind;
  }

  /** The group of a corrupt entry or snapshot; otherwise 0. */
  public long group() {
    return group;
  }

  /** The index of a corrupt entry or snapshot; otherwise 0. */
  public long index() {
    return index;
  }

  /** The file, the place and the reason. */
  public String message() {
    return message;
  }

  @Override
  public String toString() {
    return kind + ": " + message;
  }
}
