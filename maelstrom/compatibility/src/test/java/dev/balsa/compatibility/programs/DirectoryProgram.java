// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Writes and prints tombstones and {@code member.state}, in a directory that {@link LogProgram}
 * created. It may use only the API of c2f0d16d.
 *
 * <p>Arguments: {@code write DIR GROUP}, which deletes GROUP and readmits GROUP + 1, or {@code
 * print DIR}.
 */
public final class DirectoryProgram {
  private static final int LAST_GROUP = 99;

  private DirectoryProgram() {}

  public static void main(String[] arguments) throws IOException {
    try (Wal wal = Wal.open(LogProgram.config(arguments[1]))) {
      if (arguments[0].equals("write")) {
        write(wal, Long.parseLong(arguments[2]));
      } else {
        print(wal);
      }
    }
  }

  private static void write(Wal wal, long group) throws IOException {
    createAndDelete(wal, group);
    createAndDelete(wal, group + 1);
    change(wal, GroupChange.readmit(group + 1));
    wal.store(
        wal.directoryState()
            .started(Map.of(group, -group))
            .replacing(List.of(group))
            .refused(HandshakeRefusal.OLDER_COPY, "finding " + group)
            .unrepairable());
  }

  /** Leaves a tombstone whose term is above that of its last entry. */
  private static void createAndDelete(Wal wal, long group) throws IOException {
    wal.bootstrap(group, SnapshotMetadata.bootstrap(Members.of("1=a:7001").membership()));
    List<Entry> entries = List.of(Entry.noOp(new EntryId(2, 1)));
    Persist persist = new Persist(null, entries, new HardState(300, 1, 1), null, true);
    wal.write(List.of(new GroupWrite(group, persist)));
    change(wal, GroupChange.delete(group));
  }

  private static void change(Wal wal, GroupChange change) throws IOException {
    LogEngine.Submission submission = wal.submitChanges(List.of(change));
    while (!submission.advance()) {
      // Each call takes one step.
    }
  }

  private static void print(Wal wal) throws IOException {
    for (long group = 1; group <= LAST_GROUP; group++) {
      Tombstone tombstone = wal.tombstone(group);
      if (tombstone != null) {
        System.out.printf(
            "group %d ended in term %d at %d/%d, %s%n",
            group,
            tombstone.term(),
            tombstone.last().term(),
            tombstone.last().index(),
            wal.isDeleted(group)
                ? "deleted"
                : "readmitted in term " + wal.recover(group).hardState().term());
      }
    }
    DirectoryState state = wal.directoryState();
    System.out.printf(
        "%s: %s, repairable %b, replacement %b, former groups %s, boot marks %s%n",
        state.refusal(),
        state.finding(),
        state.isRepairable(),
        state.isReplacement(),
        state.formerGroups(),
        state.bootMarks());
  }
}
