// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharsetDecoder;
import org.jspecify.annotations.NullMarked;

/**
 * WTF-8: UTF-8 in which an unpaired surrogate has the three bytes of its code point. It holds any
 * Java string, and valid Unicode has the same bytes as in UTF-8.
 */
@NullMarked
public final class Wtf8 {
  /** The first byte of U+D000 to U+DFFF. */
  private static final byte LEAD = (byte) 0xED;

  private Wtf8() {}

  public static byte[] encode(String text) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(text.length());
    for (int point : text.codePoints().toArray()) {
      if (Character.getType(point) == Character.SURROGATE) {
        out.write(LEAD);
        out.write(0x80 | ((point >> 6) & 0x3F));
        out.write(0x80 | (point & 0x3F));
      } else {
        out.writeBytes(Character.toString(point).getBytes(UTF_8));
      }
    }
    return out.toByteArray();
  }

  /** Throws if anything but a surrogate is malformed. */
  public static String decode(byte[] bytes, int offset, int length) throws IOException {
    CharsetDecoder utf8 = UTF_8.newDecoder();
    StringBuilder text = new StringBuilder();
    int start = offset;
    int end = offset + length;
    for (int i = offset; i + 2 < end; i++) {
      if (bytes[i] == LEAD && (bytes[i + 1] & 0xE0) == 0xA0 && (bytes[i + 2] & 0xC0) == 0x80) {
        text.append(utf8.decode(ByteBuffer.wrap(bytes, start, i - start)));
        text.append((char) (0xD000 | ((bytes[i + 1] & 0x3F) << 6) | (bytes[i + 2] & 0x3F)));
        start = i + 3;
      }
    }
    return text.append(utf8.decode(ByteBuffer.wrap(bytes, start, end - start))).toString();
  }
}
