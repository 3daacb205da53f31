// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.machine;

import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * An entry that Balsa has encoded and checked, so that the host need not decode it.
 *
 * @param bytes never changed afterwards
 * @param isRepeatable whether it is safe to send again. Its outcome is then reported as unknown as
 *     soon as a retry is likely to be faster than waiting
 * @param term if present, only this member may append it, as the leader of this term
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
@NullMarked
public record CheckedEntry(byte[] bytes, boolean isRepeatable, OptionalLong term) {
  /** An entry that any leader may append, and that is not sent again. */
  public static CheckedEntry of(byte[] bytes) {
    return new CheckedEntry(bytes, false, OptionalLong.empty());
  }

  /** An entry that any leader may append, and that is safe to send again. */
  public static CheckedEntry repeatable(byte[] bytes) {
    return new CheckedEntry(bytes, true, OptionalLong.empty());
  }
}
