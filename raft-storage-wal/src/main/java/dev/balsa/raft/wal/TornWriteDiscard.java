// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static dev.balsa.raft.model.GatedFeature.WITHDRAWALS;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.wal.fs.RehearsalFileSystem;
import dev.balsa.raft.wal.recovery.TornWrite;
import dev.balsa.raft.wal.segment.StateFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Discards a {@link TornWrite} as a whole, where it cannot stay in the log as marked entries.
 *
 * <p><b>Threads.</b> One at a time, with the directory's lock.
 */
@NullMarked
final class TornWriteDiscard {
  private final WalConfig config;
  private final TornWrite write;
  private final LogIdentity identity;

  /** The groups in which another member may rely on what the write held. */
  private final Set<Long> shared = new TreeSet<>();

  /** Whether no release that ignores withdrawn groups can run on this directory. */
  private boolean canWithdraw;

  private TornWriteDiscard(WalConfig config, TornWrite write, Wal without) throws IOException {
    this.config = config;
    this.write = write;
    this.identity = without.identity();
    for (long group : without.storedGroups()) {
      for (Membership each : membershipsInForce(Objects.requireNonNull(without.recover(group)))) {
        canWithdraw |= WITHDRAWALS.isOn(each.featureLevel());
        if (each.members().size() != 1 || !each.contains(identity.member().id())) {
          shared.add(group);
        }
      }
    }
  }

  /** Changes nothing. Null unless a rehearsal shows that the log opens without the write. */
  static @Nullable TornWriteDiscard plan(
      WalConfig config, TornWrite write, @Nullable LogIdentity expected) throws IOException {
    WalConfig rehearsal =
        config
            .withFileSystem(new RehearsalFileSystem(config.fileSystem()))
            .withSpareExecutor(task -> {});
    write.discardIn(rehearsal.fileSystem());
    // The trailer is the only proof that the batch before it was synced. Without it, corruption of
    // that batch would pass for a torn write too.
    if (TornWrite.find(rehearsal) != null) {
      return null;
    }
    try (Wal without = LogOpener.open(rehearsal, expected, false)) {
      return new TornWriteDiscard(config, write, without);
    } catch (StateLostException | WalException e) {
      return null;
    }
  }

  /** The last committed configuration, and all later ones. */
  private static List<Membership> membershipsInForce(RecoveredLog log) {
    List<Membership> found = new ArrayList<>(List.of(log.snapshot().membership()));
    for (Entry entry : log.configurations()) {
      if (entry.index() > log.snapshot().index()) {
        if (entry.index() <= log.hardState().commit()) {
          found.clear();
        }
        found.add(MembershipCodec.decode(entry.id(), entry.data()));
      }
    }
    return found;
  }

  /** Whether {@link #withdrawAndDiscard} is safe, for a caller that does or does not obey it. */
  boolean isSafe(boolean obeysWithdrawals) {
    return shared.isEmpty() || (obeysWithdrawals && canWithdraw);
  }

  /**
   * The write may have been synced, with a vote or with entries that were acknowledged. So no
   * replica takes part again until it has compared its log with its peers'.
   */
  void withdrawAndDiscard() throws IOException {
    keep();
    if (!shared.isEmpty()) {
      DirectoryState state = StateFile.stateOf(config, identity);
      Set<Long> groups = new TreeSet<>(state.withdrawnGroups());
      groups.addAll(shared);
      String finding =
          state.finding().isEmpty()
              ? "its last write before a crash was incomplete, as after a power cut, and was discarded"
              : state.finding();
      // Durable first: once the write is gone, only this keeps the replicas from voting.
      StateFile.of(identity, state.withdrawing(groups, finding)).write(config);
    }
    remove();
  }

  void discard() throws IOException {
    keep();
    remove();
  }

  private void keep() throws IOException {
    try {
      write.keep();
    } catch (IOException e) {
      throw new WalException(
          write + ", and cannot be kept in " + write.file() + ". Free disk space, and start again",
          e);
    }
  }

  private void remove() throws IOException {
    write.warn("it is discarded, and its bytes are kept in " + write.file());
    write.discardIn(config.fileSystem());
  }
}
