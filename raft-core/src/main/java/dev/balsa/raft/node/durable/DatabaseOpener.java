// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.health.DatabaseNotes.Origin;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.durable.MachineDirectory.Stage;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.DurableStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.NavigableSet;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a database when its group starts: selects the directory that belongs to the log, checks
 * that the database is not ahead of the log, and finishes an installation that a crash interrupted.
 *
 * <p><b>Threads.</b> The thread that starts the group.
 */
@NullMarked
final class DatabaseOpener {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final GroupHealth health;
  private final DurableStateMachine<?> machine;
  private final MachineDirectory files;
  private final Installer installer;
  private final DirectoryWatch watch;
  private final DatabaseState state;
  private final CorruptionHandler corruption;
  private final DatabaseReplacer replacer;
  private final boolean isImport;
  private final MachineBinding binding;

  DatabaseOpener(
      HostContext context,
      GroupHealth health,
      DurableStateMachine<?> machine,
      MachineDirectory files,
      Installer installer,
      DirectoryWatch watch,
      DatabaseState state,
      CorruptionHandler corruption,
      DatabaseReplacer replacer,
      boolean isImport) {
    this.context = context;
    this.health = health;
    this.machine = machine;
    this.files = files;
    this.installer = installer;
    this.watch = watch;
    this.state = state;
    this.corruption = corruption;
    this.replacer = replacer;
    this.isImport = isImport;
    this.binding = new MachineBinding(context.identity, health.id(), files, isImport);
    binding.connect(corruption::onFailure, health.databaseNotes());
  }

  private void loadKeptRelease(HostedMachine control) {
    // The directories of tests come and go, and each would need a class loader of its own.
    control.loadKeptRelease(context.options.checkRelease() ? files.machineRoot() : null);
  }

  /** See {@link DurableMachine#open}. */
  void open(long lastIndex, boolean isJoining) throws IOException {
    boolean isNewService = lastIndex == 0 && !isJoining && !files.hostHasDatabase();
    state.release().requireKeepable(isNewService);
    if (isNewService) {
      health.databaseNotes().origin =
          context.options.checkRelease() ? Origin.NEW_SERVICE : Origin.NEW_TRIAL;
    } else if (!isImport && !Files.exists(files.data())) {
      health.databaseNotes().origin = Origin.NEW_REPLICA;
    }
    HostedMachine.find(machine).ifPresent(this::loadKeptRelease);
    maybeBringBack(lastIndex);
    maybeSetAside(lastIndex);
    binding.checkDirectory(context.storage.formerClusterIds());
    state.onOwned();
    NavigableSet<Long> interrupted = files.indexes(Stage.INSTALLING);
    if (!interrupted.isEmpty()) {
      requireWithinLog(interrupted.last(), lastIndex);
      // A half-replaced database may not open, and nothing in it is needed.
      FileTrees.delete(files.data());
    }
    files.deleteCheckpoints();
    // An empty database of an existing group, as after a restore or a join, repeats what the group
    // has done. To refuse its schema or options would prevent nothing, and keep the data closed.
    boolean isRebuilt = (lastIndex > 0 || isJoining) && !isImport && !Files.exists(files.data());
    FileTrees.create(files.data());
    try {
      long index = openMachine(lastIndex, !isRebuilt && context.mode.isStrictForNewGroups());
      state.onOpened();
      requireWithinLog(index, lastIndex);
      if (!isImport && interrupted.isEmpty()) {
        state.release().requireFitsDatabase(index);
      }
      binding.bind(index);
      watch.onOpened();
      state.onReplaced(index);
      if (!interrupted.isEmpty()) {
        replacer.finishInstall(interrupted.last());
      } else if (index > 0) {
        // Only now: if the database is empty or does not open, the saved one may be the only copy.
        installer.deleteLeftover();
      }
    } catch (IOException | RuntimeException e) {
      // Without the identity file nothing proves that the files are this log's to replace.
      if (isImport || !binding.isRecorded() || !corruption.maybeDiscard(e)) {
        throw e;
      }
    }
    if (isImport) {
      installer.forgetDiscard();
    } else {
      installer.restoreDiscard();
    }
    if (isImport) {
      // They are another cluster's states, at indexes that this one will use as well.
      files.deleteReceivedUpTo(Long.MAX_VALUE);
    }
  }

