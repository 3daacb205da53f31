// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.MachineControl;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds record shapes that are newer than the last snapshot or flush, so that a changed binary
 * fails at its start and does not misread the commands before them.
 *
 * <p><b>Threads.</b> The one that starts the group.
 */
@NullMarked
final class LoggedShapes {

  private static final int READ_BYTES = 1 << 20;

  private LoggedShapes() {}

  /** Throws if the log above {@code applied} has shapes that this binary conflicts with. */
  static void check(
      HostContext context,
      long id,
      @Nullable MachineControl control,
      long applied,
      RecoveredLog log)
      throws IOException {
    MachineControl.Settings settings =
        control == null ? null : control.settingsControl().orElse(null);
    if (settings == null || !settings.hasShapes()) {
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
}
