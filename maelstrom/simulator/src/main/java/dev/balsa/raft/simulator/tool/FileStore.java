// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.DurableStateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A small log-structured key-value store on real files. Write batches are appended to a log, which
 * a flush turns into an immutable segment. It never syncs: the simulator decides what a crash
 * leaves.
 */
@NullMarked
final class FileStore {
  private static final String LOG = "log";
  private static final int MAX_SEGMENTS = 6;

  /** The value that deletes a key. */
  static final byte[] NONE = {};

  private final Path directory;
  private final TreeMap<String, byte[]> rows = new TreeMap<>();
  private final ByteArrayOutputStream log = new ByteArrayOutputStream();
  private final List<Path> segments = new ArrayList<>();
  private int nextSegment;

  FileStore(Path directory) throws IOException {
    this.directory = directory;
    for (Path segment : segmentsIn(directory)) {
      replay(Files.readAllBytes(segment));
      segments.add(segment);
      nextSegment = Integer.parseInt(segment.toString().replaceAll(".*-", "")) + 1;
    }
    if (Files.exists(directory.resolve(LOG))) {
      byte[] found = Files.readAllBytes(directory.resolve(LOG));
      log.write(found, 0, replay(found));
    }
    Files.write(directory.resolve(LOG), log.toByteArray());
  }

  private static List<Path> segmentsIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> !file.endsWith(LOG)).sorted().toList();
    }
  }

  /** Applies the complete batches, and returns their length; a crash may have cut the last. */
  private int replay(byte[] batches) throws IOException {
    int at = 0;
    while (batches.length - at >= Integer.BYTES) {
      int length = ByteBuffer.wrap(batches).getInt(at);
      if (length < 0) {
        throw new CorruptDataException("a batch of the store has the length " + length, null);
      }
      if (length > batches.length - at - Integer.BYTES) {
        break;
      }
      DataInputStream in =
          new DataInputStream(new ByteArrayInputStream(batches, at + Integer.BYTES, length));
      while (in.available() > 0) {
        rows.put(in.readUTF(), in.readNBytes(in.readInt()));
      }
      at += Integer.BYTES + length;
    }
    rows.values().removeIf(value -> value.length == 0);
    return at;
  }

  private static byte[] encode(Map<String, byte[]> batch) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    for (Map.Entry<String, byte[]> row : batch.entrySet()) {
      out.writeUTF(row.getKey());
      out.writeInt(row.getValue().length);
      out.write(row.getValue());
    }
    return ByteBuffer.allocate(Integer.BYTES + bytes.size())
        .putInt(bytes.size())
        .put(bytes.toByteArray())
        .array();
  }

  /** The rows whose keys begin with this. */
  SortedMap<String, byte[]> rows(String prefix) {
    return rows.subMap(prefix, prefix + Character.MAX_VALUE);
  }

  byte[] get(String key) {
    return rows.getOrDefault(key, NONE);
  }

  /** Writes these rows atomically. */
  void write(Map<String, byte[]> batch) throws IOException {
    byte[] encoded = encode(batch);
    Files.write(directory.resolve(LOG), encoded, StandardOpenOption.APPEND);
    log.write(encoded);
    replay(encoded);
  }

  void flush() throws IOException {
    boolean merges = segments.size() >= MAX_SEGMENTS;
    Path segment = directory.resolve(nextName());
    Files.write(segment, merges ? encode(rows) : log.toByteArray());
    nextSegment++;
    if (merges) {
      deleteSegments();
    }
    segments.add(segment);
    log.reset();
    Files.write(directory.resolve(LOG), NONE);
  }

  private String nextName() {
    return String.format(Locale.ROOT, "segment-%08d", nextSegment);
  }

  private void deleteSegments() throws IOException {
    for (Path segment : segments) {
      Files.delete(segment);
    }
    segments.clear();
  }

  /** Links the segments at once, and writes the log as a further one later. */
  DurableStateMachine.Checkpoint checkpoint(Path target) throws IOException {
    Files.createDirectory(target);
    for (Path segment : segments) {
      try {
        Files.createLink(target.resolve(segment.getFileName()), segment);
      } catch (IOException | UnsupportedOperationException noLink) {
        Files.copy(segment, target.resolve(segment.getFileName()));
      }
    }
    Path last = target.resolve(nextName());
    byte[] unflushed = log.toByteArray();
    return new DurableStateMachine.Checkpoint() {
      @Override
      public void write() throws IOException {
        Files.write(last, unflushed);
      }
    };
  }

  /** Replaces the files, which may be corrupt, by a checkpoint's, and opens them. */
  static FileStore install(Path directory, Path checkpoint) throws IOException {
    for (Path segment : segmentsIn(directory)) {
      Files.delete(segment);
    }
    Files.deleteIfExists(directory.resolve(LOG));
    for (Path segment : segmentsIn(checkpoint)) {
      Files.copy(segment, directory.resolve(segment.getFileName()));
    }
    return new FileStore(directory);
  }
}
