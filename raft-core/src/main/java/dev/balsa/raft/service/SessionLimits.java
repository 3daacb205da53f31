// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.control.TypedControl;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The bounds of a group's session table. They are replicated state, changed only by {@link
 * TypedClient#changeLimits}. A full table rejects new entries and never evicts old ones.
 *
 * <p><b>Threads.</b> Immutable.
 */
@NullMarked
public final class SessionLimits {
  /**
   * The limits of a new group. Part of the stored format: replaying a log depends on them. A group
   * that is founded on SQLite or RocksDB has a {@code maxBytes} of 4 GiB instead, and keeps it
   * under these limits and their copies, until one comes from {@link #withMaxBytes}.
   */
  public static final SessionLimits DEFAULT =
      new SessionLimits(10_000, 64L << 20, false, 1024, 3_600_000);

  /**
   * Part of the stored format too. 2,000 UUID keys a second take 1.3 GB in an hour and an eighth,
   * which stays below the alert at three quarters of one caller's default share.
   */
  static final long DATABASE_MAX_BYTES = 4L << 30;

  private static final Duration MIN_TIME_TO_LIVE = Duration.ofSeconds(1);
  private static final Duration MAX_TIME_TO_LIVE = Duration.ofDays(365);

  final int maxSessions;
  final long maxBytes;

  /** Whether {@link #maxBytes} comes from {@link #withMaxBytes}. Not stored. */
  private final boolean hasChosenBytes;

  final int maxUnacknowledged;
  final long timeToLiveMillis;

  private SessionLimits(
      int maxSessions,
      long maxBytes,
      boolean hasChosenBytes,
      int maxUnacknowledged,
      long timeToLiveMillis) {
    requirePositive("maxSessions", maxSessions);
    requirePositive("maxBytes", maxBytes);
    requirePositive("maxUnacknowledged", maxUnacknowledged);
    this.maxSessions = maxSessions;
    this.maxBytes = maxBytes;
    this.hasChosenBytes = hasChosenBytes;
    this.maxUnacknowledged = maxUnacknowledged;
    this.timeToLiveMillis = timeToLiveMillis;
  }

  /** A copy with this many open sessions at most; at least 1, by default 10,000. */
  public SessionLimits withMaxSessions(int count) {
    return new SessionLimits(count, maxBytes, hasChosenBytes, maxUnacknowledged, timeToLiveMillis);
  }

  /**
   * A copy with this bound on all sessions, idempotency keys and cached results; at least 1, by
   * default 64 MiB. Each counts with its stored size plus 80 bytes of heap overhead. The size of a
   * result is known only after its command ran, so the table can exceed the bound by one row.
   *
   * <p>From feature level 7, keys that fill the table stop only new keys: sessions and their
   * results may then take another 16 MiB, or this many bytes if that is less.
   *
   * <p>From feature level 9, SQLite and RocksDB keep the keys on disk alone. In a group that was
   * founded so, the default is 4 GiB, of which sessions and their results may take 64 MiB. Above
   * that default, they may take a 64th.
   */
  public SessionLimits withMaxBytes(long bytes) {
    return new SessionLimits(maxSessions, bytes, true, maxUnacknowledged, timeToLiveMillis);
  }

  /**
   * A copy that lets a sequence number be this far above the acknowledged one, which bounds a
   * session's cached results and commands in flight; at least 1, by default 1,024.
   */
  public SessionLimits withMaxUnacknowledged(int count) {
    return new SessionLimits(maxSessions, maxBytes, hasChosenBytes, count, timeToLiveMillis);
  }

  /**
   * A copy that keeps a session for at least this long after its last command, and an idempotency
   * key after its first; 1 second to 365 days, by default 1 hour.
   */
  public SessionLimits withTimeToLive(Duration time) {
    if (time.compareTo(MIN_TIME_TO_LIVE) < 0 || time.compareTo(MAX_TIME_TO_LIVE) > 0) {
      throw new IllegalArgumentException("timeToLive must be 1 second to 365 days, but is " + time);
    }
    return new SessionLimits(
        maxSessions, maxBytes, hasChosenBytes, maxUnacknowledged, time.toMillis());
  }

  /** The most open sessions. */
  public int maxSessions() {
    return maxSessions;
  }

  /** The bound on the table's size, in bytes. */
  public long maxBytes() {
    return maxBytes;
  }

  /** How far a sequence number may be above the acknowledged one. */
  public int maxUnacknowledged() {
    return maxUnacknowledged;
  }

  /** How long a session or an idempotency key is kept at least. */
  public Duration timeToLive() {
    return Duration.ofMillis(timeToLiveMillis);
  }

  /** The limits as applied on this member; empty if its state machine is not typed. */
  public static Optional<SessionLimits> of(RaftNode<?> member) {
    return TypedControl.find(member).orElse(null) instanceof Source source
        ? Optional.of(source.appliedLimits())
        : Optional.empty();
  }

  /** The control of a typed machine. */
  interface Source {
    SessionLimits appliedLimits();
  }

  private static void requirePositive(String name, long value) {
    if (value < 1) {
      throw new IllegalArgumentException(name + " must be at least 1, but is " + value);
    }
  }

  /** What stays on the heap at most, in a group that began with {@link #DATABASE_MAX_BYTES}. */
  long maxSessionBytes() {
    return Math.max(DEFAULT.maxBytes, maxBytes / (DATABASE_MAX_BYTES / DEFAULT.maxBytes));
  }

  /** Whether the caller has chosen the value that would otherwise stand for the group's default. */
  boolean hasChosenDefaultBytes() {
    return hasChosenBytes && maxBytes == DEFAULT.maxBytes;
  }

  /** An eighth of the time to live, rounded up. */
  long tickMillis() {
    return (timeToLiveMillis + 7) / 8;
  }

  void write(DataOutputStream out) throws IOException {
    out.writeInt(maxSessions);
    out.writeLong(maxBytes);
    out.writeInt(maxUnacknowledged);
    out.writeLong(timeToLiveMillis);
  }

  static SessionLimits read(DataInputStream in) throws IOException {
    return DEFAULT
        .withMaxSessions(in.readInt())
        .withMaxBytes(in.readLong())
        .withMaxUnacknowledged(in.readInt())
        .withTimeToLive(Duration.ofMillis(in.readLong()));
  }
}
