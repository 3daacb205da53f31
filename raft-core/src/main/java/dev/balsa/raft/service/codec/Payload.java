// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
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
public record Payload(byte[] array, int offset) {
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

  public static Payload of(byte[] bytes) {
    return new Payload(bytes, 0);
  }

  public int length() {
    return array.length - offset;
  }

  public byte[] copy() {
    return Arrays.copyOfRange(array, offset, array.length);
  }

  public <T> T decode(Codec<T> codec) throws IOException {
    // A codec's own decode may return its argument, and apply may change that.
    return OVERRIDES_DECODE.get(codec.getClass())
        ? codec.decode(copy())
        : Encoding.decode(codec, array, offset);
  }
}
