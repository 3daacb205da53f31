// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.RaftException;
import org.jspecify.annotations.NullMarked;

/**
 * This attempt was not applied, because of the command or its session. If an earlier attempt with
 * the same sequence number or key had an unknown outcome, that outcome is still unknown.
 */
@NullMarked
public final class RejectedException extends RaftException {
  private static final long serialVersionUID = 1;

  /** A call that meets its key's expiry within this time counts as made after it. */
  private static final long UNDELAYED_MILLIS = 100;

  private final Reason reason;

  /** For a keyed attempt that came too late, the table's field of this name; otherwise 0. */
  final long expiredKeyIndex;

  /** A call that is younger than this may make the attempt again as a new one. */
  final long renewMillis;

  RejectedException(Reason reason, String detail) {
    this(reason, detail, 0, 0);
  }

  private RejectedException(Reason reason, String detail, long expiredKeyIndex, long renewMillis) {
    super(reason + ": " + detail);
    this.reason = reason;
    this.expiredKeyIndex = expiredKeyIndex;
    this.renewMillis = renewMillis;
  }

  /** Rejects a keyed attempt whose key may have expired during its call. */
  static RejectedException late(long expiredKeyIndex, long timeToLiveMillis) {
    return late(expiredKeyIndex, timeToLiveMillis, timeToLiveMillis);
  }

  private static RejectedException late(
      long expiredKeyIndex, long timeToLiveMillis, long renewMillis) {
    return new RejectedException(
        Reason.SESSION_EXPIRED,
        "the idempotency key may have expired since the first attempt; keep timeToLive (%s ms) above the retry time and requestTimeout"
            .formatted(timeToLiveMillis),
        expiredKeyIndex,
        renewMillis);
  }

  /** The same for a key that is known to have expired during the call. */
  static RejectedException expired(long expiredKeyIndex, long timeToLiveMillis) {
    return late(expiredKeyIndex, timeToLiveMillis, UNDELAYED_MILLIS);
  }

  /** Why the attempt was rejected. */
  public Reason reason() {
    return reason;
  }

  /** The causes. More may be added. */
  public enum Reason {
    /** The command does not encode or decode, or its key or numbers are out of range. */
    INVALID_COMMAND,
    /**
     * The session has expired, was closed, or never existed: open a new one. Or the key of a call
     * may have expired while that call was in flight.
     */
    SESSION_EXPIRED,
    /** One of the {@link SessionLimits} is reached. Back off, or raise it. */
    LIMIT_REACHED,
    /** The sequence number or key was used for a different command. */
    COMMAND_MISMATCH,
    /** The client has acknowledged this sequence number, so its result, if any, is gone. */
    ALREADY_ACKNOWLEDGED,
    /** An earlier attempt applied the command, but its result did not encode or does not decode. */
    RESULT_UNREADABLE,
    /** The command is marked {@link Since} a version that the group does not use yet. */
    VERSION_TOO_LOW
  }
}
