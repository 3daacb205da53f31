// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import com.google.protobuf.MessageLite;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.load.Source;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Failure;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.buffer.ByteBuf;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Charges one gRPC call to its connection's account: the stream, each request from its length
 * prefix on, and each response until it is written to the socket. It refuses input that is too
 * large, malformed or over the budget before the service sees it.
 *
 * <p>A streaming call is ready only when all that it sent has been written. A service that sends
 * one message each time therefore holds one message, however slowly the client reads.
 *
 * <p><b>Threads.</b> Input arrives on the connection's event loop. Any thread may send.
 */
@NullMarked
final class MeteredCall<I, O> extends SimpleForwardingServerCall<I, O> {
  private static final Context.Key<MeteredCall<?, ?>> CURRENT = Context.key("call");
  private static final Metadata.Key<String> TRACEPARENT =
      Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);
  private static final int STREAM_BYTES = 4 << 10;
  private static final int FRAME_BYTES = 128;
  private static final int PREFIX_BYTES = 5;

  final ServerConnection connection;

  /** Of a unary call, or empty. That of a stream would put all its requests into one trace. */
  String traceparent = "";

  private final MemoryBudget.Account account;
  private final RequestReader<I> reader;
  private final boolean isUnary;

  /** What each message was charged that has arrived in full, but is not parsed yet. */
  private final Queue<Long> arrived = new ArrayDeque<>(1);

  private Consumer<Failure> onRefusal = this::closeWith;

  /** Runs once a second, on the connection's event loop. */
  Runnable onSecond = () -> {};

  // The message that is arriving.
  private int prefixBytes;
  private long missingBytes;
  private long arrivingBytes;

  private boolean isRefused;
  private boolean isHalfClosed;

  // Guarded by this.
  private long held;
  private long reserved;
  private long unsent;
  private long parkedBytes;
  private boolean isClosed;
  private volatile boolean isEnded;

  @SuppressWarnings("unchecked") // a call has no method that takes or returns a request
  private MeteredCall(ServerCall<InputStream, O> call, RequestReader<I> reader) {
    super((ServerCall<I, O>) call);
    this.connection = ServerConnection.ofStartingCall();
    this.account = connection.account;
    this.reader = reader;
    this.isUnary = call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
  }

  /** The call whose service method or listener is running. */
  static MeteredCall<?, ?> current() {
    return CURRENT.get();
  }

  /** The same service, with each call metered. */
  static ServerServiceDefinition meter(ServerServiceDefinition service, int maxMessageBytes) {
    var metered = ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
    service.getMethods().forEach(method -> metered.addMethod(meter(method, maxMessageBytes)));
    return metered.build();
  }

  private static <I, O> ServerMethodDefinition<InputStream, O> meter(
      ServerMethodDefinition<I, O> method, int maxMessageBytes) {
    MethodDescriptor<I, O> typed = method.getMethodDescriptor();
    RequestReader<I> reader = new RequestReader<>(typed, maxMessageBytes);
    return ServerMethodDefinition.create(
        typed.toBuilder(RequestReader.UNPARSED, typed.getResponseMarshaller()).build(),
        (call, headers) ->
            new MeteredCall<>(call, reader).start(method.getServerCallHandler(), headers));
  }

  private Listener<InputStream> start(ServerCallHandler<I, O> service, Metadata headers) {
    // gRPC keeps the headers until the call ends.
    if (!tryHold("a call", STREAM_BYTES + RequestReader.heapBytes(headers))) {
      return new Listener<>() {};
    }
    connection.attach(this);
    traceparent = isUnary ? Objects.requireNonNullElse(headers.get(TRACEPARENT), "") : "";
    setOnReadyThreshold(1);
    Listener<I> listener =
        Contexts.interceptCall(Context.current().withValue(CURRENT, this), this, headers, service);
    return new Listener<>() {
      @Override
      public void onMessage(InputStream bytes) {
        I request = isRefused ? null : parse(bytes);
        if (request != null) {
          listener.onMessage(request);
        }
      }

      @Override
      public void onHalfClose() {
        // This starts a unary method, which must not run after its refusal.
        if (!isRefused) {
          isHalfClosed = true;
          listener.onHalfClose();
        }
      }

      @Override
      public void onReady() {
        releaseWritten();
        listener.onReady();
      }

      @Override
      public void onCancel() {
        listener.onCancel();
      }

      @Override
      public void onComplete() {
        listener.onComplete();
      }
    };
  }

  /** Replaces what happens when input is refused; by default the call ends at once. */
  void setOnRefusal(Consumer<Failure> handler) {
    onRefusal = handler;
  }

  /** Charges a DATA frame; false if it must be dropped. */
  boolean admit(ByteBuf frame, boolean isLast) {
    if (isRefused || !(frame.isReadable() || isLast)) {
      return false;
    }
    for (int at = frame.readerIndex(); at < frame.writerIndex(); ) {
      long more = FRAME_BYTES;
      while (prefixBytes < PREFIX_BYTES && at < frame.writerIndex()) {
        // The prefix is a flag and the message's length.
        missingBytes = prefixBytes == 0 ? 0 : missingBytes << 8 | frame.getUnsignedByte(at);
        at++;
        more += ++prefixBytes == PREFIX_BYTES ? missingBytes : 0;
      }
      boolean hasLength = prefixBytes == PREFIX_BYTES;
      if (hasLength && missingBytes > reader.maxBytes) {
        refuse(reader.tooLarge(missingBytes + " bytes"));
        return false;
      }
      if (!account.tryChargeInput(more)) {
        refuse(Failures.of(account.refuseInput(arrivingBytes, more)));
        return false;
      }
      adopt(more, false);
      arrivingBytes += more;
      int taken = (int) Math.min(missingBytes, frame.writerIndex() - at);
      at += taken;
      missingBytes -= taken;
      if (hasLength && missingBytes == 0) {
        arrived.add(arrivingBytes);
        arrivingBytes = 0;
        prefixBytes = 0;
      }
    }
    return true;
  }

  private @Nullable I parse(InputStream message) {
    long charged = Objects.requireNonNullElse(arrived.poll(), 0L);
    connection.onMoved(charged);
    try {
      byte[] bytes = reader.read(message);
      // A single request stays until its call ends. A pipeline charges its requests itself.
      long kept = reader.isStream ? 0 : reader.heapBytes(bytes);
      // Only the difference: a request that has arrived must not compete for its memory again.
      if (kept > charged && !tryHold("the request", kept - charged)) {
        return null;
      }
      charged = Math.max(0, charged - kept);
      return reader.parse(bytes);
    } catch (RequestRefusedException e) {
      refuse(Failures.of(e));
      return null;
    } finally {
      release(charged);
    }
  }

  private boolean tryHold(String what, long bytes) {
    if (!account.tryChargeInput(bytes)) {
      refuse(account.refusal(what, bytes));
      return false;
    }
    adopt(bytes, false);
    return true;
  }

  /** Drops all input that the service has not seen. */
  void refuse(Failure failure) {
    if (!isRefused) {
      isRefused = true;
      connection.meters.onFailure(failure);
      if (isData()) {
        connection.meters.onCallEnded(Calls.Kind.COMMAND, failure, 0);
      }
      onRefusal.accept(failure);
    }
  }

  /**
   * A plain gRPC client has no back pressure of its own, so a refusal for load says how to get it.
   */
  StatusRuntimeException statusOf(Failure failure) {
    if (delegate() instanceof HttpCall http) {
      http.failure = failure;
    }
    boolean needsAdvice = isUnary && isData() && failure.getReason().equals("OVERLOADED");
    return Failures.toStatus(
        needsAdvice
            ? failure.toBuilder()
                .setDetail(failure.getDetail() + GrpcConnection.BURST_ADVICE)
                .build()
            : failure);
  }

  private boolean isData() {
    return DataGrpc.SERVICE_NAME.equals(getMethodDescriptor().getServiceName());
  }

  void closeWith(Failure failure) {
    StatusRuntimeException error = statusOf(failure);
    close(error.getStatus(), Objects.requireNonNull(error.getTrailers()));
  }

  /** Takes over charged bytes of the account, and releases them when the call ends. */
  synchronized void adopt(long bytes, boolean isForNextMessage) {
    if (isEnded) {
      account.release(bytes);
    } else {
      held += bytes;
      reserved += isForNextMessage ? bytes : 0;
    }
  }

  /** Counts adopted bytes toward the next message, so that they are released once it is written. */
  synchronized void assignToNextMessage(long bytes) {
    reserved += bytes;
  }

  /** Charges the next message before it is built, if it fits. */
  boolean tryReserve(long bytes) {
    boolean fits = account.tryCharge(bytes);
    if (fits) {
      adopt(bytes, true);
    }
    return fits;
  }

  /** Charges what was not reserved for the message, even beyond the budget. */
  @Override
  public synchronized void sendMessage(O message) {
    if (isClosed || isEnded) {
      return;
    }
    long uncovered = Math.max(0, ((MessageLite) message).getSerializedSize() - reserved);
    account.charge(uncovered);
    held += uncovered;
    unsent += reserved + uncovered;
    reserved = 0;
    super.sendMessage(message);
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!isClosed) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!isClosed) {
      isClosed = true;
      // The response to an ended call was dropped, and gRPC would log an OK without one as a bug.
      super.close(isEnded ? Status.CANCELLED : status, trailers);
    }
  }

  private synchronized void releaseWritten() {
    if (!isUnary && isReady()) {
      connection.onMoved(unsent);
      release(unsent);
      unsent = 0;
    }
  }

  private synchronized void release(long bytes) {
    if (!isEnded) {
      held -= bytes;
      account.release(bytes);
    }
  }

  /** What a running unary call holds for its stream and its request; 0 for a pipeline. */
  synchronized long unaryBytes() {
    return isUnary ? held : 0;
  }

  /** Stops charging that to the account, because the limits of watches now count it. */
  synchronized void releaseUnaryBytes() {
    parkedBytes = unaryBytes();
    release(parkedBytes);
  }

  /**
   * Charges an ended watch again, because a client that does not read keeps its stream open. A few
   * stay free, so that watches that end together leave the budget to their answers.
   */
  synchronized void restoreUnaryBytes() {
    if (parkedBytes > 0 && connection.hasManyCalls()) {
      account.charge(parkedBytes);
      adopt(parkedBytes, false);
    }
  }

  /** What only the client can free. A unary call that is running waits for the server. */
  synchronized long bytesWaitingForClient() {
    return isUnary && isHalfClosed && !isClosed ? 0 : held;
  }

  /** The time until a unary call's deadline. That of a pipeline is no single request's. */
  long timeoutNanos() {
    Deadline deadline = isUnary ? Context.current().getDeadline() : null;
    return deadline == null ? Source.NO_TIMEOUT : deadline.timeRemaining(TimeUnit.NANOSECONDS);
  }

  /** Whether the stream has closed, so that no response can reach the client. */
  boolean isEnded() {
    return isEnded;
  }

  /** The stream has closed, and gRPC has dropped its buffers. */
  synchronized void end() {
    connection.onMoved(held);
    release(held);
    isEnded = true;
  }
}
