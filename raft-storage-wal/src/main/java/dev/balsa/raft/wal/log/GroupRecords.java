// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.log;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.BatchBuffer;
import dev.balsa.raft.wal.format.Payloads;
import dev.balsa.raft.wal.format.RecordType;
import dev.balsa.raft.wal.segment.SegmentWriter;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns what a Ready asks to be written into records, and changes the group's state in step with
 * them. Used by the log worker's thread.
 */
public final class GroupRecords {
  private static final Logger LOG = LoggerFactory.getLogger(GroupRecords.class);

  private final WalConfig config;
  private final SegmentWriter writer;
  private final AtomicLong tornTruncations = new AtomicLong();

  public GroupRecords(WalConfig config, SegmentWriter writer) {
    this.config = config;
    this.writer = writer;
  }

  /**
   * Plans the records of one write. Each changes the group's state only after it was added, for
   * asking for room may begin a segment, whose head repeats the state. Should a batch end in
   * between, because the write is too long for one, a crash there may not harm either: so the hard
   * state comes before the entries, that none is there without its term; and behind the truncation,
   * or its commit index would stand for what is replaced.
   */
  public void add(long id, GroupLog group, Persist persist, boolean syncs) throws WalException {
    if (persist.reset() != null) {
      byte[] payload = Payloads.ofSnapshot(persist.reset());
      EntryId installed = persist.reset().id();
      writer
          .batchFor(payload.length)
          .add(RecordType.RESET, id, installed.index(), installed.term(), payload);
      group.reset(persist.reset());
    }
    truncate(id, group, persist.entries());
    HardState hardState = persist.hardState() == null ? group.hardState() : persist.hardState();
    if (persist.hardState() != null || group.hardStateWaits()) {
      if (syncs) {
        byte[] vote = Payloads.ofVote(hardState.votedFor());
        writer
            .batchFor(vote.length)
            .add(RecordType.HARD_STATE, id, hardState.commit(), hardState.term(), vote);
      }
      group.hardState(hardState, !syncs);
    }
    List<Entry> entries = persist.entries();
    int added = 0;
    while (added < entries.size()) {
      added = addToBatch(id, group, entries, added);
    }
    if (persist.compaction() != null) {
      SnapshotMetadata snapshot = persist.compaction().snapshot();
      long firstIndex = persist.compaction().firstIndex();
      byte[] payload = Payloads.ofCompaction(snapshot, firstIndex);
      writer
          .batchFor(payload.length)
          .add(RecordType.COMPACT, id, snapshot.index(), snapshot.id().term(), payload);
      group.compact(snapshot, firstIndex);
    }
  }

  /** Plans the one record that creates or deletes a group. */
  public void add(GroupChange change, Groups groups) {
    long id = change.group();
    SnapshotMetadata first = change.first();
    if (first == null) {
      Tombstone tombstone = groups.tombstoneAfterDeletion(id);
      Groups.addTombstone(writer.batchFor(Long.BYTES), id, tombstone);
      groups.delete(id, tombstone);
    } else {
      byte[] payload = Payloads.ofSnapshot(first);
      writer
          .batchFor(payload.length)
          .add(RecordType.BOOTSTRAP, id, first.index(), first.id().term(), payload);
      groups.begin(id, first);
    }
  }

  /** Removes what these entries take the place of. */
  private void truncate(long id, GroupLog group, List<Entry> entries) throws WalException {
    if (!entries.isEmpty() && entries.get(0).index() <= group.lastIndex()) {
      // Logged before the entries that take the place, so that recovery never meets an entry out of
      // turn, and an old suffix cannot come back.
      EntryId newLast = group.truncationTo(entries.get(0).index() - 1);
      writer
          .batchFor(0)
          .add(RecordType.TRUNCATE, id, newLast.index(), newLast.term(), Payloads.NONE);
      if (group.hasTornAfter(newLast.index())) {
        tornTruncations.incrementAndGet();
        LOG.warn(
            "{}: group {} drops its entries {} to {}, because a crash left one of them incomplete and the leader has no copy; the incomplete write is kept in a *.torn file there",
            config.directory(),
            id,
            newLast.index() + 1,
            group.lastIndex());
      }
      group.truncate(newLast);
    }
  }

  /** How many truncations have removed a torn entry. For any thread. */
  public long tornTruncations() {
    return tornTruncations.get();
  }

  /**
   * Adds what goes into one batch, and then tells the group of it, before a next batch begins a
   * segment.
   *
   * @param from the first entry, by its place in the list
   * @return the place after the last one that was added
   */
  private int addToBatch(long id, GroupLog group, List<Entry> entries, int from)
      throws WalException {
    Entry entry = entries.get(from);
    requireSound(entry);
    BatchBuffer batch = writer.batchFor(entry.data().length);
    long position = batch.add(RecordType.ENTRY, id, entry);
    int to = from + 1;
    while (to < entries.size() && writer.takesMore(entries.get(to).data().length)) {
      entry = entries.get(to);
      requireSound(entry);
      batch.add(RecordType.ENTRY, id, entry);
      to++;
    }
    group.append(entries, from, to, position);
    return to;
  }

  private void requireSound(Entry entry) throws WalException {
    if (entry.data().length > config.maxEntryBytes()) {
      throw new WalException(
          "entry "
              + entry
              + " is over this log's limit of "
              + config.maxEntryBytes()
              + " bytes; raise maxEntryBytes to what the leader has, and start again");
    }
    if (!entry.intact()) {
      throw new WalException(
          "entry " + entry + " does not match its checksum: this machine's memory is failing");
    }
  }
}
