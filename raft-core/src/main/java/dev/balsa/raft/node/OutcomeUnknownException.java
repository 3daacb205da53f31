// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

/**
 * Unknown: the command may have been applied, may still be, or never will. Trying again is safe
 * only if applying it twice is.
 */
public final class OutcomeUnknownException extends RaftException {
  private static final long serialVersionUID = 1;

  private final String reasonName;
  private final boolean isPermanent;

  /** With the reason {@code OUTCOME_UNKNOWN}, which a retry may resolve. */
  public OutcomeUnknownException(String why) {
    this(why, "OUTCOME_UNKNOWN", true);
  }

  /** With the answers of {@link #reasonName} and {@link #isRetryable}. */
  public OutcomeUnknownException(String why, String reasonName, boolean isRetryable) {
    super(why);
    this.reasonName = reasonName;
    this.isPermanent = !isRetryable;
  }

  OutcomeUnknownException(Throwable cause) {
    super(cause.toString(), cause);
    this.reasonName = "INTERNAL";
    this.isPermanent = true;
  }

  @Override
  public boolean isRetryable() {
    return !isPermanent;
  }

  /**
   * {@code OUTCOME_UNKNOWN}, {@code RESULT_UNREADABLE}, {@code SKIPPED} or {@code INTERNAL}; never
   * the name of a refusal.
   */
  @Override
  public String reasonName() {
    return reasonName;
  }
}
