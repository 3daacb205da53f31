// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import java.io.IOException;

/**
 * What a disk claimed to have written is not there, and nothing shows that it ever was: only who
 * runs the member can know, and keeps it from starting.
 */
public final class LostWritesException extends IOException {
  private static final long serialVersionUID = 1;

  LostWritesException(String lost) {
    super("the disk claimed to have written " + lost);
  }
}
