// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.FetchRequest;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.testkit.SafetyViolation;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Corrupt entries in the model: the data of any durable entry can be lost while its term and index
 * stay, across crashes too, until a member with an intact copy supplies it. Both are arguments of
 * {@link Input#REPAIR}: the entry's index, or {@link #COPY}.
 */
final class Corruption {
  /** An intact copy of the corrupt entry is stored. */
  static final int COPY = 255;

  private Corruption() {}

  /** The arguments that are possible for this member. */
  static void forEach(Member member, List<Member> all, boolean mayCorrupt, IntConsumer visitor) {
    EntryId corrupt = member.disk().corrupt();
    if (corrupt == null && mayCorrupt) {
      for (Entry entry : member.disk().image().entries()) {
        if (entry.index() <= member.node().status().durableIndex()
            && member.view().holdsIntact(entry.id())) {
          visitor.accept((int) entry.index());
        }
      }
    } else if (corrupt != null && all.stream().anyMatch(at -> at.disk().holdsIntact(corrupt))) {
      visitor.accept(COPY);
    }
  }

  static String describe(int argument) {
    return argument == COPY ? "stores a copy" : "finds corruption at " + argument;
  }

  static void apply(int argument, HostedNode node, FullLog disk, FullLog view, Bounds bounds) {
    EntryId corrupt = argument == COPY ? null : disk.image().entry(argument).id();
    disk.corrupt(corrupt);
    view.corrupt(corrupt);
    report(node, disk, bounds);
  }

  /** Null if the write has none. */
  static EntryId firstCommand(Persist write) {
    return write.entries().stream()
        .filter(entry -> entry.type() == EntryType.NORMAL)
        .map(Entry::id)
        .findFirst()
        .orElse(null);
  }

  private static boolean isTorn(FullLog log, Bounds bounds) {
    return bounds.tears()
        && log.corrupt() != null
        && log.image().entry(log.corrupt().index()).type() == EntryType.NORMAL;
  }

  /** Does what a host does when the log engine's marks have changed. */
  static void report(HostedNode node, FullLog disk, Bounds bounds) {
    EntryId corrupt = disk.corrupt();
    node.setCorruptEntries(corrupt == null ? List.of() : List.of(corrupt), corrupt != null);
    node.setTornEntries(isTorn(disk, bounds) ? List.of(corrupt) : List.of(), bounds.tears());
    for (long consumer = 0; corrupt == null && consumer <= 4; consumer++) {
      // Ends the reads that met the entry.
      node.onFetched(new FetchRequest(consumer, new IndexRange(1, 0), 1), List.of());
    }
  }

  /** Answers with the entries before a corrupt one, and not at all if that is the first. */
  static void read(HostedNode node, FullLog disk, FetchRequest request) {
    List<Entry> found = disk.image().read(request.range(), request.maxBytes());
    List<Entry> intact = found.stream().takeWhile(at -> !at.id().equals(disk.corrupt())).toList();
    if (found.isEmpty() || !intact.isEmpty()) {
      node.onFetched(request, intact);
    }
  }

  /** What every other member would be answered if it asked this one for an entry that is gone. */
  static List<Message> offers(Status status, SnapshotMetadata snapshot, int members) {
    return IntStream.rangeClosed(1, members)
        .filter(id -> id != status.self().id())
        .mapToObj(id -> new Route(status.self(), TestNode.memberId(id)))
        .<Message>map(to -> new RepairResponse(to, status.hardState().term(), List.of(), snapshot))
        .toList();
  }

  /** Checks a Ready of a member whose state machine was given everything up to {@code given}. */
  static void check(Ready ready, Status status, FullLog view, long given, Bounds bounds) {
    EntryId corrupt = view.corrupt();
    if (corrupt == null || corrupt.index() <= Math.max(given, status.snapshotIndex())) {
      return;
    }
    boolean mayCampaign = isTorn(view, bounds) && status.role() != RoleType.LEADER;
    if (status.role() != RoleType.FOLLOWER && !mayCampaign) {
      throw new SafetyViolation("Corrupt Entry: is " + status.role() + " without " + corrupt);
    }
    for (Message message : ready.messagesAfterPersist()) {
      if (message instanceof AppendEntriesResponse answer
          && !answer.rejected()
          && answer.index() >= corrupt.index()) {
        throw new SafetyViolation("Corrupt Entry: acknowledges " + corrupt);
      }
    }
  }
}
