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
import dev.balsa.raft.spi.SkipId;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Writes and prints tombstones and {@code member.state}, in a directory that {@link LogProgram}
 * created.
 *
 * <p>Arguments: {@code write DIR GROUP} deletes GROUP and readmits GROUP + 1, and {@code print DIR}
 * prints that. {@code unfinished DIR GROUP} prints the unfinished skips, repairs and restores, and
 * replaces them by some of GROUP and the three groups after it.
 */
public final class DirectoryProgram {
  private static final int LAST_GROUP = 99;

  private DirectoryProgram() {}

  public static void main(String[] arguments) throws IOException {
    try (Wal wal = Wal.open(LogProgram.config(arguments[1]))) {
      switch (arguments[0]) {
        case "write" -> write(wal, Long.parseLong(arguments[2]));
        case "unfinished" -> replaceUnfinished(wal, Long.parseLong(arguments[2]));
        default -> print(wal);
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

  private static void replaceUnfinished(Wal wal, long group) throws IOException {
    DirectoryState state = wal.directoryState();
    printUnfinished(state);
    List<DirectoryState.Skip> skips =
        List.of(
            new DirectoryState.Skip(group, new SkipId(-7, 8, 9), false),
            new DirectoryState.Skip(group + 1, new SkipId(4, 5, 6), true));
    wal.store(
        state
            .skipping(skips)
            .withdrawing(List.of(group + 2), "finding " + group)
            .superseded(List.of(group + 3))
            .onceOutdated()
            .restoring(true));
  }

  private static void printUnfinished(DirectoryState state) {
    for (DirectoryState.Skip skip : state.skips()) {
      SkipId id = skip.entry();
      System.out.printf(
          "group %d skips %d/%d/%d, decided %b%n",
          skip.group(), id.founding(), id.term(), id.index(), skip.isDecided());
    }
    System.out.printf(
        "%s: withdrawn %s, superseded %s, outdated %b, restoring %b%n",
        state.finding(),
        state.withdrawnGroups(),
        state.supersededGroups(),
        state.wasOutdated(),
        state.isRestoring());
  }
}
