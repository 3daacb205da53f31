// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a replica is deleted only on its own group's proof: a committed configuration without
 * it, in a history that contains its own.
 *
 * <p>A restore can fork a group's log, so the committed entries are kept as a tree. The catalog is
 * not consulted.
 */
@NullMarked
final class DeletionChecker {
  /** A committed entry, and with its parents one history. */
  private static final class Node {
    final @Nullable Node parent;
    final long index;
    final Membership members;
    final boolean isCommand;
    final Map<Entry, Node> children = new LinkedHashMap<>();

    Node(@Nullable Node parent, long index, Membership members, boolean isCommand) {
      this.parent = parent;
      this.index = index;
      this.members = members;
      this.isCommand = isCommand;
    }
  }

  private record Key(Founding founding, EntryId id) {}

  private final Verdict verdict;
  private final long shard;
  private final Predicate<Entry> isCommand;

  /** Where a snapshot belongs. Of forks that share an id, the later one. */
  private final Map<Key, Node> nodes = new LinkedHashMap<>();

  /** By host: the last entry that its replica knows to be committed. */
  private final Map<Long, Node> heads = new TreeMap<>();

  /** The hosts whose replica the operator has asked to discard. */
  private final Set<Long> discarding = new TreeSet<>();

  /** {@code isCommand} distinguishes a client's entries from the library's own. */
  DeletionChecker(Verdict verdict, long shard, Predicate<Entry> isCommand) {
    this.verdict = verdict;
    this.shard = shard;
    this.isCommand = isCommand;
  }

  /** The host's log may be another one than before. */
  void forget(long host) {
    heads.remove(host);
  }

  /** The next deletion on this host needs no proof. */
  void onDiscarding(long host) {
    discarding.add(host);
  }

  /** The entries of this log are committed up to {@code commit}. */
  void onCommitted(long host, MemberLog log, long commit) {
    Node head = heads.get(host);
    SnapshotMetadata snapshot = log.snapshot();
    if (head == null || head.index < snapshot.index()) {
      head =
          nodes.computeIfAbsent(
              new Key(snapshot.membership().founding(), snapshot.id()),
              key -> new Node(null, snapshot.index(), snapshot.membership(), false));
    }
    while (head.index < Math.min(commit, log.lastIndex())) {
      head = child(head, log.entry(head.index + 1));
    }
    heads.put(host, head);
  }

  private Node child(Node parent, Entry entry) {
    Node child = parent.children.get(entry);
    if (child == null) {
      Membership members =
          entry.type() == EntryType.CONFIGURATION
              ? MembershipCodec.decode(entry.id(), entry.data())
              : parent.members;
      child = new Node(parent, entry.index(), members, isCommand.test(entry));
      parent.children.put(entry, child);
      nodes.put(new Key(members.founding(), entry.id()), child);
    }
    return child;
  }

  /**
   * A replica without any command has nothing to lose. Returns whether the deletion lacks proof,
   * and is excused only because the operator has asked for it.
   */
  boolean onDeleted(long host) {
    Node last = heads.remove(host);
    while (last != null && !last.isCommand) {
      last = last.parent;
    }
    boolean isRequested = discarding.remove(host);
    if (last == null || goesOnWithout(last, host)) {
      return false;
    }
    if (!isRequested) {
      verdict.violated(
          Property.DELETION,
          "host %s deletes its replica of shard %s, but no history that has its command at index %s has gone on without it"
              .formatted(host, shard, last.index));
    }
    return isRequested;
  }

  private static boolean goesOnWithout(Node from, long host) {
    ArrayDeque<Node> open = new ArrayDeque<>(List.of(from));
    while (!open.isEmpty()) {
      Node node = open.remove();
      if (node.children.isEmpty() && !node.members.contains(host)) {
        return true;
      }
      open.addAll(node.children.values());
    }
    return false;
  }
}
