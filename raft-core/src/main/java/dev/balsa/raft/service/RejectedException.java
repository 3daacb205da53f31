// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.codec.Encoding;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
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

  /** The first byte of a stored rejection with the reason {@link Reason#SKIPPED}. */
  static final int STORED_SKIPPED = 2;

  private static final int MAX_CODE_BYTES = 255;
  private static final int MAX_DETAIL_BYTES = 1024;

  private final Reason reason;

  private final String code;
  private final String detail;

  /** Whether {@code apply} may throw it. One from a call to a group says nothing about this one. */
  final boolean isForApply;

  /** For a keyed attempt that came too late, the table's field of this name; otherwise 0. */
  final long expiredKeyIndex;

  /** A call that is younger than this may make the attempt again as a new one. */
  final long renewMillis;

  /** The group's {@code maxUnacknowledged}, if the attempt exceeded it; otherwise 0. */
  transient int window;

  /** The session clock's time at which a new key finds space; 0 if that is unknown. */
  transient long readyAtMillis;

  /** The time until then. */
  long waitMillis;

  boolean isDuplicate;

  RejectedException(Reason reason, String detail) {
    this(reason, detail, "", 0, 0);
  }

  private RejectedException(
      Reason reason, String detail, String code, long expiredKeyIndex, long renewMillis) {
    super(reason + ": " + detail);
    this.code = code;
    this.detail = detail;
    this.isForApply = false;
    this.reason = reason;
    this.expiredKeyIndex = expiredKeyIndex;
    this.renewMillis = renewMillis;
  }

  private RejectedException(Reason reason, String code, String detail, boolean isForApply) {
    super(reason + ": " + code + (detail.isEmpty() ? "" : ": " + detail));
    this.reason = reason;
    this.code = code;
    this.detail = detail;
    this.isForApply = isForApply;
    this.expiredKeyIndex = 0;
    this.renewMillis = 0;
  }

  /**
   * For {@code apply} to throw: rejects the command alone, with the reason {@link Reason#DECLINED}.
   * The machines for SQL and RocksDB undo the command's writes; any other must throw before it
   * changes anything. The rejection is the command's stored result, so both texts must be the same
   * on every member. It needs {@linkplain GroupSettings#isRecorded recorded settings}, which strict
   * mode ensures; without them it is an exception like any other.
   *
   * @param code for callers to branch on, such as "insufficient-funds"; cut to 255 bytes of UTF-8
   * @param detail for people; cut to 1,024 bytes
   */
  public static RejectedException of(String code, String detail) {
    return forApply(Reason.DECLINED, code, detail);
  }

  /** As {@link #of}, with the reason {@link Reason#CONSTRAINT_VIOLATED}. */
  public static RejectedException ofConstraint(String constraint, String detail) {
    return forApply(Reason.CONSTRAINT_VIOLATED, constraint, detail);
  }

  /** For the limit of {@link SessionLimits} with this name. */
  static RejectedException atLimit(String limit, String detail) {
    return new RejectedException(Reason.LIMIT_REACHED, detail, limit, 0, 0);
  }

  static RejectedException beyondWindow(int maxUnacknowledged, String detail) {
    RejectedException rejection = atLimit("maxUnacknowledged", detail);
    rejection.window = maxUnacknowledged;
    return rejection;
  }

  static RejectedException skipped(long index) {
    return new RejectedException(
        Reason.SKIPPED, "skipped", "an operator has skipped the entry at index " + index, false);
  }

  private static RejectedException forApply(Reason reason, String code, String detail) {
    return new RejectedException(
        reason, cut(code, MAX_CODE_BYTES), cut(detail, MAX_DETAIL_BYTES), true);
  }

  /** Also replaces unpaired surrogates, which could not be stored. */
  private static String cut(String text, int maxBytes) {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    int end = Math.min(utf8.length, maxBytes);
    while (end < utf8.length && (utf8[end] & 0xc0) == 0x80) {
      end--;
    }
    return new String(utf8, 0, end, StandardCharsets.UTF_8);
  }

  /** Whether the state machine has rejected the command, so that every retry gets this answer. */
  boolean isResult() {
    return reason == Reason.DECLINED || reason == Reason.CONSTRAINT_VIOLATED;
  }

  /** The same rejection for the caller, without the stack of the apply thread. */
  RejectedException asResult() {
    return new RejectedException(reason, code(), detail, false);
  }

  void writeResult(DataOutputStream out) throws IOException {
    if (reason == Reason.SKIPPED) {
      out.writeByte(STORED_SKIPPED);
    } else {
      out.writeBoolean(reason == Reason.CONSTRAINT_VIOLATED);
    }
    Encoding.writeString(code(), out);
    Encoding.writeString(detail, out);
  }

  static RejectedException readResult(DataInputStream in) throws IOException {
    Reason reason =
        switch (in.readByte()) {
          case 0 -> Reason.DECLINED;
          case STORED_SKIPPED -> Reason.SKIPPED;
          default -> Reason.CONSTRAINT_VIOLATED;
        };
    return new RejectedException(reason, Encoding.readString(in), Encoding.readString(in), false);
  }

  @Override
  public String code() {
    return code;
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
        "",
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

  /** Whether the state machine has rejected an earlier attempt, and this is the stored answer. */
  public boolean isDuplicate() {
    return isDuplicate;
  }

  /**
   * If idempotency keys have filled the session table or the caller's share: how long it takes from
   * this rejection until enough of them have expired. Otherwise zero. Other calls can take the
   * space first.
   */
  public Duration retryAfter() {
    return Duration.ofMillis(Math.max(0, waitMillis));
  }

  /** True only for {@link Reason#RESULT_UNREADABLE} and {@link Reason#SKIPPED}. */
  @Override
  public boolean mayHaveEffect() {
    return reason == Reason.RESULT_UNREADABLE || reason == Reason.SKIPPED;
  }

  @Override
  public boolean isRetryable() {
    return reason == Reason.LIMIT_REACHED || reason == Reason.OUT_OF_ORDER;
  }

  @Override
  public String reasonName() {
    return reason.name();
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
    /**
     * The sequence number or key was used for a command with other bytes, and that command has run.
     * If this call was meant as its retry, a new key would run it twice.
     */
    COMMAND_MISMATCH,
    /** The client has acknowledged this sequence number, so its result, if any, is gone. */
    ALREADY_ACKNOWLEDGED,
    /** An earlier attempt applied the command, but its result did not encode or does not decode. */
    RESULT_UNREADABLE,
    /** The command is marked {@link Since} a version that the group does not use yet. */
    VERSION_TOO_LOW,
    /** The command violates a constraint of the database. A retry gets the same answer. */
    CONSTRAINT_VIOLATED,
    /** The state machine has rejected the command. A retry gets the same answer. */
    DECLINED,
    /**
     * The command was skipped, by an operator or automatically. A {@link TypedClient} reports an
     * unknown outcome instead, because a replica may have applied the command and shown its effect
     * before it was lost.
     */
    SKIPPED,
    /**
     * An earlier command of an ordered session has not run yet. An {@link OrderedSession} sends
     * both again.
     */
    OUT_OF_ORDER
  }
}
