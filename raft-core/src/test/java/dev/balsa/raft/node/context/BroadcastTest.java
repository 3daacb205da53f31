// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.sched.Mailbox;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BroadcastTest {
  private final Broadcast broadcast = new Broadcast();
  private final List<String> events = new ArrayList<>();

  private Mailbox subscribe(String loop) {
    Mailbox mailbox = new Mailbox();
    Object recorder =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Broadcast.Receiver.class},
            (proxy, method, arguments) -> events.add(loop + " " + method.getName()));
    broadcast.subscribe(mailbox, (Broadcast.Receiver) recorder);
    return mailbox;
  }

  @Test
  void aLoopVisitsItsGroupsOnceHoweverManyWritesPassedTheBudget() {
    Mailbox fast = subscribe("fast");
    Mailbox slow = subscribe("slow");
    for (int round = 0; round < 2; round++) {
      for (int write = 0; write < 1_000; write++) {
        broadcast.postBudgetExceeded();
      }
      fast.runAll();
    }
    slow.runAll();
    assertThat(events)
        .containsExactly("fast onBudgetExceeded", "fast onBudgetExceeded", "slow onBudgetExceeded");
  }
}
