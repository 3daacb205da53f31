// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What a rewind without some commands has written. Immutable.
 *
 * @param backup the new backup
 * @param changes the later commands whose results differ, by type; empty if none does
 * @param changeList a text file with a line for each of those commands: the columns of {@link
 *     LoggedCommand#toString}, the last being the result that its caller got, and the new result
 */
@NullMarked
public record UndoResult(BackupInfo backup, List<Changes> changes, Path changeList) {
  /** Copies the list. */
  public UndoResult {
    changes = List.copyOf(changes);
  }

  /**
   * The commands of one type that had succeeded, and now end differently.
   *
   * @param type the name of their class
   * @param otherResults how many return another result
   * @param rejections how many are rejected
   */
  public record Changes(String type, long otherResults, long rejections) {
    /** One line for the operator. */
    @Override
    public String toString() {
      return "%s: %s with another result, %s now rejected"
          .formatted(type, otherResults, rejections);
    }
  }
}
