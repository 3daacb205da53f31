// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.machine.RangeCursor;
import dev.balsa.examples.kv.machine.RangeQuery;
import dev.balsa.examples.kv.machine.RequestChecks;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.proto.RangeStreamResponse;
import dev.balsa.examples.kv.server.memory.CallBudget;
import dev.balsa.examples.kv.server.memory.ResponseSize;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.examples.kv.store.State;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends a range in chunks, as fast as the client reads them and the response budget allows.
 *
 * <p><b>Threads.</b> Any thread wakes it. Each chunk is one background task, so that streams take
 * turns, and a waiting stream holds no thread.
 */
@NullMarked
final class RangeStream {
  private final ServiceContext context;
  private final RangeRequest request;
  private final @Nullable Caller caller;
  private final ServerCallStreamObserver<RangeStreamResponse> client;
  private final CallBudget budget = CallBudget.current();

  /**
   * Wake-ups that no task has handled. Starts at 1, so that none runs before the state is fresh.
   */
  private final AtomicInteger wakeUps = new AtomicInteger(1);

  private @Nullable RangeCursor cursor;

  /** The size of the next chunk if there was no memory for it, otherwise 0. */
  private long awaitedBytes;

  private boolean isDone;

  private RangeStream(
      ServiceContext context,
      RangeRequest request,
      @Nullable Caller caller,
      ServerCallStreamObserver<RangeStreamResponse> client) {
    this.context = context;
    this.request = request;
    this.caller = caller;
    this.client = client;
  }

  /** To be called within the service's method. */
  static void serve(
      ServiceContext context,
      RangeRequest request,
      ServerCallStreamObserver<RangeStreamResponse> client) {
    try {
      RequestChecks.check(request);
      if (!RangeQuery.needsNoSort(request)) {
        client.onError(unsupported("custom sort orders"));
      } else if (RangeQuery.isFiltered(request)) {
        client.onError(unsupported("revision filters"));
      } else {
        new RangeStream(context, request, context.callers().current(), client).start();
      }
    } catch (RequestException e) {
      ServiceContext.fail(client, e.error());
    }
  }

  private static Exception unsupported(String what) {
    return Status.UNIMPLEMENTED
        .withDescription("RangeStream does not support " + what)
        .asException();
  }

  private void start() {
    client.setOnReadyHandler(this::wake);
    client.setOnCancelHandler(this::wake);
    if (request.getSerializable()) {
      schedule();
    } else {
      context.whenFresh(client, this::schedule);
    }
  }

  private void wake() {
    if (wakeUps.getAndIncrement() == 0) {
      schedule();
    }
  }

  private void schedule() {
    context.inBackground(client, this::step);
  }

  /** The last step leaves its wake-ups unhandled, so that no other follows. */
  private void step() {
    int handled = wakeUps.get();
    if (client.isCancelled()) {
      // Closing the call releases the memory of its request at once.
      client.onError(Status.CANCELLED.asException());
      return;
    }
    try {
      boolean isSent = maybeSendChunk();
      if (isDone) {
        client.onCompleted();
      } else if (isSent || wakeUps.addAndGet(-handled) > 0) {
        schedule();
      }
    } catch (RequestException e) {
      ServiceContext.fail(client, e.error());
    }
  }

  /** Returns false if the stream must wait for its ready handler. */
  private boolean maybeSendChunk() throws RequestException {
    if (!client.isReady() || !budget.tryReserveResponse(awaitedBytes)) {
      return false;
    }
    State state = context.machine().state();
    // For each chunk, because a slow stream can outlast the permission.
    context.access(caller).check(request);
    if (cursor == null) {
      cursor = new RangeCursor(request, state);
      context.machine().operations().ranges.increment();
    }
    Result.Range chunk = cursor.peek(state);
    awaitedBytes = ResponseSize.bytes(chunk);
    if (!budget.tryReserveResponse(awaitedBytes)) {
      return false;
    }
    awaitedBytes = 0;
    isDone = !cursor.advance(chunk);
    RangeResponse response =
        isDone
            ? Replies.range(chunk, context.header(chunk.revision()))
            : Replies.keys(chunk).build();
    client.onNext(RangeStreamResponse.newBuilder().setRangeResponse(response).build());
    return true;
  }
}
