// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import org.jspecify.annotations.NullMarked;

/**
 * Identifies one founding of a group. Two groups that were started with the same ids and addresses
 * have different entries under the same term and index; only this value distinguishes them.
 *
 * @param id a random number that a leader drew; 0 only for {@link #NONE}
 * @param index the index of the configuration entry that introduced it
 */
@NullMarked
public record Founding(long id, long index) {
  /** The value of a group that has no founding id yet. */
  public static final Founding NONE = new Founding(0, 0);

  /**
   * Checks that both numbers are set, or neither.
   *
   * @throws IllegalArgumentException otherwise
   */
  public Founding {
    if (index < 0 || (id == 0) != (index == 0)) {
      throw new IllegalArgumentException(
          "a founding needs a nonzero id and a positive index (id="
              + id
              + ", index="
              + index
              + ")");
    }
  }

  /** Whether this is {@link #NONE}. */
  public boolean isNone() {
    return id == 0;
  }

  /** Whether there is a founding id, and a log with this commit index knows it to be committed. */
  public boolean isCommittedAt(long commitIndex) {
    return id != 0 && index <= commitIndex;
  }

  /** The id in hexadecimal, or {@code none}. */
  @Override
  public String toString() {
    return isNone() ? "none" : Long.toHexString(id);
  }
}
