// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.inspect.RepairForecast;
import dev.balsa.raft.wal.inspect.RepairForecast.Outcome;
import dev.balsa.raft.wal.recovery.TornWrite;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Forecasts a start with repair on, by running it over files whose changes are forgotten. */
@NullMarked
final class RepairRehearsal {
  private static final String MARKED =
      "; its commands are fetched from a peer, or dropped if no voter has an intact copy";

  private RepairRehearsal() {}

  static RepairForecast run(WalConfig rehearsal) throws IOException {
    List<String> needed = new ArrayList<>();
    TornWrite write = TornWrite.find(rehearsal);
    boolean isInDoubt = write != null && write.isInDoubt();
    String torn = !isInDoubt ? "" : write + ", and nothing in it is missing";
    try (Wal wal = LogOpener.open(rehearsal.withRepair(true), null, false)) {
      DirectoryState state = wal.directoryState();
      if (state.refusal() != null) {
        String lost = "the directory lacks writes that it acknowledged (" + state.finding() + ")";
        return new RepairForecast(Outcome.STATE_LOST, List.of(lost));
      }
      for (long group : wal.storedGroups()) {
        if (state.withdrawnGroups().contains(group)) {
          needed.add("group " + group + ": the end of its log, which this replica may have lost");
        }
        EntryId snapshot = Objects.requireNonNull(wal.recover(group)).snapshot().id();
        List<EntryId> corrupt = new ArrayList<>(wal.corruptEntries(group));
        // The member needs no copy of an entry that its snapshot covers, only that snapshot.
        corrupt.removeIf(entry -> entry.index() <= snapshot.index());
        if (corrupt.removeAll(Set.copyOf(wal.tornEntries(group)))) {
          torn = (!isInDoubt ? "a write before an earlier start is incomplete" : write) + MARKED;
        }
        if (!corrupt.isEmpty()) {
          needed.add(
              "group "
                  + group
                  + ": corrupt entries: "
                  + corrupt.size()
                  + ", from index "
                  + corrupt.get(0).index()
                  + " to "
                  + corrupt.get(corrupt.size() - 1).index());
        }
        String problem = snapshot.index() == 0 ? null : problemOf(wal.snapshots(), group, snapshot);
        if (problem != null) {
          needed.add(
              "group " + group + ": the snapshot at index " + snapshot.index() + " is " + problem);
        }
      }
    } catch (StateLostException e) {
      boolean isOnlyLastWrite =
          write != null
              && LogOpener.identityWithout(write, rehearsal.withRepair(true), null) != null;
      String lost = isOnlyLastWrite ? LogReplacement.BROKEN_LAST_WRITE : e.getMessage();
      return new RepairForecast(Outcome.STATE_LOST, List.of(String.valueOf(lost)));
    } catch (WalException e) {
      return new RepairForecast(Outcome.STOPS, List.of(String.valueOf(e.getMessage())));
    }
    return new RepairForecast(needed.isEmpty() ? Outcome.OPENS : Outcome.NEEDS_PEERS, needed, torn);
  }

  private static @Nullable String problemOf(SnapshotStore store, long group, EntryId id)
      throws IOException {
    try (SnapshotStore.Source source = store.open(group, id)) {
      return source == null ? "missing" : null;
    } catch (CorruptDataException e) {
      return "corrupt";
    }
  }
}
