// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.engine.CommandReplay;
import dev.balsa.raft.wal.engine.LogExport;
import dev.balsa.raft.wal.engine.PositionalInput;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.NullMarked;

/**
 * A file written by {@code wal export}: each group's snapshot and the commands after it. It has no
 * votes or configurations, so no member can be started from it. Load it into a state machine, and
 * found a new cluster on that with {@code bootstrapFromState}.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class LogBackup {

  /** Where a group's snapshot and commands are in the file. */
  private record Section(long snapshotIndex, long snapshotAt, long commandsAt, long end) {}

  private final FileSystem files;
  private final Path path;
  private final TreeMap<Long, Section> sections = new TreeMap<>();

  private LogBackup(FileSystem files, Path path) {
    this.files = files;
    this.path = path;
  }

  /** Whether this file begins like such a backup. */
  public static boolean isBackup(Path file) throws IOException {
    try (StorageFile opened = FileSystem.real().openForReading(file)) {
      return hasMagic(opened);
    }
  }

  private static boolean hasMagic(StorageFile file) throws IOException {
    return file.size() >= Long.BYTES
        && PositionalInput.of(file, 0, Long.BYTES).readLong() == LogExport.MAGIC;
  }

  /**
   * Verifies a file of the real file system, and reads its list of groups.
   *
   * @throws WalException if it is no such backup, or is corrupt
   */
  public static LogBackup open(Path file) throws IOException {
    return open(FileSystem.real(), file);
  }

  public static LogBackup open(FileSystem files, Path path) throws IOException {
    LogBackup backup = new LogBackup(files, path);
    try (StorageFile file = files.openForReading(path)) {
      long end = file.size() - Integer.BYTES;
      CRC32C crc = new CRC32C();
      new CheckedInputStream(PositionalInput.of(file, 0, end), crc)
          .transferTo(OutputStream.nullOutputStream());
      if (!hasMagic(file)
          || PositionalInput.of(file, end, file.size()).readInt() != (int) crc.getValue()) {
        throw new WalException(
            path + " is corrupt, incomplete or not written by 'wal export'; export it again");
      }
      backup.readSections(PositionalInput.of(file, Long.BYTES, end), end);
    }
    return backup;
  }

  private void readSections(DataInputStream in, long end) throws IOException {
    for (long at = Long.BYTES; at < end; ) {
      long group = in.readLong();
      long snapshotIndex = in.readLong();
      long snapshotAt = at + 3 * Long.BYTES;
      long commandsAt = snapshotAt + skip(in, in.readLong());
      at = commandsAt + Long.BYTES;
      while (in.readLong() != 0) {
        at += Integer.BYTES + skip(in, in.readInt()) + Long.BYTES;
      }
      sections.put(group, new Section(snapshotIndex, snapshotAt, commandsAt, at));
    }
  }

  /** Also proves that a length lies within the file, before anything is allocated for it. */
  private long skip(DataInputStream in, long bytes) throws IOException {
    if (bytes < 0) {
      throw new WalException(path + " holds a length of " + bytes + " bytes; export it again");
    }
    in.skipNBytes(bytes);
    return bytes;
  }

  /** The ids of the groups in it, ascending. */
  public SortedSet<Long> groups() {
    return new TreeSet<>(sections.keySet());
  }

  /**
   * Gives a new, empty state machine the group's snapshot, if it has one, and all later commands.
   *
   * @throws WalException if there is no such group, or its state is in a durable machine's database
   */
  public void restore(long group, StateMachine<?> machine) throws IOException {
    Section section = section(group);
    try (StorageFile file = files.openForReading(path)) {
      if (section.snapshotIndex > 0) {
        CommandReplay.restore(group, snapshot(file, section), machine);
      }
      apply(file, section, 0, machine);
    }
  }

  /**
   * Applies the commands after {@code index} to a state machine that has the state at that index,
   * such as an opened copy of a durable machine's database.
   *
   * @throws WalException if there is no such group, or commands after the index were compacted
   */
  public void applyAfter(long group, long index, StateMachine<?> machine) throws IOException {
    Section section = section(group);
    try (StorageFile file = files.openForReading(path)) {
      long marked = CommandReplay.markedIndex(snapshot(file, section));
      long needed = marked < 0 ? section.snapshotIndex : marked;
      if (index < needed) {
        throw new WalException(
            "the state of group "
                + group
                + " is at index "
                + index
                + ", but the commands up to "
                + needed
                + " were compacted; use a newer copy of the database");
      }
      apply(file, section, index, machine);
    }
  }

  private Section section(long group) throws WalException {
    Section section = sections.get(group);
    if (section == null) {
      throw new WalException(path + " has no group " + group + "; it has " + sections.keySet());
    }
    return section;
  }

  private static InputStream snapshot(StorageFile file, Section section) {
    return PositionalInput.of(file, section.snapshotAt, section.commandsAt);
  }

  private static void apply(StorageFile file, Section section, long after, StateMachine<?> machine)
      throws IOException {
    CommandReplay.apply(
        machine,
        sink -> {
          DataInputStream in = PositionalInput.of(file, section.commandsAt, section.end);
          for (long index = in.readLong(); index != 0; index = in.readLong()) {
            byte[] command = in.readNBytes(in.readInt());
            if (index > after) {
              sink.accept(index, command);
            }
          }
        });
  }
}
