// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HeldWakeUpsTest {
  private final Mailbox mailbox = new Mailbox();
  private final AtomicInteger wakeUps = new AtomicInteger();

  @BeforeEach
  void holdAndAdd() {
    mailbox.onWork(wakeUps::incrementAndGet);
    mailbox.holdWakeUps();
    add();
  }

  private void add() {
    mailbox.add(Task.of(() -> {}));
  }

  @Test
  void aBatchCostsOneWakeUpAtItsEnd() {
    add();
    assertThat(wakeUps).hasValue(0);
    mailbox.releaseWakeUps();
    assertThat(wakeUps).hasValue(1);
    assertThat(mailbox.runAll()).isEqualTo(2);
    add();
    assertThat(wakeUps).hasValue(2);
  }

  @Test
  void aStuckHolderDelaysNoOtherThreadsTask() {
    CompletableFuture.runAsync(this::add, task -> new Thread(task).start()).join();
    assertThat(wakeUps).hasValue(1);
  }
}
