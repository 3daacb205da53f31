// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Membership;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.RequestBatch;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.ResponseBatch;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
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
  private final DataService service;
  private final CallerIdentity caller;
  private final ServerCallStreamObserver<ResponseBatch> out;
  private final MeteredCall<?, ?> call;
  private final EventLoop loop;
  private final Queue<DataService.Exchange> ready = new ConcurrentLinkedQueue<>();
  private final Queue<DataService.Exchange> unsent = new ArrayDeque<>();
  private final Consumer<DataService.Exchange> onDone = this::onDone;
  private final AtomicBoolean isFlushDue = new AtomicBoolean();
  private @Nullable EntryId announcedHosts;

  /** Why the rest of the input was dropped. The call ends with it once the others are answered. */
  private @Nullable Failure refusal;

  private int unanswered;
  private boolean hasSentRecords;
  private boolean isReading;
  private boolean isInputOver;
  private boolean isClosed;

  ServerPipeline(
      DataService service,
      CallerIdentity caller,
      ServerCallStreamObserver<ResponseBatch> out,
      MeteredCall<?, ?> call) {
    this.service = service;
    this.caller = caller;
    this.out = out;
    this.call = call;
    this.loop = call.connection.loop();
  }

  ServerPipeline start() {
    out.disableAutoRequest();
    out.setOnCancelHandler(
        () -> {
          isClosed = true;
          dropUnsent();
          service.watches.cancelAll(call);
        });
    call.setOnRefusal(
        failure -> {
          refusal = failure;
          service.watches.cancelAll(call); // the refusal waits for every response
          onCompleted();
        });
    out.setOnReadyHandler(this::flushSoon);
    call.onSecond = this::maybeAnnounceHosts;
    flushSoon();
    return this;
  }

  /** An idle client gets no responses, and would otherwise never learn of new hosts. */
  private void maybeAnnounceHosts() {
    if (haveHostsChanged()) {
      flushSoon();
    }
  }

  private boolean haveHostsChanged() {
    return !service.groups.hosts().id().equals(announcedHosts);
  }

  @Override
  public void onNext(RequestBatch batch) {
    ServerConnection connection = call.connection;
    long bytes = (long) batch.getRequestsCount() * DataService.REQUEST_BYTES;
    if (!connection.account.tryChargeInput(bytes)) {
      call.refuse(connection.account.refusal("the batch", bytes));
      return;
    }
    isReading = false;
    unanswered += batch.getRequestsCount();
    long nowNanos = System.nanoTime();
    for (Request request : batch.getRequestsList()) {
      service.run(call, caller, request, nowNanos, onDone);
    }
    flushSoon();
  }

  private void onDone(DataService.Exchange exchange) {
    ready.add(exchange);
    flushSoon();
  }

  @Override
  public void onError(Throwable cancelled) {
    // The cancel handler has run.
  }

  @Override
  public void onCompleted() {
    isInputOver = true;
    flushSoon();
  }

  private void flushSoon() {
    if (isFlushDue.compareAndSet(false, true)) {
      Wire.post(loop, this::flush);
    }
  }

  private void flush() {
    isFlushDue.set(false);
    long charged = 0;
    for (var exchange = ready.poll(); exchange != null; exchange = ready.poll()) {
      exchange.maybeConvertToJson();
      charged += exchange.chargedBytes;
      unsent.add(exchange);
    }
    call.adopt(charged, false);
    if (isClosed) {
      dropUnsent();
      return;
    }
    // Before sending, which makes the call not ready until the batch is written.
    boolean isKeepingUp = out.isReady();
    if (isKeepingUp && (!unsent.isEmpty() || haveHostsChanged())) {
      out.onNext(nextBatch());
    }
    if (isInputOver && unanswered == 0) {
      isClosed = true;
      if (refusal == null) {
        out.onCompleted();
      } else {
        call.closeWith(refusal);
      }
    } else if (!isReading && isKeepingUp) {
      isReading = true;
      out.request(1);
    }
  }

  private void dropUnsent() {
    unsent.forEach(DataService.Exchange::dropValue);
    unsent.clear();
  }

  private ResponseBatch nextBatch() {
    ResponseBatch.Builder batch =
        ResponseBatch.newBuilder()
            .setMaxMessageBytes(service.maxMessageBytes)
            .setFoundingId(service.groups.foundingId())
            .setHasWaitingCommands(call.connection.hasWaitingCommands());
    Membership hosts = service.groups.hosts();
    if (!hosts.id().equals(announcedHosts)) {
      announcedHosts = hosts.id();
      hosts.members().forEach(host -> host.clientAddress().ifPresent(batch::addHosts));
      long self = service.groups.main().self().id();
      batch.setHostId(self).setHostAddress(hosts.clientAddress(self).orElse(""));
    }
    long nowNanos = System.nanoTime();
    long charged = 0;
    for (int bytes = 0; bytes < Wire.RESPONSE_BATCH_BYTES && !unsent.isEmpty(); unanswered--) {
      DataService.Exchange exchange = unsent.remove();
      if (exchange.isAuthorizedQuery && !hasSentRecords) {
        hasSentRecords = true;
        batch.setQueryRecords(service.queryRecords).setAnswerRecords(service.answerRecords);
      }
      Response response = exchange.toResponse(nowNanos);
      charged += exchange.chargedBytes;
      bytes += response.getSerializedSize();
      batch.addResponses(response);
    }
    call.assignToNextMessage(charged);
    return batch.build();
  }
}
