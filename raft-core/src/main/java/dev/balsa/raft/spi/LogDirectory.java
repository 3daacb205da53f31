// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.io.IOException;

/**
 * Where a member's log is, or will be: what is known before it is opened. A log is made for one
 * cluster, and a member that joins one learns only then which.
 */
public interface LogDirectory {
  /**
   * Whether a log is here; false for a place that is empty.
   *
   * @throws IOException if something else is here, or a log that is not whole
   */
  boolean isFormatted() throws IOException;

  /**
   * Makes an empty place the log of this member. Durable on return.
   *
   * @param clusterId the cluster's id
   * @param memberId the member's id, not 0
   * @throws IOException if the place is not empty
   */
  void format(long clusterId, long memberId) throws IOException;

  /**
   * Opens the log that is here.
   *
   * @throws IOException if there is none, somebody else has it, or it is not intact
   */
  LogEngine open() throws IOException;

  /**
   * Whose log a directory holds.
   *
   * @param isUnused whether a restore into it is unfinished, or nothing was ever stored in it
   */
  record Contents(long clusterId, long memberId, boolean isUnused) {
    /** Those of an open log. */
    public static Contents of(LogEngine log) throws IOException {
      DirectoryState state = log.directoryState();
      boolean isBlank =
          log.storedGroups().isEmpty()
              && log.deletedGroups().isEmpty()
              && (state == null || (state.bootMarks().isEmpty() && !state.isReplacement()));
      return new Contents(
          log.identity().clusterId(),
          log.identity().member().id(),
          isBlank || (state != null && state.isRestoring()));
    }
  }

  /**
   * Looks at the log that is here. It should change nothing; the default opens and closes the log.
   *
   * @throws IOException if there is none
   */
  default Contents peek() throws IOException {
    try (LogEngine log = open()) {
      return Contents.of(log);
    }
  }

  /**
   * The same directory, but {@link #open} repairs what it can. Corruption in data that is not
   * needed is removed and {@linkplain LogEngine#drainFindings reported}; needed entries with
   * corrupt data are {@linkplain LogEngine#corruptEntries marked}; and if a term, a vote or an
   * entry's identity is uncertain, {@code open} either sets the log aside and returns an empty
   * {@linkplain DirectoryState#isReplacement replacement}, or throws. The default returns this
   * directory, which then fails on corruption as before.
   *
   * <p>A broken last write may be taken for one that a crash left unfinished. Its commands are then
   * {@linkplain LogEngine#tornEntries torn}. If it cannot stay in the log, the directory is refused
   * and {@linkplain DirectoryState#lacksLastWrite lacks that write}.
   */
  default LogDirectory withRepair() {
    return this;
  }
}
