// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.IndexRange;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Corrupt or missing data that a member has found, and how far its repair is. Immutable.
 *
 * @see RaftNode#repairs()
 * @see NodeListener#onRepair
 */
@NullMarked
public final class RepairStatus {
  /** The {@link #group()} of a finding that concerns the whole data directory. */
  public static final long ALL_GROUPS = -1;

  /** What is corrupt or missing. */
  public enum Kind {
    /** The data of log entries whose term and index are known. */
    ENTRIES,
    /** A snapshot, or the database of a durable state machine. */
    SNAPSHOT,
    /** Bytes of the log that no group needs, or of which it has a second copy. */
    LOG_FILE,
    /** The term, the vote or the end of the log: the member has to be admitted anew. */
    STATE
  }

  /** How far the repair is. */
  public enum Phase {
    /** It needs nothing but time. */
    REPAIRING,
    /** No reachable peer has supplied what is missing. The member keeps trying. */
    BLOCKED,
    /** It is over. */
    REPAIRED
  }

  private final long group;
  private final Kind kind;
  private final Phase phase;
  private final String description;
  private final String problem;
  private final List<IndexRange> missing;
  private final List<Long> peersAsked;

  private RepairStatus(
      long group,
      Kind kind,
      Phase phase,
      String description,
      String problem,
      List<IndexRange> missing,
      List<Long> peersAsked) {
    this.group = group;
    this.kind = Objects.requireNonNull(kind, "kind");
    this.phase = Objects.requireNonNull(phase, "phase");
    this.description = Objects.requireNonNull(description, "description");
    this.problem = problem;
    this.missing = List.copyOf(missing);
    this.peersAsked = List.copyOf(peersAsked);
  }

  /** A status that names no indexes and no peers. */
  public static RepairStatus of(long group, Kind kind, Phase phase, String description) {
    return new RepairStatus(group, kind, phase, description, "", List.of(), List.of());
  }

  /** The same status, with what is missing and who was asked for it. */
  public RepairStatus with(List<IndexRange> missing, List<Long> peersAsked) {
    return new RepairStatus(group, kind, phase, description, problem, missing, peersAsked);
  }

  /** The same status, with a {@link #problem}. */
  public RepairStatus withProblem(String problem) {
    return new RepairStatus(group, kind, phase, description, problem, missing, peersAsked);
  }

  /** The runbook section that the description names, such as {@code stale-directory}; or empty. */
  public String problem() {
    return problem;
  }

  /** The group, or {@link #ALL_GROUPS}. */
  public long group() {
    return group;
  }

  /** What is corrupt or missing. A group has at most one open repair of each kind. */
  public Kind kind() {
    return kind;
  }

  /** How far the repair is. */
  public Phase phase() {
    return phase;
  }

  /** One line for an operator: what is wrong, and what the member does or waits for. */
  public String description() {
    return description;
  }

  /** The indexes whose entries are missing, or that a missing snapshot covers; ascending. */
  public List<IndexRange> missing() {
    return missing;
  }

  /** The ids of the peers that were asked for them. */
  public List<Long> peersAsked() {
    return peersAsked;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof RepairStatus that
        && group == that.group
        && kind == that.kind
        && phase == that.phase
        && description.equals(that.description)
        && problem.equals(that.problem)
        && missing.equals(that.missing)
        && peersAsked.equals(that.peersAsked);
  }

  @Override
  public int hashCode() {
    return Objects.hash(group, description);
  }

  @Override
  public String toString() {
    return (group == ALL_GROUPS ? "" : "group " + group + ": ") + description;
  }
}
