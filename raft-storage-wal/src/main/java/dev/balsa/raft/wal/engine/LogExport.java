// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.NullMarked;

/** Writes the file of {@code wal export}, which {@code LogBackup} reads. */
@NullMarked
public final class LogExport {
  /** "BALSALG1". */
  public static final long MAGIC = 0x42414c53414c4731L;

  private LogExport() {}

  /** Writes under a temporary name, so that a file with the final name is always complete. */
  static void write(OfflineLog log, Path path) throws IOException {
    FileSystem files = log.config.fileSystem();
    Path unfinished = path.resolveSibling(path.getFileName() + ".exporting");
    if (files.exists(unfinished)) {
      files.delete(unfinished);
    }
    StorageFile created = files.create(unfinished);
    try (StorageFile file = created) {
      CRC32C crc = new CRC32C();
      DataOutputStream out =
          new DataOutputStream(
              new CheckedOutputStream(new BufferedOutputStream(streamTo(file), 1 << 16), crc));
      out.writeLong(MAGIC);
      for (OfflineGroup group : log.groups.values()) {
        writeGroup(log, group, out);
      }
      out.writeInt((int) crc.getValue());
      out.flush();
      file.force();
    } catch (IOException e) {
      files.delete(unfinished);
      throw e;
    }
    files.rename(unfinished, path);
    files.syncDirectory(path.toAbsolutePath().resolve("..").normalize());
  }

  private static void writeGroup(OfflineLog log, OfflineGroup group, DataOutputStream out)
      throws IOException {
    out.writeLong(group.id());
    out.writeLong(group.snapshot().index());
    if (group.snapshot().index() == 0) {
      out.writeLong(0);
    } else {
      try (SnapshotStore.Source snapshot = log.snapshotOf(group)) {
        out.writeLong(snapshot.size());
        PositionalInput.of(snapshot).transferTo(out);
      }
    }
    group.forEach(
        entries -> {
          for (Entry entry : entries) {
            if (entry.type() == EntryType.NORMAL) {
              out.writeLong(entry.index());
              out.writeInt(entry.data().length);
              out.write(entry.data());
            }
          }
        });
    out.writeLong(0);
  }

  private static OutputStream streamTo(StorageFile file) {
    return new OutputStream() {
      private long position;

      @Override
      public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        file.writeFully(ByteBuffer.wrap(bytes, offset, length), position);
        position += length;
      }
    };
  }
}
