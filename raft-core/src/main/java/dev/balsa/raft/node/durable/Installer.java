// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.durable.MachineDirectory.Stage;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.DurableStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a database by a received checkpoint, in steps that a crash may interrupt anywhere. The
 * old database is saved first, and stays until the machine has opened the new one.
 *
 * <p><b>Threads.</b> As {@link DurableMachine}, but for {@link #recordDiscard}.
 */
@NullMarked
final class Installer {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final DurableStateMachine<?> machine;
  private final MachineDirectory files;
  private final StateFence fence;
  private final OldDatabase old;

  Installer(DurableStateMachine<?> machine, MachineDirectory files, StateFence fence) {
    this.machine = machine;
    this.files = files;
    this.fence = fence;
    this.old = new OldDatabase(files);
  }

  /** Whether an installation has begun and not ended, so that the database may be in any state. */
  boolean isUnfinished() throws IOException {
    return !files.indexes(Stage.INSTALLING).isEmpty();
  }

  /** Called at the start, once a database with data has opened. */
  void deleteLeftover() throws IOException {
    old.delete();
  }

  /** Raises the fence if an earlier run has discarded the database. */
  void restoreDiscard() throws IOException {
    StateFence.Reason reason = old.readMark();
    if (reason != null) {
      fence.discard(reason);
    }
  }

  void forgetDiscard() throws IOException {
    old.unmark();
  }

  /** Makes the fence's reason survive a restart, if it has one. For any thread but the loop. */
  synchronized void recordDiscard() throws IOException {
    StateFence.Reason reason = fence.reason();
    if (reason != null) {
      old.mark(reason);
      fence.onDiscardRecorded();
    }
  }

  /** Saves the database that is about to be replaced. */
  void saveOld(boolean isSound) throws IOException {
    if (isSound) {
      try {
        old.saveCheckpoint(machine);
        return;
      } catch (IOException | RuntimeException e) {
        LOG.warn("cannot checkpoint {} before it is replaced; copying its files", files.data(), e);
        if (Failures.corruption(e) != null) {
          synchronized (this) {
            old.mark(new StateFence.Reason(true, Failures.describe(e)));
          }
        }
      }
    }
    old.saveFiles();
  }

  /** Has the saved database kept after the installation. */
  synchronized void keepOld(String why) throws IOException {
    old.mark(new StateFence.Reason(false, why));
  }

  /** From here on a crash leaves the database in any state, and the next start installs again. */
  void begin(long index) throws IOException {
    if (Files.isDirectory(files.of(Stage.READY, index))) {
      retire(index);
      FileTrees.rename(files.of(Stage.READY, index), files.of(Stage.INSTALLING, index));
    }
    if (!Files.isDirectory(files.of(Stage.INSTALLING, index))) {
      throw new IOException(files.of(Stage.READY, index) + " is missing");
    }
  }

  /** Has the machine install the checkpoint. May be repeated after a failure. */
  void finish(long index) throws IOException {
    // A restored group's log never begins in the first generation.
    if (Founding.generationOf(index) > 0) {
      MachineDirectory.write(files.inheritedOwner(), MachineBinding.ANY_OWNER);
    }
    try {
      machine.install(files.of(Stage.INSTALLING, index), index);
    } catch (IOException | RuntimeException e) {
      if (Failures.corruption(e) != null) {
        // Another checkpoint will be fetched, and nothing is known about that one yet.
        old.keep();
      } else if (Files.exists(files.previous())) {
        LOG.warn("the installation has failed; the old database is in {}", files.previous());
      }
      throw e;
    }
    onReplaced();
    // Those that have failed go first, or a restart would install one of them.
    for (long failed : files.indexes(Stage.INSTALLING)) {
      if (failed != index) {
        retire(failed);
      }
    }
    // Durable before the next batch, or a restart would take the database back to this index.
    retire(index);
    try {
      old.delete();
    } catch (IOException e) {
      LOG.warn("cannot delete {}; the next start tries again: {}", files.previous(), e.toString());
    }
  }

  /** The machine has opened a new database. */
  synchronized void onReplaced() throws IOException {
    if (fence.reason() != null || old.readMark() != null || mayDiffer()) {
      old.keep();
      old.unmark();
    }
    // Under the lock, or a late recordDiscard would mark the new database.
    fence.lower();
  }

  /**
   * Whether the new state records a difference between replicas. The old one may then be the right
   * one. The new state is asked, because this member may have missed the check.
   */
  private boolean mayDiffer() {
    return HostedMachine.find(machine)
        .filter(typed -> typed.findings().hasDifference())
        .isPresent();
  }

  private void retire(long index) throws IOException {
    if (Files.exists(files.of(Stage.INSTALLING, index))) {
      FileTrees.delete(files.of(Stage.INSTALLED, index));
      FileTrees.rename(files.of(Stage.INSTALLING, index), files.of(Stage.INSTALLED, index));
    }
  }
}
