// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import org.jspecify.annotations.NullMarked;

/**
 * How far the writing or reading of a backup has come. Immutable.
 *
 * @param part the group that is being copied
 * @param partBytes how many of that part's bytes are done
 * @param finishedParts how many parts came before it
 * @param parts how many there are, as far as is known
 * @param bytes how many bytes of all parts are done
 */
@NullMarked
public record BackupProgress(
    BackupPart part, long partBytes, int finishedParts, int parts, long bytes) {
  /** From 0 to 1. Every part counts the same, since the sizes of later ones are not known. */
  public double fraction() {
    return (finishedParts + (part.bytes() == 0 ? 1 : (double) partBytes / part.bytes())) / parts;
  }
}
