// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.service.codec.Payload;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The first 16 bytes of a command's SHA-256, computed when first needed. Hashing a large command
 * costs more than applying it, and most results are acknowledged before a retry or a snapshot needs
 * their fingerprint. Until then, this keeps the command's log entry.
 *
 * <p>A small command counts toward its table's limit. Large ones have one limit for the process, so
 * that idle sessions in many groups cannot fill the heap. Beyond it the oldest are hashed, which no
 * table can observe.
 *
 * <p><b>Threads.</b> The one that applies commands; another group's may compute the hash.
 */
@NullMarked
final class Fingerprint {
  /** Its offset in a result's row, after the time and the index. */
  static final int OFFSET = 2 * Long.BYTES;

  static final int BYTES = 16;

  /** How many bytes of large commands the process keeps. */
  static final long MAX_DEFERRED_BYTES = Math.min(8 << 20, Runtime.getRuntime().maxMemory() / 64);

  private static final int MAX_SMALL_BYTES = 4 << 10;
  private static final int HASH_BYTES = 32;
  private static final ThreadLocal<MessageDigest> SHA_256 =
      ThreadLocal.withInitial(Sha256::newDigest);

  private static final Deferred DEFERRED = new Deferred();

  private final int length;
  private @Nullable Payload command;
  private byte @Nullable [] hash;

  Fingerprint(Payload command) {
    this.command = command;
    this.length = command.length();
  }

  boolean isLarge() {
    return length > MAX_SMALL_BYTES;
  }

  /** The heap that counts toward the table's limit. */
  int heldBytes() {
    return isLarge() ? HASH_BYTES : length;
  }

  /** Call this before the fingerprint outlives its entry's application, and then release it. */
  void retain() {
    if (isLarge()) {
      DEFERRED.add(this);
    }
  }

  void release() {
    if (isLarge()) {
      DEFERRED.remove(this);
    }
  }

  /** Starts with the fingerprint. */
  synchronized byte[] hash() {
    if (command != null) {
      MessageDigest digest = SHA_256.get();
      digest.update(command.array(), command.offset(), length);
      hash = digest.digest();
      command = null;
    }
    return Objects.requireNonNull(hash);
  }

  byte[] fillIn(byte[] row) {
    System.arraycopy(hash(), 0, row, OFFSET, BYTES);
    return row;
  }

  /** The large commands that are kept, oldest first. */
  private static final class Deferred {
    private final Set<Fingerprint> kept = new LinkedHashSet<>();
    private long bytes;

    void add(Fingerprint added) {
      List<Fingerprint> evicted = new ArrayList<>();
      synchronized (this) {
        kept.add(added);
        bytes += added.length;
        while (bytes > MAX_DEFERRED_BYTES) {
          Fingerprint oldest = kept.iterator().next();
          remove(oldest);
          evicted.add(oldest);
        }
      }
      evicted.forEach(Fingerprint::hash); // outside the lock, which all groups share
    }

    synchronized void remove(Fingerprint fingerprint) {
      if (kept.remove(fingerprint)) {
        bytes -= fingerprint.length;
      }
    }
  }
}
