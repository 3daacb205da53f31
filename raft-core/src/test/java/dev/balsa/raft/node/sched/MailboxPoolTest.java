// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The pool's scheduling, on one thread: a task that runs another worker stands for one that blocks.
 */
class MailboxPoolTest {
  private final MailboxPool pool = new MailboxPool();
  private final Mailbox a = pool.newMailbox();
  private final Mailbox b = pool.newMailbox();
  private final MailboxPool.Worker first = pool.newWorker();
  private final MailboxPool.Worker second = pool.newWorker();
  private final List<String> done = new ArrayList<>();

  private void add(Mailbox mailbox, String... names) {
    for (String name : names) {
      mailbox.add(Task.of(() -> done.add(name)));
    }
  }

  private void drain(MailboxPool.Worker worker) {
    boolean hasRun = true;
    while (hasRun) {
      hasRun = worker.runNext();
    }
  }

  @Test
  void mailboxesTakeTurns() {
    add(a, "a1", "a2", "a3");
    add(b, "b1", "b2");
    drain(first);
    assertThat(done).containsExactly("a1", "b1", "a2", "b2", "a3");
  }

  @Test
  void aRunningTaskHoldsBackOnlyItsMailboxAndBarriers() {
    a.add(
        Task.of(
            () -> {
              add(pool.barriers(), "barrier");
              add(a, "a2");
              add(b, "b1", "b2");
              drain(second);
              done.add("a1");
            }));
    first.runNext();
    drain(second);
    assertThat(done).containsExactly("b1", "b2", "a1", "a2", "barrier");
  }

  @Test
  void newWorkWakesAFreeWorkerAndNotTheBusyOne() {
    List<String> woken = new ArrayList<>();
    first.onWork(() -> woken.add("first"));
    second.onWork(() -> woken.add("second"));
    a.add(
        Task.of(
            () -> {
              first.runNext();
              add(b, "b1");
              add(pool.newMailbox(), "c1");
              done.addAll(woken);
            }));
    woken.clear();
    // The first was woken, but the second takes the task, and the first finds nothing.
    second.runNext();
    assertThat(done).containsExactly("first");
  }

  @Test
  void aWorkerAsksToRunAgainWhileWorkIsLeft() {
    add(a, "a1", "a2");
    first.onWork(() -> done.add("woken"));
    first.runNext();
    first.runNext();
    assertThat(done).containsExactly("a1", "woken", "a2");
  }

  @Test
  void aTaskThatThrowsDoesNotStopItsMailbox() {
    a.add(
        Task.of(
            () -> {
              throw new IllegalStateException("broken on purpose");
            }));
    add(a, "a2");
    assertThatThrownBy(first::runNext).hasMessage("broken on purpose");
    drain(second);
    assertThat(done).containsExactly("a2");
  }

  @Test
  void mailboxesWithOneKeyRunOneTaskAtATime() {
    MailboxPool keyed = new MailboxPool();
    MailboxPool.Worker first = keyed.newWorker();
    MailboxPool.Worker second = keyed.newWorker();
    List<String> order = new ArrayList<>();
    keyed
        .mailboxOf(7)
        .add(
            Task.of(
                () -> {
                  keyed.mailboxOf(7).add(Task.of(() -> order.add("same key")));
                  keyed.mailboxOf(8).add(Task.of(() -> order.add("other key")));
                  assertThat(second.runNext()).isTrue();
                  assertThat(second.runNext()).isFalse();
                  order.add("first");
                }));

    assertThat(first.runNext()).isTrue();
    assertThat(second.runNext()).isTrue();
    assertThat(order).containsExactly("other key", "first", "same key");
  }
}
