// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.SkipId;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.util.List;

/**
 * Prints the parts of {@code member.state} that record unfinished skips, repairs and restores, and
 * then replaces them. It may use only the API of d34fcf15.
 *
 * <p>Arguments: {@code DIR GROUP}, for a directory that {@link LogProgram} created. The new state
 * names GROUP and the three groups after it.
 */
public final class Level3DirectoryProgram {
  private Level3DirectoryProgram() {}

  public static void main(String[] arguments) throws IOException {
    long group = Long.parseLong(arguments[1]);
    try (Wal wal = Wal.open(LogProgram.config(arguments[0]))) {
      DirectoryState state = wal.directoryState();
      print(state);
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
  }

  private static void print(DirectoryState state) {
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
