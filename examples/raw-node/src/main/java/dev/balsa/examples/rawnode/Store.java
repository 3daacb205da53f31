// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.examples.rawnode.Reply.Outcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The state machine: a map of strings, with its formats for commands and snapshots. */
@NullMarked
final class Store {
  private final Map<String, String> values = new TreeMap<>();

  /** A command that sets a key; if {@code expected} is not null, only from that value. */
  static byte[] put(String key, String value, @Nullable String expected) {
    return expected == null ? encode(key, value) : encode(key, value, expected);
  }

  Reply apply(byte[] command) {
    ByteBuffer fields = ByteBuffer.wrap(command);
    String key = next(fields);
    String value = next(fields);
    if (fields.hasRemaining() && !next(fields).equals(values.get(key))) {
      return new Reply(Outcome.MISMATCH, "the key does not have the expected value");
    }
    values.put(key, value);
    return Reply.OK;
  }

  Reply get(String key) {
    String value = values.get(key);
    return value == null
        ? new Reply(Outcome.NOT_FOUND, "no such key")
        : new Reply(Outcome.OK, value);
  }

  void writeSnapshot(OutputStream out) throws IOException {
    for (Map.Entry<String, String> pair : values.entrySet()) {
      out.write(encode(pair.getKey(), pair.getValue()));
    }
  }

  void restore(ByteBuffer snapshot) {
    values.clear();
    while (snapshot.hasRemaining()) {
      values.put(next(snapshot), next(snapshot));
    }
  }

  /** Each field is its length and its UTF-8 bytes. */
  private static byte[] encode(String... fields) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (String field : fields) {
      byte[] bytes = field.getBytes(UTF_8);
      out.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
      out.writeBytes(bytes);
    }
    return out.toByteArray();
  }

  private static String next(ByteBuffer fields) {
    byte[] bytes = new byte[fields.getInt()];
    fields.get(bytes);
    return new String(bytes, UTF_8);
  }
}
