// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Aims a power cut between the two syncs of a write that holds a configuration: after the sync of
 * its body, and before that of its trailer.
 */
@NullMarked
public final class CutBetweenSyncs {
  private enum Stage {
    IDLE,
    SUBMITTED,
    BODY_SYNCED
  }

  private Stage stage = Stage.IDLE;
  private Operation target = Operation.FORCE;
  private BooleanSupplier isArmed = () -> false;

  /** Cuts once, at the write or the sync of the trailer, if the condition still holds by then. */
  public void arm(Operation at, BooleanSupplier condition) {
    target = at;
    isArmed = condition;
  }

  void onSubmit(List<GroupWrite> writes) {
    boolean isHit =
        isArmed.getAsBoolean()
            && writes.stream()
                .flatMap(write -> write.persist().entries().stream())
                .anyMatch(entry -> entry.type() == EntryType.CONFIGURATION);
    stage = isHit ? Stage.SUBMITTED : Stage.IDLE;
  }

  void onWriteAbandoned() {
    stage = Stage.IDLE;
  }

  /** To be called before each I/O of the log. Returns whether the power fails in it. */
  boolean strikesAt(Operation operation) {
    if (stage == Stage.BODY_SYNCED && operation == target && isArmed.getAsBoolean()) {
      stage = Stage.IDLE;
      isArmed = () -> false;
      return true;
    }
    if (stage == Stage.SUBMITTED && operation == Operation.FORCE) {
      stage = Stage.BODY_SYNCED;
    }
    return false;
  }
}
