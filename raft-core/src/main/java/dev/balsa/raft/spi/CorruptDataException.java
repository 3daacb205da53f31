// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An entry's data or a snapshot is corrupt or unreadable, and can be replaced. The engine remains
 * usable. Thrown only by storage that was {@linkplain LogDirectory#withRepair opened for repair}.
 *
 * <p>A {@link DurableStateMachine} throws it, or an exception that it caused, if its database or a
 * checkpoint is corrupt.
 */
@NullMarked
public final class CorruptDataException extends IOException implements Diagnosis {
  private static final long serialVersionUID = 1;

  private final String finding;
  private final boolean isMissing;

  /** With a message that names the file and the reason. */
  public CorruptDataException(String message, @Nullable Throwable cause) {
    this(message, "", cause, false);
  }

  private CorruptDataException(
      String finding, String advice, @Nullable Throwable cause, boolean isMissing) {
    super(finding + advice, cause);
    this.finding = finding;
    this.isMissing = isMissing;
  }

  /** For data that should be stored and is not there at all. */
  public static CorruptDataException missing(String finding, String remedy) {
    return new CorruptDataException(finding, "; " + remedy, null, true);
  }

  /** Whether the data is absent, rather than unreadable. */
  public boolean isMissing() {
    return isMissing;
  }

  @Override
  public String finding() {
    return finding;
  }
}
