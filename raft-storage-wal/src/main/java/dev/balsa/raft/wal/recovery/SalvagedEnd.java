// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.recovery;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.format.RecordCopies.Copy;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.segment.DurableEnd;
import dev.balsa.raft.wal.segment.StateFile;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the end file says about a corrupt log. After a clean stop it gives the exact end and the
 * last records. Otherwise it is a lower bound: whatever destroyed the log up to there may have
 * destroyed later votes too, so a shorter log has lost its state.
 *
 * <p>Each method takes the last segment's header, and the boot epoch of the last readable start.
 */
@NullMarked
final class SalvagedEnd {
  private final @Nullable DurableEnd recorded;

  /** The same if the log has not been opened since a clean stop; null otherwise. */
  private final @Nullable DurableEnd exact;

  SalvagedEnd(WalConfig config, @Nullable DurableEnd recorded) throws IOException {
    this.recorded = recorded;
    this.exact =
        recorded != null && recorded.isClosed() && !hasLaterStart(config, recorded)
            ? recorded
            : null;
  }

  /** A release that ignores the end file may have run since, and all its writes may be lost. */
  private static boolean hasLaterStart(WalConfig config, DurableEnd recorded) throws IOException {
    StateFile stored = StateFile.readIfIntact(config);
    return stored != null
        && stored.member().incarnation() == recorded.segment().incarnation()
        && !stored.state().bootMarks().tailMap(recorded.bootEpoch() + 1).isEmpty();
  }

  /** The records of one of the last batches; null if they are absent or may not be used. */
  @Nullable Copy copyAt(SegmentHeader last, long bootEpoch, long position) {
    return exact != null && exact.describes(last, bootEpoch) ? exact.copies().get(position) : null;
  }

  /** Whether it is certain that nothing was written from this log position on. */
  boolean isExactly(SegmentHeader last, long bootEpoch, long position) {
    return exact != null && exact.describes(last, bootEpoch) && exact.position() == position;
  }

  /** Why the log that was replayed up to this position may not be complete; null if it is. */
  @Nullable String doubt(
      SegmentHeader last, long bootEpoch, long position, boolean isChainKnown, long digest) {
    if (recorded == null) {
      return null;
    }
    if (recorded.lossAfter(last, bootEpoch, position) != null) {
      return "the log ends at position "
          + position
          + " and was durable up to "
          + recorded.position();
    }
    // Restored segments of another history may have batches at the same positions.
    return isChainKnown && isExactly(last, bootEpoch, position) && digest != recorded.digest()
        ? "the batches are not those that the log held when it was closed"
        : null;
  }
}
