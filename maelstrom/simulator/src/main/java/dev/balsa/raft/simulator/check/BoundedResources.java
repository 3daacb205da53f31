// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.trace.TraceEvent;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * Nothing grows without limit, however long a fault lasts: what clients wait for, what a leader has
 * not committed, what one message carries, the entries in memory, the open files.
 */
public final class BoundedResources {
  /**
   * Beside a reader for each segment: the segment that is written, the next one and a spare; a
   * snapshot that is taken, one that is fetched and one that is restored.
   */
  private static final int OTHER_FILES = 6;

  /** The commands that a leader has taken and not committed. */
  private static final class Uncommitted {
    private final ArrayDeque<Entry> entries = new ArrayDeque<>();
    private long bytes;
  }

  private final Verdict verdict;
  private final NodeOptions options;
  private final PerMember<Uncommitted> uncommitted = new PerMember<>();

  public BoundedResources(Verdict verdict, NodeOptions options) {
    this.verdict = verdict;
    this.options = options;
  }

  public void onRoleChanged(Observed member, NodeView before, TraceEvent.RoleChanged now) {
    if (now.role() == RoleType.LEADER) {
      uncommitted.put(member, new Uncommitted());
    }
  }

  public void onAppended(Observed member, NodeView before, Entry entry) {
    if (entry.type() == EntryType.NO_OP && before.lastId().term() == entry.term()) {
      verdict.violated(
          Property.BOUNDED_RESOURCES,
          member + " appends " + entry.id() + ", which is empty and opens no term");
    }
    if (!before.isLeader() || entry.type() != EntryType.NORMAL) {
      return;
    }
    Uncommitted own = uncommitted.get(member);
    own.entries.add(entry);
    own.bytes += entry.bytes();
    while (!own.entries.isEmpty() && own.entries.peek().index() <= before.commit()) {
      own.bytes -= own.entries.remove().bytes();
    }
    // One command, or one batch, is taken whatever its size: else it never would be.
    if (own.entries.size() > 1) {
      long bound = Math.max(options.maxUncommittedBytes(), options.maxBytesPerAppend());
      require(member, own.bytes, bound, "bytes of uncommitted commands");
    }
  }

  public void onSaid(Observed member, NodeView view, Message message) {
    if (message instanceof AppendEntries append && append.entries().size() > 1) {
      long bytes = 0;
      for (Entry entry : append.entries()) {
        bytes += entry.bytes();
      }
      require(member, bytes, options.maxBytesPerAppend(), "bytes in one append");
    }
  }

  public void onPersisted(Observed member, NodeView before, TraceEvent.Persisted now) {
    // What is not durable has no other place.
    if (now.durableIndex() == before.lastIndex()) {
      require(member, now.cachedBytes(), options.entryCacheBytes(), "bytes of entries in memory");
    }
  }

  /** So many proposals and reads have been let in by this member, and have not ended. */
  public void onWaiting(Observed member, int requests) {
    require(member, requests, options.inboxCapacity(), "requests that wait");
  }

  /**
   * This member has so many files open, apart from snapshots that it sends.
   *
   * @param segments counts the segments of its log
   */
  public void onOpenFiles(Observed member, int files, LongSupplier segments) {
    if (files > OTHER_FILES) {
      require(member, files, OTHER_FILES + segments.getAsLong(), "open files");
    }
  }

  private void require(Observed member, long found, long bound, String what) {
    if (found > bound) {
      verdict.violated(
          Property.BOUNDED_RESOURCES, member + " has " + found + " " + what + "; at most " + bound);
    }
  }
}
