// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.storage;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.FetchRequest;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.CorruptDataException;
import java.io.IOException;
import java.util.List;

/**
 * One group's entries that are not in memory any more: read by the fetch worker, handed back to the
 * core by the loop.
 */
public final class ColdReads {
  private static final int MAX_UNMARKED = 10;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final Retries retries;
  private final Runnable onCorrupt;

  /** How many reads in a row have met corruption that the log engine has not marked. */
  private int unmarked;

  public ColdReads(
      HostContext context, GroupHandle group, GroupCore core, Retries retries, Runnable onCorrupt) {
    this.onCorrupt = onCorrupt;
    this.retries = retries;
    this.context = context;
    this.group = group;
    this.core = core;
  }

  /** The core asks for these. Called by the loop. */
  public void fetch(List<FetchRequest> requests) {
    for (int i = 0; i < requests.size(); i++) {
      FetchRequest request = requests.get(i);
      fetch(request, 0);
    }
  }

  private void fetch(FetchRequest request, int failures) {
    context.fetches.add(Task.of(() -> read(request, failures)));
  }

  /** Called by the fetch worker. */
  private void read(FetchRequest request, int failures) {
    try {
      List<Entry> entries = context.storage.read(group.id(), request.range(), request.maxBytes());
      group.post(
          () -> {
            unmarked = 0;
            onRead(request, entries);
          });
    } catch (IOException e) {
      group.post(() -> onFailed(request, failures + 1, e));
    }
  }

  private void onRead(FetchRequest request, List<Entry> entries) {

    core.onFetched(request, entries);
  }

  private void onFailed(FetchRequest request, int failures, IOException cause) {
    Status now = core.status();
    boolean isStillThere =
        now.firstIndex() <= request.range().first() && now.last().index() >= request.range().last();
    if (!isStillThere) {
      // Compacted or replaced while the read was under way.
      onRead(request, List.of());
    } else if (cause instanceof CorruptDataException && mayBeRepaired()) {
      onCorrupt.run();
      // The core asks again if it still needs them; by then they may be repaired.
      retries.after(context.options.heartbeatTicks(), () -> onRead(request, List.of()));
    } else if (Retries.mayPass(cause, failures)) {
      retries.add(cause, failures, () -> fetch(request, failures));
    } else {
      group.health().fail("entries " + request.range() + " could not be read", cause);
    }
  }

  /** Only marked entries are repaired. A mark may be gone because its repair has just ended. */
  private boolean mayBeRepaired() {
    unmarked = context.storage.corruptEntries(group.id()).isEmpty() ? unmarked + 1 : 0;
    return unmarked < MAX_UNMARKED;
  }
}
