// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Reads and corrupts a member's data directory. The release reports snapshots in no metric and no
 * log line.
 */
public final class StoredLog {
  private StoredLog() {}

  /** Flips one bit of this text, in the newest file with this suffix that has it. */
  public static Path flip(Path directory, String suffix, String text) throws IOException {
    return overwrite(directory, suffix, text, new byte[] {(byte) (text.charAt(0) ^ 1)}, 1);
  }

  /** Zeroes so many 4 KiB sectors of the log, from the one that holds this text. */
  static void zeroSectors(Path directory, String text, int sectors) throws IOException {
    overwrite(directory, ".wal", text, new byte[sectors * 4096], 4096);
  }

  private static Path overwrite(
      Path directory, String suffix, String text, byte[] bytes, int alignment) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        int at =
            file.toString().endsWith(suffix)
                ? Files.readString(file, StandardCharsets.ISO_8859_1).lastIndexOf(text)
                : -1;
        if (at >= 0) {
          try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(bytes), at - at % alignment);
          }
          return file;
        }
      }
    }
    throw new AssertionError(text + " is in no " + suffix + " file of " + directory);
  }

  /** The index of the newest snapshot file, or 0. The member may be running. */
  public static long snapshotIndex(MemberProcess member) {
    return snapshotIndex(member.dataDirectory());
  }

  /** The same for a data directory. */
  public static long snapshotIndex(Path directory) {
    try (Stream<Path> files = Files.list(directory.resolve("snapshots"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".snap"))
          .mapToLong(name -> Long.parseLong(name.split("-", -1)[1], 16))
          .max()
          .orElse(0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The index at which the log of a stopped member begins. */
  public static long firstIndex(MemberProcess member) throws IOException {
    return new LogInspector(WalConfig.of(member.dataDirectory()))
        .inspect()
        .groups()
        .get(0)
        .firstIndex();
  }
}
