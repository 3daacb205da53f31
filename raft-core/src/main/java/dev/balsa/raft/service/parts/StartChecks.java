// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.parts;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.SettingsControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.CorruptDataException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses to start a group that its typed state machine could not run.
 *
 * <p><b>Threads.</b> The one that starts the group.
 */
@NullMarked
public final class StartChecks {

  private static final int READ_BYTES = 1 << 20;

  private StartChecks() {}

  /**
   * Throws if the log above {@code applied} has record shapes that this binary conflicts with. A
   * changed binary then fails at its start, and does not misread the commands before those shapes.
   */
  public static void requireFittingShapes(
      HostContext context, long id, TypedControl control, long applied, RecoveredLog log)
      throws IOException {
    SettingsControl settings = control.settingsControl();
    if (!settings.hasShapes()) {
      return;
    }
    byte[] newest = null;
    try {
      for (long next = applied + 1; next <= log.lastIndex(); ) {
        List<Entry> entries =
            context.storage.read(id, new IndexRange(next, log.lastIndex()), READ_BYTES);
        if (entries.isEmpty()) {
          break;
        }
        for (Entry entry : entries) {
          if (entry.type() == EntryType.NORMAL && settings.carriesShapes(entry.data())) {
            newest = entry.data();
          }
        }
        next += entries.size();
      }
    } catch (CorruptDataException e) {
      // Repair fetches the entries again, and the machine checks them when it applies them.
    }
    if (newest != null) {
      settings.checkShapes(newest);
    }
  }

  /**
   * Refuses to found a group that could never take a command. One of several founders may only have
   * lost its disk, and will then receive tables that were imported; there the leader decides.
   */
  public static void requireWorkingMigrations(long id, TypedControl control, RecoveredLog log)
      throws IOException {
    MigrationControl migrations = control.migrationControl();
    if (log.lastIndex() == 0
        && log.snapshot().membership().members().size() == 1
        && migrations.awaitsFirstRaise()) {
      String failure = migrations.trialFailure(control.supportedVersion());
      if (failure != null) {
        throw new IOException(
            "cannot found group %s, because its migrations fail: %s. Correct them, and start again"
                .formatted(id, failure));
      }
    }
  }
}
