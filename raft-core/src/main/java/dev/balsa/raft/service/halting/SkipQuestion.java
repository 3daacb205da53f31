// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.halting;

import dev.balsa.raft.node.apply.SkipAnswer;
import dev.balsa.raft.spi.SkipId;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A member query of the topic {@code SKIP}. The format is in docs/6-internals/wire-format.md. */
@NullMarked
@SuppressWarnings("EnumOrdinal") // the order of both enums is the protocol
record SkipQuestion(Kind kind, SkipId entry, boolean isAutomatic) {
  /** Added to the kind in the questions of an automatic skip. */
  private static final int AUTOMATIC = 0x40;

  private static final int BYTES = 1 + 3 * Long.BYTES;

  enum Kind {
    /** Asks whether the member has applied the entry. */
    ASK,
    /** Asks the member to promise that it never will. */
    PROMISE,
    /** Asks the leader to append the decision. It is not answered. */
    DECIDE
  }

  byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .put((byte) (kind.ordinal() | (isAutomatic ? AUTOMATIC : 0)))
        .putLong(entry.founding())
        .putLong(entry.term())
        .putLong(entry.index())
        .array();
  }

  /** Null if the bytes are malformed. */
  static @Nullable SkipQuestion decode(byte[] bytes) {
    if (bytes.length != BYTES
        || (Byte.toUnsignedInt(bytes[0]) & ~AUTOMATIC) >= Kind.values().length) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    Kind kind = Kind.values()[in.get() & ~AUTOMATIC];
    SkipId entry = new SkipId(in.getLong(), in.getLong(), in.getLong());
    return entry.index() > 0 ? new SkipQuestion(kind, entry, (bytes[0] & AUTOMATIC) != 0) : null;
  }

  static byte[] encodeAnswer(SkipAnswer answer) {
    return new byte[] {(byte) answer.ordinal()};
  }

  /** Null if there is no answer, or it is malformed. */
  static @Nullable SkipAnswer decodeAnswer(byte @Nullable [] bytes) {
    SkipAnswer[] all = SkipAnswer.values();
    return bytes != null && bytes.length == 1 && Byte.toUnsignedInt(bytes[0]) < all.length
        ? all[bytes[0]]
        : null;
  }
}
