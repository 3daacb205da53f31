// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.RaftNode;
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
  /** The limits of a new group. Part of the stored format: replaying a log depends on them. */
  public static final SessionLimits DEFAULT = new SessionLimits(10_000, 64L << 20, 1024, 3_600_000);

  private static final Duration MIN_TIME_TO_LIVE = Duration.ofSeconds(1);
  private static final Duration MAX_TIME_TO_LIVE = Duration.ofDays(365);

  final int maxSessions;
  final long maxBytes;
  final int maxUnacknowledged;
  final long timeToLiveMillis;

  private SessionLimits(
      int maxSessions, long maxBytes, int maxUnacknowledged, long timeToLiveMillis) {
    requirePositive("maxSessions", maxSessions);
    requirePositive("maxBytes", maxBytes);
    requirePositive("maxUnacknowledged", maxUnacknowledged);
    this.maxSessions = maxSessions;
    this.maxBytes = maxBytes;
    this.maxUnacknowledged = maxUnacknowledged;
    this.timeToLiveMillis = timeToLiveMillis;
  }

  /** A copy with this many open sessions at most; at least 1, by default 10,000. */
  public SessionLimits withMaxSessions(int count) {
    return new SessionLimits(count, maxBytes, maxUnacknowledged, timeToLiveMillis);
  }

  /**
   * A copy with this bound on all sessions, idempotency keys and cached results; at least 1, by
   * default 64 MiB. Each counts with its stored size plus 80 bytes of heap overhead. The size of a
   * result is known only after its command ran, so the table can exceed the bound by one row.
   *
   * <p>From feature level 7, keys that fill the table stop only new keys: sessions and their
   * results may then take another 16 MiB, or this many bytes if that is less.
   */
  public SessionLimits withMaxBytes(long bytes) {
    return new SessionLimits(maxSessions, bytes, maxUnacknowledged, timeToLiveMillis);
  }

  /**
   * A copy that lets a sequence number be this far above the acknowledged one, which bounds a
   * session's cached results and commands in flight; at least 1, by default 1,024.
   */
  public SessionLimits withMaxUnacknowledged(int count) {
    return new SessionLimits(maxSessions, maxBytes, count, timeToLiveMillis);
  }

  /**
   * A copy that keeps a session for at least this long after its last command, and an idempotency
   * key after its first; 1 second to 365 days, by default 1 hour.
   */
  public SessionLimits withTimeToLive(Duration time) {
    if (time.compareTo(MIN_TIME_TO_LIVE) < 0 || time.compareTo(MAX_TIME_TO_LIVE) > 0) {
      throw new IllegalArgumentException("timeToLive must be 1 second to 365 days, but is " + time);
    }
    return new SessionLimits(maxSessions, maxBytes, maxUnacknowledged, time.toMillis());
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
    return member.machineControl().orElse(null) instanceof Control control
        ? Optional.of(control.publishedLimits)
        : Optional.empty();
  }

  private static void requirePositive(String name, long value) {
    if (value < 1) {
      throw new IllegalArgumentException(name + " must be at least 1, but is " + value);
    }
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
