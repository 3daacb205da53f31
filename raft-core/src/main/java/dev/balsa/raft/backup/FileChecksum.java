// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.spi.SnapshotDigest;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the SHA-256 of each file of a backup, in their order.
 *
 * <p>SHA-256 is the slowest part of reading a backup, so only the first pass over a file computes
 * it. That pass also records a {@link SnapshotDigest}, which is many times faster. A later pass
 * takes over the SHA-256 if it finds the same digest.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
final class FileChecksum {
  private static final int SHA256_BYTES = 32;

  private final MessageDigest sha256 = Sha256.newDigest();
  private final ByteArrayOutputStream recorded = new ByteArrayOutputStream();
  private SnapshotDigest digest = new SnapshotDigest();

  /** What the first pass has recorded for the remaining files; null during that pass. */
  private final @Nullable ByteBuffer firstPass;

  /** For the first pass. */
  FileChecksum() {
    this.firstPass = null;
  }

  /** For a later pass, with what the first has {@link #recorded}. */
  FileChecksum(byte[] firstPass) {
    this.firstPass = ByteBuffer.wrap(firstPass);
  }

  void update(byte[] bytes, int offset, int length) {
    digest.update(bytes, offset, length);
    if (firstPass == null) {
      sha256.update(bytes, offset, length);
    }
  }

  /** Returns the SHA-256 of the current file, and begins the next. */
  byte[] finish(String name) throws BackupException {
    long found = digest.value();
    digest = new SnapshotDigest();
    if (firstPass == null) {
      byte[] hash = sha256.digest();
      recorded.writeBytes(ByteBuffer.allocate(Long.BYTES).putLong(found).array());
      recorded.writeBytes(hash);
      return hash;
    }
    // Otherwise a file that was corrupted after the first pass would get the intact one's SHA-256.
    if (!firstPass.hasRemaining() || firstPass.getLong() != found) {
      throw BackupException.corrupt(Layout.printable(name) + " has changed since it was verified");
    }
    byte[] hash = new byte[SHA256_BYTES];
    firstPass.get(hash);
    return hash;
  }

  /** The digest and the SHA-256 of each file. It is shorter than the backup's list of files. */
  byte[] recorded() {
    return recorded.toByteArray();
  }
}
