// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * An encoded value: the end of an array, from {@code offset} on. The array may be the log's own, so
 * it is never changed, and never passed to a user's code.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent") // never compared
record Payload(byte[] array, int offset) {
  private static final ClassValue<Boolean> OVERRIDES_DECODE =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> codec) {
          try {
            return codec.getMethod("decode", byte[].class).getDeclaringClass() != Codec.class;
          } catch (NoSuchMethodException | LinkageError e) {
            return true; // a copy is always safe
          }
        }
      };

  static Payload of(byte[] bytes) {
    return new Payload(bytes, 0);
  }

  int length() {
    return array.length - offset;
  }

  byte[] copy() {
    return Arrays.copyOfRange(array, offset, array.length);
  }

  <T> T decode(Codec<T> codec) throws IOException {
    // A codec's own decode may return its argument, and apply may change that.
    return OVERRIDES_DECODE.get(codec.getClass())
        ? codec.decode(copy())
        : Encoding.decode(codec, array, offset);
  }
}
