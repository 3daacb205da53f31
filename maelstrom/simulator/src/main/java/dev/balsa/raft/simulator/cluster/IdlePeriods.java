// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Leaves a shard without requests for some seconds, so that it sleeps while faults go on. If the
 * faults end meanwhile, it gets no request until it has a leader and has caught up by itself: a
 * request would wake it and hide a lost wake-up from the liveness check.
 */
@NullMarked
final class IdlePeriods {
  private final SeededRandom chance;
  private final Focus focus;
  private long stepsLeft;

  IdlePeriods(SeededRandom chance, Focus focus) {
    this.focus = focus;
    this.chance = chance;
  }

  boolean isIdle() {
    return stepsLeft > 0;
  }

  /** In a run with rounds: whether the shard gets requests until the next step. */
  void set(boolean isIdle) {
    stepsLeft = isIdle ? 1 : 0;
  }

  /** One step of the shard's operator; {@code isOpen} while faults are injected. */
  void advance(boolean isOpen, List<ShardReplica> replicas) {
    if (!isOpen) {
      stepsLeft = isIdle() && !SleepLiveness.haveOneLeader(replicas) ? 1 : 0;
    } else if (isIdle()) {
      stepsLeft--;
    } else if (chance.oneIn(focus.idleOneIn)) {
      stepsLeft = chance.between(5, focus.maxIdleSteps);
    }
  }
}
