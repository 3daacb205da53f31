// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import dev.balsa.raft.digest.Sha256;
import java.io.IOException;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a hash of each table during one state check. All members view the same index, so the lines
 * that differ between their logs name the tables that differ.
 *
 * <p><b>Threads.</b> The one that writes the view.
 */
@NullMarked
public record TableHashes(long group, long index, @Nullable MessageDigest digest) {
  /** For a group whose replicas are not known to differ. It neither hashes nor logs. */
  public static final TableHashes OFF = new TableHashes(0, 0, null);

  private static final Logger LOG = LoggerFactory.getLogger(TableHashes.class);
  private static final int SHOWN_BYTES = 8;

  public static TableHashes at(long group, long index) {
    return new TableHashes(group, index, Sha256.newDigest());
  }

  /** The stream to which the view writes its tables. */
  public OutputStream observe(OutputStream stream) {
    return digest == null ? stream : new DigestOutputStream(stream, digest);
  }

  /** Ends a table. {@code buffer} leads to the stream from {@link #observe}. */
  public void endTable(String quotedName, OutputStream buffer) throws IOException {
    if (digest != null) {
      buffer.flush();
      String hash = HexFormat.of().formatHex(digest.digest(), 0, SHOWN_BYTES);
      LOG.warn("table hash of group {} at index {}: {} {}", group, index, quotedName, hash);
    }
  }
}
