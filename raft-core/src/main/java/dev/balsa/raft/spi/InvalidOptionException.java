// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import org.jspecify.annotations.NullMarked;

/**
 * A setting is out of range, or does not fit another setting or the data directory. Code that fills
 * the builders from its own configuration can use {@link #option} to name the setting to correct.
 */
@NullMarked
public final class InvalidOptionException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  private final String option;

  /** With a message that names the value, the limit and the remedy. */
  public InvalidOptionException(String option, String message) {
    super(message);
    this.option = option;
  }

  /**
   * The name of the setting, such as {@code segmentBytes}. It is {@code tls} for an address beyond
   * loopback that has neither TLS nor {@code plaintext()}.
   */
  public String option() {
    return option;
  }
}
