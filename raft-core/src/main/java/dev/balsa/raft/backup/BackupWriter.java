// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import dev.balsa.raft.digest.Sha256;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes a backup as a stream, one group after another. Pass it to {@code RaftNode.backup} or
 * {@code Shards.backup}, or add the parts yourself and call {@link #finish}. Output that was not
 * finished never passes {@linkplain Backup#verify verification}.
 *
 * <p><b>Threads.</b> One at a time. The methods block.
 */
@NullMarked
public final class BackupWriter implements Closeable {

  private final OutputStream out;
  private final OutputStream target;
  private final Set<Long> omitted = new TreeSet<>();
  private final @Nullable PartialFile file;
  private final Layout layout = new Layout();
  private final byte[] buffer = new byte[Layout.BUFFER_BYTES];

  /** False while a part is half written, and for good if that has failed. */
  private boolean isUsable = true;

  private BackupWriter(OutputStream out, @Nullable PartialFile file) {
    this.out = new BufferedOutputStream(out, 64 << 10);
    this.target = out;
    this.file = file;
  }

  /**
   * Writes to {@code FILE.partial}, which only its owner can read. {@link #finish} syncs it and
   * renames it to {@code file}, replacing an earlier backup of that name. A name that ends in
   * {@code .gz} or {@code .tgz} gets gzip compression.
   */
  public static BackupWriter to(Path file) throws IOException {
    PartialFile partial = PartialFile.of(file);
    boolean isCompressed = file.toString().toLowerCase(Locale.ROOT).matches("(?s).*\\.t?gz");
    try {
      return new BackupWriter(isCompressed ? Gzip.compressing(partial) : partial, partial);
    } catch (IOException e) {
      partial.close();
      throw e;
    }
  }

  /**
   * Writes to a stream, which it flushes and never closes. A {@code PrintStream} hides failures, so
   * use {@code new FileOutputStream(FileDescriptor.out)} for standard output.
   */
  public static BackupWriter to(OutputStream out) {
    return new BackupWriter(out, null);
  }

  /**
   * Sets what is called on the writing thread as each part begins, and at least every 256 KiB. An
   * exception from it ends the backup.
   */
  public BackupWriter onProgress(Consumer<BackupProgress> listener) {
    layout.listener = Objects.requireNonNull(listener, "listener");
    return this;
  }

  /**
   * Leaves out these shards, such as a halted or lost one. The backup records that, and they are
   * {@code LOST} in a cluster that is restored from it. Call this before the catalog is added,
   * which must list them.
   */
  public BackupWriter without(Set<Long> shards) {
    if (!layout.isEmpty()) {
      throw new IllegalStateException("call without(...) before the first group is added");
    }
    omitted.addAll(shards);
    return this;
  }

  /** Adds one group; a catalog must come first. Does not close the image. */
  public void add(GroupImage image) throws IOException {
    requireUsable();
    image.copyTo(begin(image.part()));
    layout.endPart();
    isUsable = true;
  }

  /**
   * Adds and verifies the groups of another backup, such as the output of {@link
   * GroupImage#writeTo} on another host. Does not close it. If it fails before its first group
   * begins, this writer is unchanged, and another host can be tried.
   */
  public void add(InputStream backup) throws IOException {
    requireUsable();
    var _ = new BackupReader(backup).read(this::begin);
    isUsable = true;
  }

  /** The shards that the catalog's part lists and that have not been added, ascending. */
  public List<Long> missingShards() {
    return layout.missingShards();
  }

  /**
   * Completes the backup.
   *
   * @throws BackupException if it has no group, or shards are missing
   */
  public BackupInfo finish() throws IOException {
    requireUsable();
    layout.requireComplete();
    end();
    if (file != null) {
      if (target instanceof GZIPOutputStream compressed) {
        compressed.finish();
      }
      file.commit();
    }
    return layout.info();
  }

  /** Deletes the file of a backup that was not finished. */
  @Override
  public void close() throws IOException {
    isUsable = false;
    if (file != null) {
      file.close();
    }
  }

  private void requireUsable() {
    // Otherwise half a part, or one that failed its own checksums, would get valid ones here.
    if (!isUsable) {
      throw new IllegalStateException("this backup has failed or ended; begin a new one");
    }
  }

  private BackupPart withoutOmitted(BackupPart catalog) {
    List<Long> listed = catalog.shards().orElse(List.of());
    if (!Set.copyOf(listed).containsAll(omitted)) {
      throw new IllegalArgumentException(
          "cannot leave out shards %s: the backup would not hold all of them anyway; name only existing shards, in a backup of the whole service"
              .formatted(omitted));
    }
    List<Long> held = listed.stream().filter(id -> !omitted.contains(id)).toList();
    omitted.addAll(catalog.omitted());
    return catalog.with(Optional.of(held), List.copyOf(omitted), catalog.source());
  }

  FileSink begin(BackupPart given) throws IOException {
    isUsable = false;
    boolean isFirst = layout.isEmpty();
    BackupPart part = isFirst && !omitted.isEmpty() ? withoutOmitted(given) : given;
    layout.beginPart(part);
    if (isFirst) {
      writeText(Layout.HEADER, Layout.VERSION_PREFIX + Layout.VERSION + "\n");
    }
    writeText(Layout.descriptionOf(part.group()), part.encode());
    return this::writeFile;
  }

  void end() throws IOException {
    isUsable = false;
    writeEntry(Layout.CHECKSUMS, layout.checksums());
    out.write(new byte[2 * Tar.BLOCK]);
    out.flush();
  }

  private void writeText(String path, String text) throws IOException {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    writeEntry(path, bytes);
    layout.addChecksum(path, Sha256.newDigest().digest(bytes));
  }

  private void writeEntry(String path, byte[] bytes) throws IOException {
    Tar.writeHeader(out, path, bytes.length, layout.current().takenAt());
    out.write(bytes);
    out.write(new byte[Tar.padding(bytes.length)]);
  }

  private void writeFile(String name, long size, InputStream data) throws IOException {
    layout.beginFile(name, size);
    String path = Layout.prefixOf(layout.current()) + name;
    Tar.writeHeader(out, path, size, layout.current().takenAt());
    // The reader of another backup hashes the same bytes in the same buffer.
    BackupReader.Contents hashed =
        data instanceof BackupReader.Contents contents && contents.isWhole(size) ? contents : null;
    MessageDigest digest = Sha256.newDigest();
    for (long left = size; left > 0; ) {
      int count = data.readNBytes(buffer, 0, (int) Math.min(buffer.length, left));
      if (count == 0) {
        throw new EOFException(path + " ends " + left + " bytes early; repeat the backup");
      }
      if (hashed == null) {
        digest.update(buffer, 0, count);
      }
      out.write(buffer, 0, count);
      left -= count;
      layout.onBytes(count);
    }
    out.write(new byte[Tar.padding(size)]);
    layout.addChecksum(path, hashed == null ? digest.digest() : hashed.sha256());
  }
}
