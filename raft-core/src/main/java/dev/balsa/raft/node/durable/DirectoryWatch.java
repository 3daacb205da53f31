// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fails a group whose machine directory disappears while the database is open. A database can flush
 * to deleted files, and the log would then drop the only copy of their entries.
 *
 * <p><b>Threads.</b> As {@link DurableMachine}.
 */
@NullMarked
final class DirectoryWatch {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final GroupHealth health;
  private final MachineDirectory files;
  private final Installer installer;
  private Optional<Object> directoryKey = Optional.empty();
  private long checkedNanos;
  private boolean hadData;

  DirectoryWatch(
      HostContext context, GroupHealth health, MachineDirectory files, Installer installer) {
    this.context = context;
    this.health = health;
    this.files = files;
    this.installer = installer;
  }

  /** Records which directory the database has opened. */
  void onOpened() throws IOException {
    directoryKey = files.key();
    checkedNanos = context.clock.nanoTime();
  }

  void onReplaced() {
    hadData = Files.exists(files.data());
  }

  /** Calls {@link #check}, at most once per second. */
  void maybeCheck() {
    if (context.clock.nanoTime() - checkedNanos >= TimeUnit.SECONDS.toNanos(1)) {
      check();
    }
  }

  /** Fails the group and returns false if its directory is gone. */
  boolean check() {
    checkedNanos = context.clock.nanoTime();
    try {
      if ((directoryKey.isPresent() && !directoryKey.equals(files.key())) || isDatabaseGone()) {
        health.fail(
            "its machine directory is gone",
            new IOException(
                files
                    + " was deleted, replaced or unmounted while the database was open. Put it back, or start without it to fetch the state from a peer"));
        return false;
      }
    } catch (IOException e) {
      LOG.debug("group {}: cannot look up {}", health.id(), files, e);
    }
    return true;
  }

  /** Not by its key: a machine may replace this directory, and may have failed while it did. */
  private boolean isDatabaseGone() throws IOException {
    return hadData
        && Files.notExists(files.data())
        && !health.stateFence().isRaised()
        && !installer.isUnfinished();
  }
}
