// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Membership;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.RequestBatch;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.ResponseBatch;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The server's end of a pipeline. It sends all responses that are ready as one message, and reads
 * no requests while the client does not read.
 *
 * <p><b>Threads.</b> Responses arrive on any thread. All other state belongs to one event loop.
 */
@NullMarked
final class ServerPipeline implements StreamObserver<RequestBatch> {
  private static final int MAX_UNSENT_BYTES = 32 << 20;

  private record Finished(long id, boolean isQuery, Supplier<Response> response) {}

  private final DataService service;
  private final Caller caller;
  private final ServerCallStreamObserver<ResponseBatch> out;
  private final Executor loop;
  private final Queue<Finished> ready = new ConcurrentLinkedQueue<>();
  private final Queue<Response> unsent = new ArrayDeque<>();
  private final AtomicBoolean isFlushDue = new AtomicBoolean();
  private @Nullable EntryId announcedHosts;
  private long unsentBytes;
  private int unanswered;
  private boolean isReading;
  private boolean isInputOver;
  private boolean isClosed;

  ServerPipeline(
      DataService service,
      Caller caller,
      ServerCallStreamObserver<ResponseBatch> out,
      Executor loop) {
    this.service = service;
    this.caller = caller;
    this.out = out;
    this.loop = loop;
  }

  ServerPipeline start() {
    out.disableAutoRequest();
    out.setOnCancelHandler(() -> Wire.post(loop, () -> isClosed = true));
    out.setOnReadyHandler(this::flushSoon);
    flushSoon();
    return this;
  }

  @Override
  public void onNext(RequestBatch batch) {
    Wire.post(loop, () -> run(batch));
  }

  private void run(RequestBatch batch) {
    if (batch.getRequestsCount() > Wire.MAX_BATCH) {
      isClosed = true;
      out.onError(
          Status.RESOURCE_EXHAUSTED
              .withDescription(
                  "a batch has %s requests, over the limit of %s; split it"
                      .formatted(batch.getRequestsCount(), Wire.MAX_BATCH))
              .asRuntimeException());
      return;
    }
    isReading = false;
    unanswered += batch.getRequestsCount();
    for (Request request : batch.getRequestsList()) {
      service.run(
          caller,
          request,
          response -> {
            ready.add(new Finished(request.getId(), request.hasQuery(), response));
            flushSoon();
          });
    }
    flushSoon();
  }

  @Override
  public void onError(Throwable cancelled) {
    // The cancel handler has run.
  }

  @Override
  public void onCompleted() {
    Wire.post(
        loop,
        () -> {
          isInputOver = true;
          flushSoon();
        });
  }

  private void flushSoon() {
    if (isFlushDue.compareAndSet(false, true)) {
      Wire.post(loop, this::flush);
    }
  }

  private void flush() {
    isFlushDue.set(false);
    if (isClosed) {
      ready.clear();
      return;
    }
    encodeReady();
    while (out.isReady() && (announcedHosts == null || !unsent.isEmpty())) {
      out.onNext(nextBatch());
    }
    if (isInputOver && unanswered == 0) {
      isClosed = true;
      out.onCompleted();
    } else if (!isReading && out.isReady()) {
      isReading = true;
      out.request(1);
    }
  }

  private void encodeReady() {
    while (!ready.isEmpty()) {
      Finished next = ready.remove();
      // Answers for a slow reader must not fill the heap. Only a query can be refused after it ran.
      Response response =
          next.isQuery() && unsentBytes >= MAX_UNSENT_BYTES
              ? DataService.failed(
                  next.id(),
                  Failures.refused(
                      "OVERLOADED",
                      "%s bytes of responses wait for this client (at most %s); send fewer queries at once"
                          .formatted(unsentBytes, MAX_UNSENT_BYTES)))
              : next.response().get();
      unsentBytes += response.getSerializedSize();
      unsent.add(response);
    }
  }

  private ResponseBatch nextBatch() {
    ResponseBatch.Builder batch =
        ResponseBatch.newBuilder()
            .setMaxMessageBytes(service.maxMessageBytes)
            .setFoundingId(service.groups.foundingId());
    Membership hosts = service.groups.hosts();
    if (!hosts.id().equals(announcedHosts)) {
      announcedHosts = hosts.id();
      hosts.members().forEach(host -> host.clientAddress().ifPresent(batch::addHosts));
    }
    for (int bytes = 0; bytes < Wire.RESPONSE_BATCH_BYTES && !unsent.isEmpty(); unanswered--) {
      Response response = unsent.remove();
      unsentBytes -= response.getSerializedSize();
      bytes += response.getSerializedSize();
      batch.addResponses(response);
    }
    return batch.build();
  }
}
