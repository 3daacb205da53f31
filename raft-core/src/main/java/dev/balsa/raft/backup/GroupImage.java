// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.NullMarked;

/**
 * One group's state at one log index, which later commands do not change. It holds disk space until
 * it is closed.
 *
 * <p><b>Threads.</b> One at a time. Copying blocks, so do not do it in a callback of the host.
 */
@NullMarked
public interface GroupImage extends Closeable {
  /** Describes it. */
  BackupPart part();

  /**
   * Passes its files to {@code sink}.
   *
   * @throws IOException also if the group has stopped and taken the files with it
   */
  void copyTo(FileSink sink) throws IOException;

  /**
   * Writes a backup of this group alone, which another process can pass to {@link
   * BackupWriter#add(InputStream)}. Does not close {@code out}.
   */
  default void writeTo(OutputStream out) throws IOException {
    try (BackupWriter writer = BackupWriter.to(out)) {
      writer.add(this);
      writer.end();
    }
  }

  /**
   * Waits for a capture. A failure is thrown as it is, not wrapped.
   *
   * @throws InterruptedIOException if the thread is interrupted; the image is then released
   */
  static GroupImage await(CompletableFuture<GroupImage> capture) throws IOException {
    try {
      return capture.get();
    } catch (InterruptedException e) {
      var _ =
          capture.thenAccept(
              image -> {
                try {
                  image.close();
                } catch (IOException failure) {
                  throw new UncheckedIOException(failure);
                }
              });
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the backup was interrupted");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    }
  }
}
