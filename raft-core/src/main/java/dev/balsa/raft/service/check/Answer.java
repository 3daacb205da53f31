// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How far one replica is with one check.
 *
 * @param progress changes while the replica gets on; with {@code DONE}, the bytes that it hashed
 * @param text with {@code DONE}, the state's hash; with {@code FAILED}, the reason
 * @param derivedHash the hash of a derived {@code state()}, which is not binding; empty unless the
 *     stage is {@code DONE} and {@code text} is empty
 */
@NullMarked
record Answer(
    Stage stage, long progress, long format, long sessions, String text, String derivedHash) {
  private static final int FIXED_BYTES = 1 + 3 * Long.BYTES;
  private static final int MAX_TEXT_LENGTH = 300;

  /** Added to the stage: the text on the wire is the derived hash. */
  private static final int DERIVED = 64;

  /** The ordinals are part of the peer protocol. */
  enum Stage {
    /** It has not reached the entry. */
    WAITING,
    /** The same, and it is hashing for another check, or writing a snapshot of a heap state. */
    OCCUPIED,
    HASHING,
    DONE,
    /** It has passed the entry without a result. */
    SKIPPED,
    /** It was occupied when it reached the entry, or an urgent snapshot cancelled its hash. */
    COLLIDED,
    FAILED;

    boolean isFinal() {
      return compareTo(DONE) >= 0;
    }
  }

  Answer {
    text = printable(text);
    derivedHash = printable(derivedHash);
  }

  Answer(Stage stage, long progress, long format, long sessions, String text) {
    this(stage, progress, format, sessions, text, "");
  }

  /** Text comes from a user's exception or from a peer, and goes into logs and terminals. */
  private static String printable(String text) {
    return text.substring(0, Math.min(text.length(), MAX_TEXT_LENGTH))
        .replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", "?");
  }

  static Answer of(Stage stage, long progress) {
    return new Answer(stage, progress, 0, 0, "");
  }

  static Answer failed(String reason) {
    return new Answer(Stage.FAILED, 0, 0, 0, reason);
  }

  /** This {@code DONE} answer, with its state's hash as the derived one. */
  Answer asDerived() {
    return new Answer(stage, progress, format, sessions, "", text);
  }

  Answer withoutSessions() {
    return new Answer(stage, progress, format, 0, text, derivedHash);
  }

  /** With {@code DONE}, the hash of the state, binding or not; empty if there is none. */
  String stateHash() {
    return text + derivedHash;
  }

  String sessionsHash() {
    return HexFormat.of().toHexDigits(sessions);
  }

  boolean hasHashesOf(Answer other) {
    return sessions == other.sessions && text.equals(other.text);
  }

  @SuppressWarnings("EnumOrdinal")
  byte[] encode() {
    boolean isDerived = !derivedHash.isEmpty();
    byte[] utf8 = (isDerived ? derivedHash : text).getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(FIXED_BYTES + utf8.length)
        .put((byte) (stage.ordinal() + (isDerived ? DERIVED : 0)))
        .putLong(progress)
        .putLong(format)
        .putLong(sessions)
        .put(utf8)
        .array();
  }

  /** Null if the bytes are malformed. */
  @SuppressWarnings("EnumOrdinal")
  static @Nullable Answer decode(byte[] bytes) {
    if (bytes.length < FIXED_BYTES || bytes.length > FIXED_BYTES + 3 * MAX_TEXT_LENGTH) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int code = Byte.toUnsignedInt(in.get());
    boolean isDerived = code == Stage.DONE.ordinal() + DERIVED;
    Stage[] stages = Stage.values();
    if (code >= stages.length && !isDerived) {
      return null;
    }
    Answer answer =
        new Answer(
            isDerived ? Stage.DONE : stages[code],
            in.getLong(),
            in.getLong(),
            in.getLong(),
            StandardCharsets.UTF_8.decode(in).toString());
    return isDerived ? answer.asDerived() : answer;
  }
}
