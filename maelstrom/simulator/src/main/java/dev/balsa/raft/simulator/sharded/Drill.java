// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.time.SeededRandom;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An operator's recovery from more than the fault budget allows. A drill stops the workload, lets
 * the cluster settle, and ends the run with its own checks: a shard whose data still exists must
 * serve it, and every other state must have an exit.
 */
@NullMarked
public enum Drill {
  RESTORED_SNAPSHOTS,
  FORCED_RECOVERY,
  UNMOUNTED_START,
  DISK_UNDER_SMALL_SHARD,
  CREATE_ON_DEAD_HOST,
  IDLE_WITH_SLOW_CLOCK,
  LOST_QUORUM,
  LOST_MOVE_TARGET,
  RESTORED_LEFTOVER,
  SHARD_FROM_BACKUP,
  CLUSTER_FROM_BACKUP;

  /** Null if another drill has ended the run. */
  public @Nullable Runnable begin(Deployment<?> world, SeededRandom random) {
    if (world.isDrill) {
      return null;
    }
    DrillOperator operator = new DrillOperator(world, random);
    if (operator.takeOver()) {
      Drills drills = new Drills(world, operator, random);
      world.note("drill", 0, toString());
      switch (this) {
        case RESTORED_SNAPSHOTS -> drills.restoreSnapshots();
        case FORCED_RECOVERY -> drills.force();
        case UNMOUNTED_START -> drills.startUnmounted();
        case DISK_UNDER_SMALL_SHARD -> drills.replaceDiskUnderSmallShard();
        case CREATE_ON_DEAD_HOST -> drills.createOnDeadHost();
        case IDLE_WITH_SLOW_CLOCK -> drills.idleWithSlowClock();
        case LOST_QUORUM -> drills.loseQuorum();
        case LOST_MOVE_TARGET -> drills.loseMoveTarget();
        case RESTORED_LEFTOVER -> drills.restoreLeftover();
        case SHARD_FROM_BACKUP -> drills.loseBackedUpShard();
        case CLUSTER_FROM_BACKUP -> drills.restoreCluster();
      }
      new Remedies(world, operator, drills.backups).apply(drills.touched, drills.afterRecovery);
    }
    return Fault.BY_ITSELF;
  }
}
