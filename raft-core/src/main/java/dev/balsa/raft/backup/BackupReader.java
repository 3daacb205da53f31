// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads a backup once from its start to its end, and checks every byte. Nothing that it has passed
 * on is verified before {@link #read} returns.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
final class BackupReader {
  private static final int MAX_TEXT_BYTES = 4 << 20;

  final Layout layout = new Layout();

  private final Gzip source;
  private final InputStream in;
  private final byte[] buffer = new byte[Layout.BUFFER_BYTES];
  private final FileChecksum checksum;

  BackupReader(InputStream in) {
    this(in, new FileChecksum());
  }

  BackupReader(InputStream in, FileChecksum checksum) {
    this.checksum = checksum;
    this.source = new Gzip(in);
    this.in = new BufferedInputStream(source);
  }

  BackupInfo read(Backup.Visitor visitor) throws IOException {
    try {
      return readAll(visitor);
    } catch (BackupException e) {
      if (e.reason() != BackupException.Reason.CORRUPT
          && e.reason() != BackupException.Reason.TRUNCATED) {
        source.requireIntact();
      }
      throw e;
    }
  }

  BackupPart readFirstPart() throws IOException {
    readVersion();
    return BackupPart.decode(readText(nextHeader()));
  }

  private BackupInfo readAll(Backup.Visitor visitor) throws IOException {
    readVersion();
    Tar.Header next = nextHeader();
    for (; !next.name().equals(Layout.CHECKSUMS); next = nextHeader()) {
      if (!next.name().endsWith("/part.txt")) {
        throw unexpected(next);
      }
      BackupPart part = BackupPart.decode(readText(next));
      if (!next.name().equals(Layout.descriptionOf(part.group()))) {
        throw unexpected(next);
      }
      layout.beginPart(part);
      readFiles(part, visitor.onPart(part));
      layout.endPart();
    }
    compareChecksums(next);
    Tar.readEnd(in);
    return layout.info();
  }

  private void readVersion() throws IOException {
    byte[] expected = (Layout.HEADER + "\0").getBytes(StandardCharsets.US_ASCII);
    in.mark(expected.length);
    byte[] start = in.readNBytes(expected.length);
    in.reset();
    if (!Arrays.equals(start, Arrays.copyOf(expected, start.length))) {
      throw new BackupException(
          BackupException.Reason.NOT_A_BACKUP,
          "this is not a Balsa backup: it must be a tar file, plain or gzip, that begins with "
              + Layout.HEADER);
    }
    String line = readText(nextHeader()).lines().findFirst().orElse("");
    if (!line.matches(Layout.VERSION_PREFIX + "[1-9]\\d{0,8}")) {
      throw BackupException.corrupt("it states no version");
    }
    int version = Integer.parseInt(line.substring(Layout.VERSION_PREFIX.length()));
    if (version > Layout.VERSION) {
      throw new BackupException(
          BackupException.Reason.TOO_NEW,
          "the backup has format version %s, and this release reads up to %s; use the release that wrote it"
              .formatted(version, Layout.VERSION));
    }
  }

  private Tar.Header nextHeader() throws IOException {
    Tar.Header header = Tar.readHeader(in);
    Layout.requireConfined(header.name());
    return header;
  }

  private static BackupException unexpected(Tar.Header header) {
    return BackupException.corrupt(
        "it has an unexpected file \"%s\" of %s bytes"
            .formatted(Layout.printable(header.name()), header.size()));
  }

  private String readText(Tar.Header header) throws IOException {
    if (header.size() > MAX_TEXT_BYTES) {
      throw unexpected(header);
    }
    Contents contents = new Contents(header, false);
    String text = new String(contents.readAllBytes(), StandardCharsets.UTF_8);
    contents.finish();
    return text;
  }

  private void readFiles(BackupPart part, FileSink sink) throws IOException {
    String prefix = Layout.prefixOf(part);
    for (int i = 0; i < part.files(); i++) {
      Tar.Header header = nextHeader();
      if (!header.name().startsWith(prefix)) {
        throw unexpected(header);
      }
      String name = header.name().substring(prefix.length());
      layout.beginFile(name, header.size());
      Contents contents = new Contents(header, true);
      sink.accept(name, header.size(), contents);
      contents.finish();
    }
  }

  private void compareChecksums(Tar.Header header) throws IOException {
    byte[] computed = layout.checksums();
    if (header.size() != computed.length) {
      throw BackupException.corrupt(Layout.CHECKSUMS + " lists other files than it holds");
    }
    byte[] stated = new Contents(header, false).readAllBytes();
    int at = Arrays.mismatch(computed, stated);
    if (at >= 0) {
      String all = new String(computed, StandardCharsets.ISO_8859_1);
      String line = all.substring(all.lastIndexOf('\n', at - 1) + 1, all.indexOf('\n', at));
      throw BackupException.corrupt(
          Layout.printable(line.substring(line.indexOf(' ') + 2)) + " does not match its checksum");
    }
    Tar.skipPadding(in, header.size());
  }

  /** The bytes of one file, hashed as they are read. */
  final class Contents extends InputStream {
    private final Tar.Header header;
    private final boolean isState;
    private long left;
    private byte @Nullable [] sha256;

    Contents(Tar.Header header, boolean isState) {
      this.header = header;
      this.isState = isState;
      this.left = header.size();
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      if (length == 0 || left == 0) {
        return length == 0 ? 0 : -1;
      }
      int count = in.read(bytes, offset, (int) Math.min(length, left));
      if (count < 0) {
        throw Tar.truncated();
      }
      checksum.update(bytes, offset, count);
      left -= count;
      if (isState) {
        layout.onBytes(count);
      }
      return count;
    }

    /** Whether the next {@code size} bytes are the whole file. */
    boolean isWhole(long size) {
      return left == size && header.size() == size;
    }

    /** Reads the rest of the file, and returns its SHA-256. */
    byte[] sha256() throws IOException {
      while (left > 0) {
        var _ = read(buffer, 0, buffer.length);
      }
      if (sha256 == null) {
        sha256 = checksum.finish(header.name());
      }
      return sha256;
    }

    private void finish() throws IOException {
      byte[] hash = sha256();
      Tar.skipPadding(in, header.size());
      layout.addChecksum(header.name(), hash);
    }
  }
}
