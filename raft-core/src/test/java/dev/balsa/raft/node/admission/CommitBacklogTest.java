// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The request timeout is 50 ticks, and each batch has 16 KiB. */
class CommitBacklogTest {
  private long now;
  private long appended;
  private long committed;
  private int refused;
  private final CommitBacklog backlog = new CommitBacklog(() -> now, 50);

  private void offer(int ticks, int perTick) {
    for (long end = now + ticks; now < end; now++) {
      for (int i = 0; i < perTick; i++) {
        if (backlog.admits()) {
          backlog.onAppended(1, ++appended, 16 << 10);
        } else {
          refused++;
        }
      }
    }
  }

  private void commit(long batches) {
    committed = Math.min(appended, committed + batches);
    backlog.onCommitted(committed);
  }

  @Test
  void nothingIsRefusedWhileTheSendWindowOpens() {
    for (long window = 4; window <= 4096; window *= 4) {
      offer(4, 100);
      commit(window);
    }
    assertThat(refused).isZero();
  }

  @Test
  void theExcessIsRefusedOnceTheWindowStopsGrowing() {
    for (long window = 4; window <= 4096; window *= 4) {
      offer(4, 100);
      commit(Math.min(window, 64));
    }
    assertThat(refused).isPositive();
  }

  /** The link carries one batch per tick, and clients offer twenty. */
  private void overload(int ticks) {
    for (int tick = 0; tick < ticks; tick++) {
      offer(1, 20);
      commit(1);
    }
  }

  @Test
  void aBacklogThatDrainsDuringOverloadAdmitsOnlyWhatCommitsInTime() {
    overload(400);
    while (committed < appended) {
      offer(1, 0);
      commit(1);
    }
    long before = committed;
    for (int tick = 0; tick < 200; tick++) {
      overload(1);
      assertThat(appended - committed).as("ticks that the last command waits").isLessThan(50);
    }
    assertThat(committed - before).as("ticks in which the link was busy").isEqualTo(200);
  }

  @Test
  void refusalsEndAsSoonAsTheLinkIsFastAgain() {
    overload(400);
    for (int tick = 0; tick < 100; tick++) {
      if (tick == 2) {
        refused = 0;
      }
      commit(appended);
      offer(1, 200);
    }
    assertThat(refused).isZero();
  }

  @Test
  void aRouteThatGotLongerDuringAnIdleTimeIsNotTakenForAQueue() {
    offer(1, 1);
    commit(1);
    offer(30, 0);
    offer(12, 1);
    // One stall begins overload, which has to end although each command takes 12 ticks.
    for (int tick = 0; tick < 200; tick++) {
      if (tick < 10 || tick > 50) {
        commit(Math.max(1, appended - 11 - committed));
      }
      if (tick == 100) {
        assertThat(refused).isPositive();
        refused = 0;
      }
      offer(1, 1);
    }
    assertThat(refused).isZero();
  }
}
