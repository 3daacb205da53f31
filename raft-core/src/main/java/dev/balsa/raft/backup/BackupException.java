// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** A backup, or the target of its restore, was refused. */
@NullMarked
public final class BackupException extends IOException {
  private static final long serialVersionUID = 1;

  /** The causes. More may be added. */
  public enum Reason {
    /** The bytes do not begin as a backup does. */
    NOT_A_BACKUP,
    /** The backup ends early. */
    TRUNCATED,
    /** A checksum does not match, or the contents contradict their description. */
    CORRUPT,
    /** Its format, feature level or application version is above what this program supports. */
    TOO_NEW,
    /** A file name could lead out of the target directory. */
    UNSAFE_NAME,
    /** It has no group, or lacks a shard that its catalog lists. */
    INCOMPLETE,
    /** It is intact, but does not hold what the call needs. */
    UNSUITABLE,
    /** The directory to restore into holds data. */
    TARGET_NOT_EMPTY
  }

  private final Reason reason;

  /** Takes a message that names the remedy. */
  public BackupException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  /** Why it was refused. */
  public Reason reason() {
    return reason;
  }

  static BackupException corrupt(String finding) {
    return new BackupException(
        Reason.CORRUPT, "the backup is corrupt: " + finding + "; use another copy");
  }
}
