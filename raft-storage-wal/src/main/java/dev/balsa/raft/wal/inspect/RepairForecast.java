// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.inspect;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What opening the log with repair on would do. Immutable. */
@NullMarked
public final class RepairForecast {
  /** The result, from best to worst. */
  public enum Outcome {
    /** The log opens and has all that it needs. */
    OPENS,
    /** The log opens, and needs entries or a snapshot from a peer. */
    NEEDS_PEERS,
    /** A term, a vote or an entry's identity is uncertain: the member must be replaced. */
    STATE_LOST,
    /** The log does not open, for a reason that repair does not address. */
    STOPS
  }

  private final Outcome outcome;
  private final List<String> details;
  private final String tornWrite;

  /** Copies the list. */
  public RepairForecast(Outcome outcome, List<String> details) {
    this(outcome, details, "");
  }

  /** The same, with a {@link #tornWrite}. */
  public RepairForecast(Outcome outcome, List<String> details, String tornWrite) {
    this.tornWrite = tornWrite;
    this.outcome = outcome;
    this.details = List.copyOf(details);
  }

  /** The result. */
  public Outcome outcome() {
    return outcome;
  }

  /** What is needed from a peer, or why the log does not open; a line each. */
  public List<String> details() {
    return details;
  }

  /**
   * What becomes of a write that a power cut may have left incomplete, as one line; empty if there
   * is none. Such a write does not count in the {@link #outcome}.
   */
  public String tornWrite() {
    return tornWrite;
  }
}
