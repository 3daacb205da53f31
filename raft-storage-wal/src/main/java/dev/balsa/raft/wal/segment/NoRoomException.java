// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.util.DataFiles;
import java.io.IOException;

/**
 * There is no room for what is to be written next, or no file handle. What the log vouches for is
 * as it was, so the same may be tried again.
 */
public final class NoRoomException extends IOException {
  private static final long serialVersionUID = 1;

  NoRoomException(IOException cause) {
    super("there is no room for more of the log: " + cause, cause);
  }

  /**
   * What to throw for a file that could not be made or opened. An interrupt is no lack of space.
   */
  static IOException of(IOException cause) {
    return DataFiles.isInterrupt(cause) ? cause : new NoRoomException(cause);
  }
}
