// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.log;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import java.io.IOException;

/**
 * Lets nothing be written after a failure, nor after the close. Were a later write let through, it
 * could succeed over a hole, and what it acknowledges would be lost with everything after the hole.
 *
 * <p>Used by the log worker's thread.
 */
public final class WriteGuard {
  /** What may fail. */
  public interface Action {
    void run() throws IOException;
  }

  private final WalConfig config;
  private Throwable failure;
  private boolean closed;

  public WriteGuard(WalConfig config) {
    this.config = config;
  }

  public boolean hasFailed() {
    return failure != null;
  }

  public void fail(IOException cause) {
    failure = cause;
  }

  public boolean isClosed() {
    return closed;
  }

  public void close() {
    closed = true;
  }

  /** Writes something. Whatever goes wrong is final. */
  public void write(Action action) throws IOException {
    boolean done = false;
    Throwable cause = null;
    try {
      action.run();
      done = true;
    } catch (IOException | RuntimeException e) {
      cause = e;
      throw e instanceof WalException known
          ? known
          : new WalException("cannot write to the log in " + config.directory() + ": " + e, e);
    } finally {
      if (!done) {
        failure = cause == null ? new IOException("interrupted by an error") : cause;
      }
    }
  }

  public void requireWritable() throws WalException {
    if (failure != null) {
      throw new WalException(
          "the log in "
              + config.directory()
              + " takes no writes since one failed; restart the member to read what is there",
          failure);
    }
    if (closed) {
      throw new WalException("the log in " + config.directory() + " is closed");
    }
  }
}
