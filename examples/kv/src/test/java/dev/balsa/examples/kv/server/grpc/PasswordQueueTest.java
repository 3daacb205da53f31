// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.proto.AuthenticateRequest;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PasswordQueueTest {
  private final List<Runnable> waiting = new ArrayList<>();
  private final List<Status.Code> errors = new ArrayList<>();
  private final AtomicInteger done = new AtomicInteger();

  private void submit(PasswordQueue queue, Context call, int passwordBytes) {
    queue.submit(
        call,
        AuthenticateRequest.newBuilder().setPassword("p".repeat(passwordBytes)).build(),
        new StreamObserver<Object>() {
          @Override
          public void onNext(Object reply) {}

          @Override
          public void onError(Throwable failure) {
            errors.add(Status.fromThrowable(failure).getCode());
          }

          @Override
          public void onCompleted() {}
        },
        done::incrementAndGet);
  }

  @Test
  void aThousandLoginsWaitAndMoreAreRefused() throws InterruptedException {
    ThreadPoolExecutor threads = PasswordQueue.threads(1);
    Semaphore busy = new Semaphore(0);
    threads.execute(busy::acquireUninterruptibly);
    PasswordQueue queue = new PasswordQueue(threads);
    for (int i = 0; i < 1_025; i++) {
      submit(queue, Context.ROOT, 20);
    }
    busy.release();
    threads.shutdown();
    assertThat(threads.awaitTermination(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(done).hasValue(1_024);
    assertThat(errors).containsExactly(Status.Code.RESOURCE_EXHAUSTED);
  }

  @Test
  void largeRequestsAreBoundedInBytesAndLeaveRoomForSmallOnes() {
    PasswordQueue queue = new PasswordQueue(waiting::add);
    for (int bytes : new int[] {2_000_000, 2_000_000, 2_000_000, 20}) {
      submit(queue, Context.ROOT, bytes);
    }
    assertThat(waiting).hasSize(3);
    waiting.get(0).run();
    submit(queue, Context.ROOT, 2_000_000);
    assertThat(errors).containsExactly(Status.Code.RESOURCE_EXHAUSTED);
  }

  @Test
  void aCancelledCallIsNotHashed() {
    try (Context.CancellableContext call = Context.ROOT.withCancellation()) {
      submit(new PasswordQueue(waiting::add), call, 20);
    }
    waiting.get(0).run();
    assertThat(done).hasValue(0);
  }
}
