// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Reads a snapshot file of one chunk as the manual describes it, without opening its log. */
final class SnapshotFile {
  private static final int GROUP_OFFSET = 24;
  private static final int DESCRIPTION_LENGTH_OFFSET = 64;
  private static final int DESCRIPTION_OFFSET = 76;
  private static final byte TYPED_VERSION = 1;

  private final long group;
  private final Map<String, byte[]> rows = new LinkedHashMap<>();
  private final byte[] state;

  private SnapshotFile(Path path) throws IOException {
    ByteBuffer file = ByteBuffer.wrap(Files.readAllBytes(path));
    group = file.getLong(GROUP_OFFSET);
    int chunk = DESCRIPTION_OFFSET + file.getInt(DESCRIPTION_LENGTH_OFFSET);
    // The chunk's length and its checksum precede its data.
    ByteBuffer payload = file.slice(chunk + 2 * Integer.BYTES, file.getInt(chunk));
    if (payload.get(0) == TYPED_VERSION) {
      for (int count = payload.position(1).getInt(); count > 0; count--) {
        String key = HexFormat.of().formatHex(take(payload, payload.getInt()));
        rows.put(key, take(payload, payload.getInt()));
      }
    }
    state = take(payload, payload.remaining());
  }

  /** The snapshots of a log with typed machines, ordered by group and index. */
  static List<SnapshotFile> in(Path log) throws IOException {
    List<SnapshotFile> snapshots = new ArrayList<>();
    try (Stream<Path> files = Files.list(log.resolve("snapshots"))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".snap")).sorted().toList()) {
        snapshots.add(new SnapshotFile(file));
      }
    }
    return snapshots;
  }

  long group() {
    return group;
  }

  /** The session table of a machine on the heap, with its keys in hex. */
  Map<String, byte[]> rows() {
    return rows;
  }

  /** What follows the rows, or a durable machine's checkpoint marker. */
  byte[] state() {
    return state;
  }

  private static byte[] take(ByteBuffer buffer, int length) {
    byte[] bytes = new byte[length];
    buffer.get(bytes);
    return bytes;
  }
}
