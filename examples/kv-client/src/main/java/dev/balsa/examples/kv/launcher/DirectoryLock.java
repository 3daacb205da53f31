// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Lets one {@code balsa-cluster} command at a time start or stop the members of a directory. The
 * lock is the directory {@code DIR/lock} with the owner's pid in it, as in the released script.
 * Thread-safe.
 */
@NullMarked
final class DirectoryLock {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final Path directory;
  private final Path lock;
  private final Path pidFile;
  private boolean held;
  private boolean closed;
  private int owner = -1;

  DirectoryLock(Path directory) {
    this.directory = directory;
    this.lock = directory.resolve("lock");
    this.pidFile = lock.resolve("pid");
  }

  void acquire() {
    if (!Processes.await(TIMEOUT, () -> tryAcquire() || takeOver())) {
      throw new LaunchException(
          "another balsa-cluster (pid %s) works on %s; wait for it, or remove %s if it is gone"
              .formatted(owner < 0 ? "unknown" : owner, directory, lock));
    }
  }

  private synchronized boolean tryAcquire() {
    if (closed) {
      return false;
    }
    try {
      Files.createDirectory(lock);
      held = true;
      Files.writeString(pidFile, ProcessHandle.current().pid() + "\n");
      return true;
    } catch (FileAlreadyExistsException e) {
      return false;
    } catch (IOException e) {
      throw new LaunchException("cannot write to " + directory + "; see its permissions", e);
    }
  }

  /** Takes over the lock of an owner that has ended. */
  private boolean takeOver() {
    owner = ClusterSettings.number(Processes.read(pidFile).strip());
    if (owner < 0 || !Processes.hasEnded(owner)) {
      return false;
    }
    delete();
    return tryAcquire();
  }

  synchronized void release() {
    if (held) {
      held = false;
      delete();
    }
  }

  /** Releases the lock for good, so that an interrupted command cannot take it while it exits. */
  synchronized void close() {
    closed = true;
    release();
  }

  private void delete() {
    try {
      Files.deleteIfExists(pidFile);
      Files.deleteIfExists(lock);
    } catch (IOException e) {
      // Another command has taken the lock meanwhile, or the next one times out and names it.
    }
  }
}
