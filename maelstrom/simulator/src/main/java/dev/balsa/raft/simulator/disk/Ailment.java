// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.wal.WalException;
import java.io.FileNotFoundException;

/**
 * Why a disk may not hold what its member has written. Only the world knows; the member has to find
 * out, or whoever runs it.
 */
enum Ailment {
  /**
   * A power cut in the midst of a write may have left the write's end on the disk and not its
   * beginning: a start tells.
   */
  TORN,

  /**
   * Something is there that nobody wrote so. A start has to stop then, or to find all that was
   * promised. A later one may stop yet: what the log repeats is damaged only once the other copy
   * has gone.
   */
  DAMAGED,

  /** Both copies in the state file are corrupt, so the log may be one that must not be used. */
  STATE_FILE_LOST,

  /** A file is gone. A member that runs may miss it as well. */
  INCOMPLETE,

  /**
   * The end of what was promised may be missing as if it had never been: the disk claimed to write
   * it, or wrote it elsewhere.
   */
  FORGETFUL,

  /**
   * The directory is not the one that the member had: an empty one, or an older copy, which have
   * forgotten votes and acknowledgements; or it is of another cluster. Peers have to refuse it.
   */
  FOREIGN;

  /** Whether this is what a member has to say that stops for it. */
  boolean isToldBy(Throwable cause) {
    return switch (this) {
      case TORN -> DAMAGED.isToldBy(cause);
      case DAMAGED -> cause instanceof WalException found && tellsOfDamage(found);
      case INCOMPLETE ->
          cause instanceof FileNotFoundException
              || (cause instanceof CorruptDataException corrupt && corrupt.isMissing())
              || DAMAGED.isToldBy(cause);
      // A finding is stored as text, so it has no type after a restart.
      case STATE_FILE_LOST ->
          cause instanceof PeerRefusalException
              && cause.getMessage().contains("member.state is corrupt");
      case FORGETFUL ->
          cause instanceof LostWritesException
              || STATE_FILE_LOST.isToldBy(cause)
              || DAMAGED.isToldBy(cause);
      case FOREIGN -> cause instanceof PeerRefusalException;
    };
  }

  /** Whoever runs the member is to learn which file it is. */
  private static boolean tellsOfDamage(WalException found) {
    return found.isDamage() && found.getMessage().contains(SimulatedDisk.DIRECTORY.toString());
  }
}
