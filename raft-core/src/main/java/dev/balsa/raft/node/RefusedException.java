// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Refusal;

/** Definite: nothing was or will be applied by this request, so it is safe to try again. */
public final class RefusedException extends RaftException {
  /**
   * The {@link #code} of a leader's refusal of a change after which too few voters would answer.
   */
  public static final String NO_REACHABLE_QUORUM = "NO_REACHABLE_QUORUM";

  /**
   * The {@link #code} of a refusal to raise the application version above what a member supports.
   */
  public static final String UNSUPPORTED_VERSION = "UNSUPPORTED_VERSION";

  /**
   * The {@link #reasonName} and {@link #code} of a refusal by a group that is {@linkplain
   * HaltedEntry.Scope#GROUP halted as a whole}. It is not retryable. Its {@link #refusal} has the
   * reason {@code STOPPED}.
   */
  public static final String HALTED = "HALTED";

  /**
   * The {@link #code} of a raise of the application version whose migration has a wrong statement,
   * violates a constraint, or was skipped. With shards, only those that the message names are
   * unchanged.
   */
  public static final String MIGRATION_REFUSED = "MIGRATION_REFUSED";

  /** The {@link #code} of a raise for which the members have different migrations. */
  public static final String MIGRATIONS_DIFFER = "MIGRATIONS_DIFFER";

  /**
   * The {@link #code} of the {@code TIMED_OUT} of {@link RaftNode#readWhen} if its condition did
   * not hold in time. Without this code, the member could not read at all.
   */
  public static final String CONDITION_NOT_MET = "CONDITION_NOT_MET";

  /** The {@link #code} of a refusal to recover a group that has a quorum. */
  public static final String HAS_QUORUM = "HAS_QUORUM";

  /**
   * The {@link #code} of an {@code OVERLOADED} refusal because too many commands or queries wait
   * for the state machine.
   */
  public static final String APPLY_BACKLOG = "APPLY_BACKLOG";

  private static final long serialVersionUID = 1;

  private final transient Refusal refusal;
  private final Refusal.Reason reason;
  private final boolean isSustainedOverload;

  private final String code;

  public RefusedException(Refusal refusal) {
    this(refusal, false);
  }

  /** See {@link #isSustainedOverload}. */
  public RefusedException(Refusal refusal, boolean isSustainedOverload) {
    this(refusal, isSustainedOverload, "");
  }

  /** A refusal with a {@link #code}. */
  public RefusedException(Refusal refusal, String code) {
    this(refusal, false, code);
  }

  /** See {@link #isSustainedOverload} and {@link #code}. */
  public RefusedException(Refusal refusal, boolean isSustainedOverload, String code) {
    super(
        refusal.reason()
            + (refusal.detail().isEmpty() ? "" : ": " + refusal.detail())
            + (refusal.leader() == 0 ? "" : ", leader " + MemberId.text(refusal.leader())));
    this.refusal = refusal;
    this.code = code;
    this.reason = refusal.reason();
    this.isSustainedOverload = isSustainedOverload;
  }

  /**
   * Whether the group works steadily, but does less than its clients offer. Unlike after a burst or
   * a pause, retries do not help until the clients send less. With the code {@link #APPLY_BACKLOG},
   * this is true once the overload has lasted 30 s.
   */
  public boolean isSustainedOverload() {
    return isSustainedOverload;
  }

  /** The reason, and the leader as far as known. */
  public Refusal refusal() {
    return refusal;
  }

  @Override
  public boolean mayHaveEffect() {
    return false;
  }

  @Override
  public boolean isRetryable() {
    return !HALTED.equals(code)
        && reason != Refusal.Reason.TOO_LARGE
        && reason != Refusal.Reason.CONFIGURATION_MISMATCH
        && reason != Refusal.Reason.INVALID_CHANGE;
  }

  @Override
  public String reasonName() {
    return HALTED.equals(code) ? HALTED : String.valueOf(reason);
  }

  @Override
  public String code() {
    return code;
  }
}
