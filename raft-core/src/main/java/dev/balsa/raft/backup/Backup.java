// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import dev.balsa.raft.util.TemporaryDirectory;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A backup file that has been verified, ready to be restored. It holds no file open: each use reads
 * the file again, and checks that it has not changed. It may be compressed with gzip. Only one that
 * was read from a pipe or stream has to be closed.
 *
 * <p><b>Threads.</b> Any. The methods block, and need little memory whatever the size.
 */
@NullMarked
public final class Backup implements AutoCloseable {
  private static final int MAX_CATALOG_BYTES = 64 << 20;

  private final Path file;
  private final @Nullable TemporaryDirectory copy;
  private final byte[] catalog;
  private final byte[] firstPass;
  private final BackupInfo info;
  private final Consumer<BackupProgress> listener;

  /** Chooses where the files of each part go. */
  @FunctionalInterface
  public interface Visitor {
    /** Called before this part's files; {@link FileSink#NONE} skips them. */
    FileSink onPart(BackupPart part) throws IOException;
  }

  private Backup(
      InputStream in,
      Path file,
      @Nullable TemporaryDirectory copy,
      Consumer<BackupProgress> listener)
      throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    FileChecksum checksum = new FileChecksum();
    this.info = verify(new BackupReader(in, checksum), listener, bytes);
    this.firstPass = checksum.recorded();
    this.catalog = bytes.toByteArray();
    this.copy = copy;
    this.file = file;
    this.listener = listener;
  }

  /**
   * Reads a backup to its end, and checks its structure, names and checksums. Does not close it.
   *
   * @throws BackupException if it is not a complete and intact backup
   */
  public static BackupInfo verify(InputStream in, Consumer<BackupProgress> listener)
      throws IOException {
    return verify(new BackupReader(in), listener, OutputStream.nullOutputStream());
  }

  private static BackupInfo verify(
      BackupReader reader, Consumer<BackupProgress> listener, OutputStream catalog)
      throws IOException {
    reader.layout.listener = listener;
    BackupInfo info =
        reader.read(
            part -> {
              if (part.shards().isEmpty()) {
                return FileSink.NONE;
              } else if (part.bytes() > MAX_CATALOG_BYTES) {
                throw BackupException.corrupt(
                    "its catalog has %s bytes, and the limit is %s"
                        .formatted(part.bytes(), MAX_CATALOG_BYTES));
              }
              return (name, size, data) -> data.transferTo(catalog);
            });
    reader.layout.requireComplete();
    return info;
  }

  /**
   * Verifies a whole file. A pipe is copied to a temporary file, which {@link #close} deletes.
   *
   * @throws BackupException if it is not a complete and intact backup
   */
  public static Backup open(Path file) throws IOException {
    return open(file, progress -> {});
  }

  /** As {@link #open(Path)}. The listener hears of this pass, and of that of each later use. */
  public static Backup open(Path file, Consumer<BackupProgress> listener) throws IOException {
    if (Files.isDirectory(file)) {
      throw new BackupException(
          BackupException.Reason.NOT_A_BACKUP,
          file + " is a directory and not a regular file; name the tar file");
    }
    try (InputStream in = Files.newInputStream(file)) {
      return Files.isRegularFile(file)
          ? new Backup(in, file, null, listener)
          : open(in, null, listener);
    }
  }

  /**
   * Verifies a stream, and copies it to a temporary directory until {@link #close}: a restore reads
   * it again. Fails before that disk has less than 64 MiB free. Does not close {@code in}.
   *
   * @param dataDirectory an existing directory that is preferred to {@code /tmp}; may be null
   */
  public static Backup open(
      InputStream in, @Nullable Path dataDirectory, Consumer<BackupProgress> listener)
      throws IOException {
    TemporaryDirectory copy = TemporaryDirectory.create(dataDirectory);
    Path file = copy.path().resolve("input.tar");
    try (Spool spool = new Spool(in, file, Files.getFileStore(copy.path())::getUsableSpace)) {
      return new Backup(spool, file, copy, listener);
    } catch (IOException | RuntimeException e) {
      copy.close();
      throw e;
    }
  }

  /**
   * Reads only the description of a file's first group, to choose among backups. It verifies no
   * checksum.
   *
   * @throws BackupException if the file does not begin as a backup does
   */
  public static BackupPart peek(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return new BackupReader(in).readFirstPart();
    }
  }

  /** Deletes the temporary copy, if there is one. */
  @Override
  public void close() {
    if (copy != null) {
      copy.close();
    }
  }

  /** What it holds. */
  public BackupInfo info() {
    return info;
  }

  /** The catalog's snapshot, which decides where the other parts go; empty if there is none. */
  public InputStream catalog() {
    return new ByteArrayInputStream(catalog);
  }

  /**
   * This group's part.
   *
   * @throws BackupException if there is none
   */
  public BackupPart part(long group) throws BackupException {
    List<Long> some = info.parts().stream().map(BackupPart::group).limit(20).toList();
    return info.part(group)
        .orElseThrow(
            () ->
                new BackupException(
                    BackupException.Reason.UNSUITABLE,
                    (info.omitted().contains(group)
                            ? "%s does not hold group %s, which was left out; its first groups are %s"
                            : "%s does not hold group %s; its first groups are %s")
                        .formatted(this, group, some)));
  }

  /**
   * Passes the parts to {@code visitor}. Do not use what it was given unless this returns normally.
   *
   * @throws BackupException if the file has changed since it was opened
   */
  public void read(Visitor visitor) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      BackupReader reader = new BackupReader(in, new FileChecksum(firstPass));
      reader.layout.listener = listener;
      if (!reader.read(visitor).id().equals(info.id())) {
        throw BackupException.corrupt(file + " has changed since it was verified");
      }
    }
  }

  /** Writes a backup of one of its groups alone. Does not close {@code out}. */
  public void extract(long group, OutputStream out) throws IOException {
    var _ = part(group);
    try (BackupWriter writer = BackupWriter.to(out)) {
      read(part -> part.group() == group ? writer.begin(part) : FileSink.NONE);
      writer.end();
    }
  }

  @Override
  public String toString() {
    return copy == null ? file.toString() : "the piped backup";
  }
}
