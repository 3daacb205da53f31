// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.inspect.GroupReport;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The readable part of one group's log in a stopped member's directory: a snapshot and the entries
 * that follow it without a gap.
 *
 * @param last the last readable entry
 * @param membership the latest configuration up to there, committed or not
 * @param terms the term from each index on, beginning with the snapshot's
 */
@NullMarked
record OfflineGroup(
    long id,
    HardState hardState,
    SnapshotMetadata snapshot,
    EntryId last,
    Membership membership,
    NavigableMap<Long, Long> terms,
    Reader reader) {
  /** Reads the entries of one group. */
  interface Reader {
    /** Some consecutive entries from this index on; empty if that one is missing or corrupt. */
    List<Entry> read(long index) throws IOException;
  }

  /** Receives consecutive entries. */
  interface Sink {
    void accept(List<Entry> entries) throws IOException;
  }

  /** Reads from this snapshot on, as far as possible. */
  static OfflineGroup scan(long id, HardState hardState, SnapshotMetadata snapshot, Reader reader)
      throws IOException {
    EntryId last = snapshot.id();
    Membership membership = snapshot.membership();
    NavigableMap<Long, Long> terms = new TreeMap<>(Map.of(last.index(), last.term()));
    // A snapshot that was received and never recorded may contradict the log.
    List<Entry> at = snapshot.index() == 0 ? List.of() : reader.read(snapshot.index());
    boolean connects = at.isEmpty() || at.get(0).id().equals(last);
    while (connects) {
      List<Entry> entries = reader.read(last.index() + 1);
      connects = !entries.isEmpty() && entries.get(0).term() >= last.term();
      for (Entry entry : connects ? entries : List.<Entry>of()) {
        if (entry.term() != last.term()) {
          terms.put(entry.index(), entry.term());
        }
        last = entry.id();
        if (entry.type() == EntryType.CONFIGURATION) {
          membership = MembershipCodec.decode(last, entry.data());
        }
      }
    }
    return new OfflineGroup(id, hardState, snapshot, last, membership, terms, reader);
  }

  /** Passes on all entries after the snapshot, in order. */
  void forEach(Sink sink) throws IOException {
    for (long next = snapshot.index() + 1; next <= last.index(); ) {
      List<Entry> entries = reader.read(next);
      if (entries.isEmpty()) {
        throw new WalException(
            "entry " + next + " of group " + id + " could be read only once; check the disk");
      }
      sink.accept(entries);
      next += entries.size();
    }
  }

  /** Whether this log visibly lacks the last entry that the other knows as committed. No I/O. */
  boolean lacksCommitOf(OfflineGroup other) {
    long commit =
        Math.max(other.snapshot.index(), Math.min(other.hardState.commit(), other.last.index()));
    Map.Entry<Long, Long> own = terms.floorEntry(commit);
    Map.Entry<Long, Long> theirs = other.terms.floorEntry(commit);
    return commit > last.index()
        || (own != null && theirs != null && !own.getValue().equals(theirs.getValue()));
  }

  GroupReport report() {
    return new GroupReport(id, hardState, snapshot.id(), snapshot.index() + 1, last);
  }
}
