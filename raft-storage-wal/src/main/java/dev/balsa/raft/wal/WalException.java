// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import dev.balsa.raft.spi.Diagnosis;
import java.io.IOException;

/**
 * The log cannot be opened, read or written as asked. The message names the file, the place, the
 * reason and what to do.
 */
public final class WalException extends IOException implements Diagnosis {
  private static final long serialVersionUID = 1;

  private final String finding;
  private final boolean isDamage;

  /** With this message. */
  public WalException(String message) {
    this(message, "", null, false);
  }

  /** With this message and cause. */
  public WalException(String message, Throwable cause) {
    this(message, "", cause, false);
  }

  /**
   * An exception that reports corruption, so that {@link #isDamage} is true.
   *
   * @param advice what follows the finding in the message; may be empty
   * @param cause may be null
   */
  public static WalException corruption(String finding, String advice, Throwable cause) {
    return new WalException(finding, advice, cause, true);
  }

  /** With this message and cause, which may be null. */
  private WalException(String finding, String advice, Throwable cause, boolean isDamage) {
    super(advice.isEmpty() ? finding : finding + advice, cause);
    this.finding = String.valueOf(finding);
    this.isDamage = isDamage;
  }

  /**
   * Whether what was written is not there any more as it was: the member cannot go on with this
   * directory, and starting it again does not help.
   */
  public boolean isDamage() {
    return isDamage;
  }

  @Override
  public String finding() {
    return finding;
  }
}
