// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.server.grpc.WatchMessage;
import dev.balsa.examples.kv.server.memory.CallBudget;
import dev.balsa.examples.kv.server.memory.MemoryPool;
import dev.balsa.examples.kv.server.memory.MessageShape;
import dev.balsa.examples.kv.server.memory.OutboundMeter;
import dev.balsa.examples.kv.server.memory.ResponseSize;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC call whose requests, responses and state are charged to its connection.
 *
 * <p>"Too many requests" always means that the request was not executed. A unary call is refused so
 * only before its service has it, or by its service for a read.
 *
 * <p><b>Threads.</b> Frames, listener callbacks and {@link #wake}: the connection's event loop. All
 * else: any. Unlike a plain call it may be closed while its service still sends; the rest is
 * dropped.
 */
@NullMarked
public final class MeteredCall<Q, A> extends ServerCall<Q, A> implements CallBudget {
  /** What a parsed field takes at most. The first few are part of what every call is charged. */
  private static final int BYTES_PER_FIELD = 256;

  private static final int FREE_FIELDS = 16;

  /** A lock or election waiter keeps its name in several keys and ranges. */
  private static final int WAITER_COPIES = 5;

  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Longer than a proposal stays in flight at the default election timeout. */
  private static final long ABANDONED_SECONDS = 10;

  /** Below the 2 GiB at which protobuf's sizes overflow, by the error of an estimate. */
  private static final long MAX_RESPONSE_BYTES = 15L << 27;

  private record Waiter(long bytes, Runnable retry, long deadlineNanos) {}

  private final ServerCall<InputStream, A> call;
  private final MethodDescriptor<Q, A> method;
  private final Message prototype;
  private final ClientConnection connection;
  private final boolean isLasting;
  private final InboundMeter inbound;
  private final OutboundMeter outbound;

  /** Whether the service has found the call not ready, and has not been woken since. */
  private final AtomicBoolean isBlocked = new AtomicBoolean();

  /** Held while sending or closing. Not this object's monitor, which the event loop takes. */
  private final Object sendLock = new Object();

  private volatile boolean isClosed;
  private volatile @Nullable Waiter waiter;

  // The event loop's.
  private Listener<Q> service = new Listener<>() {};
  private boolean isHalfClosed;

  // Guarded by this.
  private long held;
  private long heldForRequest;
  private long heldOfInbox;
  private boolean isStreamClosed;
  private @Nullable Future<?> lateRelease;

  /**
   * Wraps a call.
   *
   * @param isLasting whether the client decides how long it stays open
   */
  MeteredCall(
      ServerCall<InputStream, A> call,
      MethodDescriptor<Q, A> method,
      Message prototype,
      ClientConnection connection,
      boolean isLasting) {
    this.call = call;
    this.method = method;
    this.prototype = prototype;
    this.connection = connection;
    this.isLasting = isLasting;
    inbound = new InboundMeter(connection.requests, connection.connections.maxMessageBytes);
    outbound = new OutboundMeter(connection.responses);
  }

  Listener<InputStream> start(ServerCallHandler<Q, A> handler, Metadata headers) {
    // With this threshold, gRPC's "ready" means that everything sent has left its queue.
    call.setOnReadyThreshold(1);
    service =
        Contexts.interceptCall(Context.current().withValue(KEY, this), this, headers, handler);
    return new Events();
  }

  /** Whether gRPC may have this DATA frame. */
  boolean admitFrame(ByteBuf frame) {
    Status refusal = isClosed ? null : inbound.charge(frame);
    if (refusal != null) {
      close(refusal, new Metadata());
    }
    return !isClosed;
  }

  @SuppressWarnings("unchecked") // The prototype is that of the method's request type.
  private Q parse(InputStream stream) throws IOException, StatusException {
    byte[] bytes = read(stream);
    long paid = inbound.takeDelivered(bytes.length);
    boolean isKept = method.getType().clientSendsOneMessage();
    if (isKept) {
      keep(paid);
    } else {
      // The service of a client stream takes one request at a time, and charges what it keeps.
      connection.requests.release(paid);
    }
    int fields = MessageShape.countFields(prototype.getDescriptorForType(), bytes);
    long copies = isLasting ? WAITER_COPIES : InboundMeter.COPIES;
    long cost = copies * bytes.length + (long) BYTES_PER_FIELD * Math.max(0, fields - FREE_FIELDS);
    if (isKept && cost > paid) {
      if (!tryCharge(cost - paid)) {
        throw KvError.TOO_MANY_REQUESTS.exception();
      }
      keep(cost - paid);
    }
    if (!isLasting && !tryEnterInbox(bytes.length)) {
      throw KvError.TOO_MANY_REQUESTS.exception();
    }
    return (Q) prototype.getParserForType().parseFrom(bytes);
  }

  /** gRPC fails the read if a compressed message expands beyond the size limit. */
  private static byte[] read(InputStream stream) throws IOException {
    if (!(stream instanceof KnownLength)) {
      return stream.readAllBytes();
    }
    byte[] bytes = new byte[stream.available()];
    stream.readNBytes(bytes, 0, bytes.length);
    return bytes;
  }

  /** Holds a charge for as long as the service may have the request. */
  private synchronized void keep(long bytes) {
    held += bytes;
    heldForRequest += bytes;
    if (isStreamClosed) {
      releaseAll();
    }
  }

  private synchronized boolean tryEnterInbox(int bytes) {
    long cost = Math.max(bytes, connection.connections.minInboxBytes);
    if (isStreamClosed || !connection.inbox.tryCharge(cost)) {
      return false;
    }
    heldOfInbox += cost;
    return true;
  }

  private boolean tryCharge(long bytes) {
    MemoryPool.Account account = connection.requests;
    return isLasting ? account.tryChargeLasting(bytes) : account.tryCharge(bytes);
  }

  @Override
  public synchronized boolean tryHold(long bytes) {
    if (isStreamClosed || !tryCharge(bytes)) {
      return false;
    }
    held += bytes;
    return true;
  }

  @Override
  public synchronized void release(long bytes) {
    if (!isStreamClosed) {
      held -= bytes;
      connection.requests.release(bytes);
    }
  }

  public synchronized void onStreamClosed() {
    inbound.releaseAll();
    outbound.close();
    if (isLasting) {
      release(held - heldForRequest);
    }
    isStreamClosed = true;
    if (isClosed || !isHalfClosed || waiter != null || held == 0) {
      releaseAll();
    } else {
      // The client has gone, but the service still has its request. Released now, a client could
      // fill the heap by sending and cancelling.
      lateRelease =
          connection
              .channel()
              .eventLoop()
              .schedule(this::releaseAll, ABANDONED_SECONDS, TimeUnit.SECONDS);
    }
  }

  /** The service is done with the request. Its memory is released once the stream is closed too. */
  private synchronized void releaseAll() {
    connection.inbox.release(heldOfInbox);
    heldOfInbox = 0;
    if (isStreamClosed) {
      connection.requests.release(held);
      held = 0;
      if (lateRelease != null) {
        lateRelease.cancel(false);
      }
    }
  }

  /** Whether the client decides how long the call stays open. */
  public boolean isLasting() {
    return isLasting;
  }

  public boolean isTransferring() {
    return inbound.isWithinMessage()
        || outbound.hasUnsent()
        || (method.getType().clientSendsOneMessage() && !isHalfClosed);
  }

  @Override
  public long maxResponseKeys() {
    return connection.connections.maxResponseKeys;
  }

  @Override
  public boolean tryReserveResponse(long bytes) {
    long max = Math.min(connection.connections.responses.maxCharge(), MAX_RESPONSE_BYTES);
    if (bytes > max) {
      close(ResponseSize.tooLarge(bytes, max, "bytes"), new Metadata());
      return false;
    }
    if (outbound.tryReserve(bytes)) {
      return true;
    }
    awaitMemory();
    return false;
  }

  @Override
  public void whenReserved(long bytes, Runnable retry) {
    waiter = new Waiter(bytes, retry, System.nanoTime() + MAX_WAIT_NANOS);
    awaitMemory();
  }

  private void awaitMemory() {
    isBlocked.set(true);
    connection.connections.wakeSoon(connection);
  }

  /** Lets a service go on that waits for memory or for its client. */
  public void wake() {
    if (isClosed || !isBlocked.getAndSet(false)) {
      return;
    }
    Waiter waiting = waiter;
    if (waiting == null) {
      if (isReady()) {
        service.onReady();
      }
    } else if (tryReserveResponse(waiting.bytes)) {
      waiter = null;
      waiting.retry.run();
    } else if (System.nanoTime() - waiting.deadlineNanos >= 0) {
      close(KvError.TOO_MANY_REQUESTS.status(), new Metadata());
    }
  }

  @Override
  public boolean isReady() {
    if (isClosed) {
      return false;
    }
    if (outbound.isFull()) {
      isBlocked.set(true);
      // It may have drained before the flag was set.
      if (outbound.isFull()) {
        return false;
      }
    }
    if (!outbound.hasRoomForSmallMessage()) {
      awaitMemory();
      return false;
    }
    return true;
  }

  @Override
  public void sendMessage(A message) {
    int bytes =
        message instanceof WatchMessage events
            ? events.size()
            : ((MessageLite) message).getSerializedSize();
    boolean isUnary = method.getType().serverSendsOneMessage();
    synchronized (sendLock) {
      if (isClosed) {
        return;
      }
      if (isUnary && bytes <= OutboundMeter.SMALL_MESSAGE_BYTES) {
        call.sendMessage(message);
        return;
      }
      if (!outbound.beginSend(bytes)) {
        close(isUnary ? ResponseSize.DROPPED : KvError.TOO_MANY_REQUESTS.status(), new Metadata());
        return;
      }
      try {
        call.sendMessage(message);
      } finally {
        outbound.endSend();
      }
    }
    // A unary response is queued only when the call is closed, and is released with its stream.
    if (!isUnary) {
      outbound.releaseIf(call::isReady);
      if (isBlocked.get() && !outbound.hasUnsent()) {
        connection.execute(this::wake);
      }
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    synchronized (sendLock) {
      if (!isClosed) {
        isClosed = true;
        call.close(
            method.getType().serverSendsOneMessage() ? notRetried(status) : status, trailers);
      }
    }
    releaseAll();
  }

  /** etcd's Go client retries any call that ends with one of these codes, even an applied write. */
  static Status notRetried(Status status) {
    return switch (status.getCode()) {
      case CANCELLED, DEADLINE_EXCEEDED -> KvError.TIMED_OUT.status();
      default -> status;
    };
  }

  @Override
  public void sendHeaders(Metadata headers) {
    synchronized (sendLock) {
      if (!isClosed) {
        call.sendHeaders(headers);
      }
    }
  }

  @Override
  public void request(int messages) {
    call.request(messages);
  }

  @Override
  public boolean isCancelled() {
    return call.isCancelled();
  }

  @Override
  public Attributes getAttributes() {
    return call.getAttributes();
  }

  @Override
  public @Nullable String getAuthority() {
    return call.getAuthority();
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method;
  }

  private final class Events extends Listener<InputStream> {
    private final @Nullable Deadline deadline = GrpcTimeout.currentDeadline();

    /** gRPC cancels an expired call by a timer, which a request may overtake. */
    private boolean isOver() {
      return isClosed || (deadline != null && deadline.isExpired());
    }

    @Override
    public void onMessage(InputStream stream) {
      if (isOver()) {
        return;
      }
      Q request;
      try {
        request = parse(stream);
      } catch (StatusException | StatusRuntimeException e) {
        close(Status.fromThrowable(e), new Metadata());
        return;
      } catch (IOException e) {
        String text = "grpc: error unmarshalling request: " + e.getMessage();
        close(Status.INTERNAL.withDescription(text), new Metadata());
        return;
      }
      service.onMessage(request);
    }

    @Override
    public void onHalfClose() {
      if (!isOver()) {
        isHalfClosed = true;
        service.onHalfClose();
      }
    }

    @Override
    public void onReady() {
      if (!method.getType().serverSendsOneMessage()) {
        outbound.releaseIf(call::isReady);
        wake();
      }
    }

    @Override
    public void onCancel() {
      service.onCancel();
    }

    @Override
    public void onComplete() {
      service.onComplete();
    }
  }
}
