// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PausableMailboxTest {
  private final List<String> ran = new ArrayList<>();
  private final Mailbox shared = new Mailbox();
  private final Mailbox worker = new Mailbox();
  private final PausableMailbox own = new PausableMailbox(shared);

  private Task task(String name) {
    return Task.of(() -> ran.add(name));
  }

  private Task slow(String name) {
    return Task.of(() -> own.runAside(worker, () -> ran.add(name), () -> ran.add("then")));
  }

  @Test
  void onlyItsOwnTasksWaitForASlowCallAndKeepTheirOrder() {
    own.add(slow("first"));
    own.add(slow("second"));
    own.add(task("a"));
    shared.add(task("other"));
    shared.runAll();
    assertThat(ran).containsExactly("other");

    own.add(task("b"));
    for (int i = 0; i < 2; i++) {
      worker.runAll();
      shared.runAll();
    }
    assertThat(ran).containsExactly("other", "first", "then", "second", "then", "a", "b");
  }

  @Test
  void heldTasksRunAfterOneThatThrows() {
    own.add(slow("slow"));
    own.add(
        Task.of(
            () -> {
              throw new IllegalStateException("broken");
            }));
    own.add(task("a"));
    shared.runAll();
    worker.runAll();
    own.add(task("b"));

    assertThatThrownBy(shared::runAll).hasMessage("broken");
    shared.runAll();
    shared.runAll();
    assertThat(ran).containsExactly("slow", "then", "a", "b");
  }
}