  private long openMachine(long lastIndex, boolean isStrict) throws IOException {
    binding.setStrict(isStrict);
    try {
      return machine.open(binding);
    } catch (IOException | RuntimeException e) {
      if (!isImport && Failures.corruption(e) == null && !Failures.isTransient(e)) {
        state.release().maybeBlameBuild(e, lastIndex);
      }
      throw e;
    } finally {
      binding.setStrict(context.options.strict());
    }
  }

  /** A log that was only missing, on a volume that was not mounted, gets its database back. */
  private void maybeBringBack(long lastIndex) throws IOException {
    boolean isDisplaced =
        !isImport
            && (!MachineDirectory.exists(context, health.id()) || binding.isOfFormerIncarnation());
    Path own = isDisplaced ? files.findSetAside(binding.identity()) : null;
    if (own != null && MachineDirectory.exists(context, health.id())) {
      files.setAside();
    }
    // An empty log has no database. This one is from before the replica was deleted here, and its
    // indexes may be those of another history.
    if (own != null && lastIndex > 0) {
      files.bringBack(own);
      LOG.warn(
          "group {}: the log has returned, so its database {} is used again", health.id(), own);
    }
  }

  /**
   * The database of a lost log may be ahead of the new one, and is fetched again from the leader.
   */
  private void maybeSetAside(long lastIndex) throws IOException {
    DirectoryState directory = context.directory.state();
    if (isImport || !directory.isReplacement() || !MachineDirectory.exists(context, health.id())) {
      return;
    }
    boolean isUnlabeled =
        lastIndex == 0
            && directory.formerGroups().contains(health.id())
            && files.identity() == null;
    if (isUnlabeled || binding.isOfFormerIncarnation()) {
      LOG.warn(
          "group {}: the database of the lost log is set aside as {}; keep it until this member is a voter again, since it is used again if that log returns",
          health.id(),
          files.setAside());
    }
  }

  /** The entries that led to such a state are gone, and with them this member's promises. */
  private void requireWithinLog(long index, long lastIndex) {
    if (index < 0) {
      throw new IllegalStateException(
          "group " + health.id() + ": open() returned " + index + "; return 0 for a new database");
    }
    if (index > lastIndex) {
      boolean isOwnLog = binding.isRecorded() && !isImport;
      state.onAheadOfOwnLog(isOwnLog ? index : 0);
      if (!isOwnLog && context.directory.state().formerGroups().contains(health.id())) {
        throw new IllegalStateException(
            "the database of group "
                + health.id()
                + " is at index "
                + index
                + ", but this member's log was lost, and Balsa cannot set aside a database outside "
                + files
                + "; move it away and start the member again");
      }
      throw new IllegalStateException(
          "the database of group "
              + health.id()
              + " is at index "
              + index
              + ", beyond the end of the log at index "
              + lastIndex
              + remedyForShortLog(lastIndex));
    }
  }

  private String remedyForShortLog(long lastIndex) {
    if (binding.isOfFormerCluster()) {
      return "; the log was recovered offline without entries that the database has applied. To"
          + " keep them, move the log directory away and start this member alone with"
          + " bootstrapFromState(...). If the cluster has other voters, move "
          + files
          + " and the log directory away instead, and join it again";
    }
    return lastIndex == 0
        ? "; give the log directory that belongs to it, or found a new cluster on this"
            + " data with bootstrapFromState(...)"
        : "; the log has lost entries or is an older copy. Restore it, or remove this"
            + " member and add it again under a new id with empty directories. A sole voter"
            + " needs an empty log directory and bootstrapFromState(...) instead";
  }
}
