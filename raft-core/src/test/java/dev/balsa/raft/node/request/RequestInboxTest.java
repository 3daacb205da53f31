// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.Preemption;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.sched.Signal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RequestInboxTest {
  private final Mailbox signals = new Mailbox();
  private final OpenFutures open = new OpenFutures();
  private final RequestInbox inbox = new RequestInbox(open, new Signal(signals, () -> {})::raise);
  private final List<Request<?>> taken = new ArrayList<>();

  private Request<?> add() {
    Request<?> request = new SnapshotAsk(new RequestGate(9, 0), new CompletableFuture<>());
    inbox.add(request);
    return request;
  }

  @Test
  void requestsOverTheLimitKeepTheirOrder() {
    List<Request<?>> added = new ArrayList<>(List.of(add(), add(), add()));
    assertThat(inbox.drain(taken::add, 2)).isEqualTo(2);
    added.add(add());
    assertThat(inbox.isEmpty()).isFalse();
    assertThat(inbox.drain(taken::add, 2)).isEqualTo(2);
    assertThat(taken).isEqualTo(added);
    assertThat(inbox.isEmpty()).isTrue();
  }

  @Test
  void aHandlerThatThrowsLosesNoOtherRequest() {
    add();
    Request<?> second = add();
    assertThatThrownBy(
            () ->
                inbox.drain(
                    request -> {
                      throw new IllegalStateException("broken");
                    },
                    9))
        .hasMessage("broken");
    inbox.drain(taken::add, 9);
    assertThat(taken).containsExactly(second);
  }

  /** The loop may empty the inbox for another reason while the signal still waits. */
  @Test
  void theSignalIsQueuedOnce() {
    add();
    inbox.drain(taken::add, 9);
    add();
    assertThat(signals.takeAll().next).isNull();
  }

  @Test
  void anAbortEndsEveryRequestWhereverItWaits() {
    List<Request<?>> added = new ArrayList<>(List.of(add(), add()));
    inbox.drain(taken::add, 1);
    added.add(add());
    inbox.refuseAll(Runnable::run);
    open.abort(Runnable::run);
    assertThat(added).allMatch(request -> request.future().isCompletedExceptionally());
  }

  @Test
  void aRequestThatIsAddedWhileAnotherThreadClosesTheInboxIsRefused() throws Exception {
    try (Preemption preemption = new Preemption()) {
      Request<?> early = add();
      preemption.runToPoint(
          () ->
              inbox.refuseAll(
                  refusal -> {
                    preemption.point();
                    refusal.run();
                  }));

      Request<?> late = add();
      preemption.resume();

      assertThat(early.future()).isCompletedExceptionally();
      assertThat(late.future()).isCompletedExceptionally();
    }
  }
}
