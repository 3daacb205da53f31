// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.query.QueryGuard;
import dev.balsa.raft.service.Codec;
import org.jspecify.annotations.NullMarked;

/** Encodes the answers of queries, and stops one as soon as it exceeds what the port can send. */
@NullMarked
final class AnswerEncoder<A> {
  private final Codec<A> codec;

  /** A codec with its own {@code encode} may compress what its {@code write} produces. */
  private final boolean sendsWhatItWrites;

  AnswerEncoder(Codec<A> codec) {
    this.codec = codec;
    this.sendsWhatItWrites =
        !overrides("encode", Object.class)
            && !overrides("encodeForVersion", Object.class, int.class);
  }

  private boolean overrides(String method, Class<?>... parameters) {
    try {
      return codec.getClass().getMethod(method, parameters).getDeclaringClass() != Codec.class;
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }

  byte[] encode(A answer, int version, int maxBytes, QueryGuard guard) {
    guard.limitAnswer(codec, sendsWhatItWrites ? maxBytes : Integer.MAX_VALUE);
    byte[] encoded;
    try {
      encoded = codec.encodeForVersion(answer, version);
    } catch (RuntimeException | StackOverflowError e) {
      throw new IllegalStateException("the result does not encode: " + e, e);
    }
    if (encoded.length > maxBytes) {
      guard.stop(
          "the result has %s bytes, over the server's maxMessageBytes=%s"
              .formatted(encoded.length, maxBytes));
    }
    return encoded;
  }
}
