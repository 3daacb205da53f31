// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.StoredLog;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.node.storage.StoredConfigurations;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Summarizes a group's log without starting the group.
 *
 * <p><b>Threads.</b> Any; the log worker looks the group up, and the fetch worker reads entries.
 */
@NullMarked
record GroupInspector(HostContext context, LogWorker log, RunningGroups running) {
  private static final int MAX_CHECKSUMS = 16;

  void inspect(Operation<Optional<StoredLog>> operation, long index) {
    GroupLoop<?> group = running.find(operation.group);
    if (group == null) {
      log.changes().between(operation.guard(() -> lookUp(operation, index)));
    } else {
      Status status = group.status();
      finish(operation, status.membership(), status.last(), index);
    }
  }

  private void lookUp(Operation<Optional<StoredLog>> operation, long index) throws IOException {
    RecoveredLog stored = context.storage.recover(operation.group);
    if (stored == null) {
      operation.succeed(Optional.empty());
      return;
    }
    List<Membership> all = StoredConfigurations.of(stored);
    List<EntryId> runs = stored.termRuns();
    long term = (runs.isEmpty() ? stored.snapshot().id() : runs.get(runs.size() - 1)).term();
    finish(operation, all.get(all.size() - 1), new EntryId(term, stored.lastIndex()), index);
  }

  private void finish(
      Operation<Optional<StoredLog>> operation, Membership members, EntryId last, long index) {
    operation.on(
        context.fetches,
        () -> {
          List<Long> checksums = checksums(operation.group, Math.min(index, last.index()));
          operation.succeed(Optional.of(new StoredLog(members, last, checksums)));
        });
  }

  private List<Long> checksums(long group, long from) {
    List<Long> found = new ArrayList<>();
    for (long index = from; index > 0 && found.size() < MAX_CHECKSUMS; index--) {
      List<Entry> read;
      try {
        read = context.storage.read(group, new IndexRange(index, index), 1);
      } catch (IOException e) {
        break; // A corrupt replica must still be listed.
      }
      if (read.isEmpty()) {
        break;
      }
      found.add((read.get(0).id().term() << 32) | Integer.toUnsignedLong(read.get(0).crc()));
    }
    return List.copyOf(found);
  }
}
