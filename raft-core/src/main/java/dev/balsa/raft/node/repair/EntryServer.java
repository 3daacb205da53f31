// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.repair;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RepairRequest;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Answers peers that ask for copies of their corrupt entries. Any member may answer, in any role
 * and term: entries with equal term and index are equal (paper, section 5.3).
 *
 * <p><b>Threads.</b> The loop's; the fetch worker reads the entries.
 */
@NullMarked
final class EntryServer {
  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final GroupSnapshots snapshots;
  private final Runnable afterRead;

  /** The peers whose request is being read. Further ones are dropped, and the peer repeats them. */
  private final Set<Long> serving = new TreeSet<>();

  /** A read may find corruption here as well, which {@code afterRead} is to look for. */
  EntryServer(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      GroupSnapshots snapshots,
      Runnable afterRead) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.snapshots = snapshots;
    this.afterRead = afterRead;
  }

  /** A group without a leader listens to unknown peers, but its data is for members only. */
  static boolean isFromMember(Status status, Message message) {
    return isFromMember(status, status.membership(), message);
  }

  static boolean isFromMember(Status status, Membership membership, Message message) {
    Member sender = membership.member(message.from());
    return sender != null
        && sender.memberId().matches(message.route().from())
        && message.route().to().matches(status.self());
  }

  void onRequest(RepairRequest request) {
    if (isFromMember(core.status(), request) && serving.add(request.from())) {
      context.fetches.add(
          Task.of(
              () -> {
                List<Entry> found = read(request.entries());
                group.post(() -> answer(request, found));
              }));
    }
  }

  private List<Entry> read(List<EntryId> wanted) {
    List<Entry> found = new ArrayList<>();
    long bytes = 0;
    for (EntryId id : wanted) {
      Entry entry = read(id);
      if (entry != null) {
        bytes += entry.bytes();
        if (!found.isEmpty() && bytes > context.options.maxBytesPerAppend()) {
          break;
        }
        found.add(entry);
      }
    }
    return found;
  }

  private @Nullable Entry read(EntryId id) {
    if (id.index() < 1 || group.isOut()) {
      return null;
    }
    try {
      List<Entry> found =
          context.storage.read(group.id(), new IndexRange(id.index(), id.index()), 1);
      // Another term at this index is another entry.
      return !found.isEmpty() && found.get(0).id().equals(id) ? found.get(0) : null;
    } catch (IOException e) {
      // The peer asks again, and asks others.
      return null;
    }
  }

  private void answer(RepairRequest request, List<Entry> found) {
    serving.remove(request.from());
    afterRead.run();
    Status status = core.status();
    SnapshotMetadata snapshot = snapshots.supply().isAllowed() ? snapshots.servable() : null;
    Route route = Route.of(status, request.route().from());
    context.transport.send(
        group.id(), new RepairResponse(route, status.hardState().term(), found, snapshot));
    context.transport.flush();
  }
}
