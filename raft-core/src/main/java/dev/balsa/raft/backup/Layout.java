// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import dev.balsa.raft.digest.Sha256;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The rules of the format that writer and reader share, applied to one backup as it passes: names,
 * their order, checksums and progress. docs/6-internals/backup-format.md describes them.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
final class Layout {
  static final String HEADER = "balsa-backup";
  static final String VERSION_PREFIX = "version=";
  static final int VERSION = 1;
  static final String CHECKSUMS = "SHA256SUMS";
  static final int BUFFER_BYTES = 256 << 10;

  private static final int MAX_CHECKSUM_BYTES = 32 << 20;
  private static final int MAX_NAME_LENGTH = 512;
  private static final Pattern FORBIDDEN = Pattern.compile("[\\\\:\\p{Cntrl}]");

  Consumer<BackupProgress> listener = progress -> {};

  private final ByteArrayOutputStream checksums = new ByteArrayOutputStream();
  private final List<BackupPart> parts = new ArrayList<>();
  private final Set<Long> groups = new HashSet<>();
  private final NavigableSet<Long> missing = new TreeSet<>();
  private final NavigableSet<String> names = new TreeSet<>();
  private long announcedBytes;
  private long partBytes;
  private long bytes;

  static String descriptionOf(long group) {
    return "group-" + Long.toUnsignedString(group) + "/part.txt";
  }

  /** What precedes the names of this part's files. */
  static String prefixOf(BackupPart part) {
    return "group-" + Long.toUnsignedString(part.group()) + (part.isDurable() ? "/data/" : "/");
  }

  /** A name is resolved against the target directory, and must not lead out of it. */
  static void requireConfined(String name) throws BackupException {
    boolean isValid = !FORBIDDEN.matcher(name).find();
    for (String segment : name.split("/", -1)) {
      // Windows drops trailing dots and spaces, so ".. " is the parent too.
      isValid &= !segment.replace('.', ' ').isBlank();
    }
    if (!isValid) {
      throw new BackupException(
          BackupException.Reason.UNSAFE_NAME,
          "the name \"%s\" is not allowed in a backup; it must be a relative path without '..', '\\', ':' or control characters"
              .formatted(printable(name)));
    }
  }

  static String printable(@Nullable String text) {
    String shown = String.valueOf(text);
    return shown.substring(0, Math.min(shown.length(), 200)).replaceAll("\\p{Cc}", "?");
  }

  boolean isEmpty() {
    return parts.isEmpty();
  }

  BackupPart current() {
    return parts.get(parts.size() - 1);
  }

  void beginPart(BackupPart part) throws BackupException {
    if (groups.contains(part.group()) || (part.shards().isPresent() && !parts.isEmpty())) {
      throw BackupException.corrupt(
          "group " + part.group() + " is in it twice, or is a catalog that does not come first");
    }
    groups.add(part.group());
    parts.add(part);
    part.shards().ifPresent(missing::addAll);
    missing.remove(part.group());
    names.clear();
    announcedBytes = 0;
    partBytes = 0;
    onBytes(0);
  }

  void beginFile(String name, long size) throws BackupException {
    requireConfined(name);
    BackupPart part = current();
    boolean isValid =
        name.length() <= MAX_NAME_LENGTH
            && (part.isDurable() || name.equals(BackupPart.SNAPSHOT))
            && names.ceiling(name) == null
            && size >= 0
            && size <= part.bytes() - announcedBytes;
    // A file that is also a directory would fail a restore halfway.
    for (int end = name.indexOf('/'); end > 0; end = name.indexOf('/', end + 1)) {
      isValid &= !names.contains(name.substring(0, end));
    }
    if (!isValid) {
      throw BackupException.corrupt(
          "group %s has an unexpected file \"%s\" of %s bytes"
              .formatted(part.group(), printable(name), size));
    }
    names.add(name);
    announcedBytes += size;
  }

  void onBytes(int count) {
    partBytes += count;
    bytes += count;
    listener.accept(
        new BackupProgress(
            current(), partBytes, parts.size() - 1, parts.size() + missing.size(), bytes));
  }

  void endPart() throws BackupException {
    BackupPart part = current();
    if (names.size() != part.files() || announcedBytes != part.bytes()) {
      throw BackupException.corrupt(
          "group %s has %s bytes in %s files, not %s bytes in %s"
              .formatted(part.group(), announcedBytes, names.size(), part.bytes(), part.files()));
    }
  }

  void addChecksum(String path, byte[] sha256) throws BackupException {
    byte[] line =
        (HexFormat.of().formatHex(sha256) + "  " + path + "\n").getBytes(StandardCharsets.UTF_8);
    if (line.length > MAX_CHECKSUM_BYTES - checksums.size()) {
      throw new BackupException(
          BackupException.Reason.UNSUITABLE,
          "the backup's list of files is over %s bytes; use fewer files, or back up the shards one by one"
              .formatted(MAX_CHECKSUM_BYTES));
    }
    checksums.writeBytes(line);
  }

  byte[] checksums() {
    return checksums.toByteArray();
  }

  List<Long> missingShards() {
    return List.copyOf(missing);
  }

  /** A catalog without one of its shards would be restored with that shard lost. */
  void requireComplete() throws BackupException {
    if (parts.isEmpty() || !missing.isEmpty()) {
      throw new BackupException(
          BackupException.Reason.INCOMPLETE,
          parts.isEmpty()
              ? "the backup holds no group"
              : "the backup lacks %s of its catalog's shards, the first being %s; back up all shards"
                  .formatted(missing.size(), missing.first()));
    }
  }

  BackupInfo info() {
    return new BackupInfo(HexFormat.of().formatHex(Sha256.newDigest().digest(checksums())), parts);
  }
}
