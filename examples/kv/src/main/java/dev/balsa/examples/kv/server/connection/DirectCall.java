// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import dev.balsa.examples.kv.server.memory.ResponseSize;
import io.grpc.Attributes;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A unary call that bypasses gRPC's server, because its request has arrived whole in one frame.
 * That server would take most of the CPU time of a put, and be most of the code that a new JVM must
 * compile. Admission control, interceptors and services see the same {@link ServerCall} either way.
 *
 * <p>As in that server, the stream is reset after its deadline, and a request that the service does
 * not have by the deadline is dropped. A write may be applied after its deadline on either path,
 * because a proposal cannot be cancelled.
 *
 * <p><b>Threads.</b> The methods of {@link ServerCall}: any, one at a time. All else: the
 * connection's event loop.
 */
@NullMarked
final class DirectCall extends ServerCall<InputStream, Object> {
  private static final Logger log = LoggerFactory.getLogger(DirectCall.class);

  /** A response up to this size waits on the heap, and is then copied to a shared buffer. */
  private static final int SMALL_RESPONSE_BYTES = 1_024;

  private static final Status INTERNAL_ERROR =
      Status.UNKNOWN.withDescription("internal error; see the member's log");

  final int streamId;
  private final DirectResponses owner;
  private final DirectMethods.Method method;
  private final Metadata headers;
  private final ServerStreamTracer tracer;
  private volatile boolean isClosed;
  private volatile boolean isCancelled;
  private volatile boolean isWanted;
  private volatile boolean isStarted;

  // Written before the call joins the owner's queue, and read after it has left it.
  byte @Nullable [] smallResponse;

  /** With its length prefix. In direct memory, which is what responses are charged as. */
  @Nullable ByteBuf largeResponse;

  Status status = Status.CANCELLED;

  // The event loop's.
  private @Nullable Listener<InputStream> service;
  private byte @Nullable [] request;
  private boolean isAnswered;
  private @Nullable Deadline deadline;
  private @Nullable Future<?> expiry;

  DirectCall(DirectResponses owner, int streamId, DirectMethods.Method method, Metadata headers) {
    this.owner = owner;
    this.streamId = streamId;
    this.method = method;
    this.headers = headers;
    tracer = method.startTracer(headers);
  }

  /**
   * Passes the headers through admission control and the interceptors.
   *
   * @param nanos the timeout, or {@link GrpcTimeout#NONE}
   */
  void start(long nanos) {
    if (nanos != GrpcTimeout.NONE) {
      deadline = Deadline.after(nanos, TimeUnit.NANOSECONDS);
      expiry =
          owner
              .connection
              .channel()
              .eventLoop()
              .schedule(this::expire, GrpcTimeout.resetNanos(nanos), TimeUnit.NANOSECONDS);
    }
    try {
      service = method.definition.getServerCallHandler().startCall(this, headers);
    } catch (RuntimeException | Error e) {
      fail(INTERNAL_ERROR, e);
    }
    isStarted = true;
  }

  private void expire() {
    if (!isAnswered) {
      owner.cancel(streamId);
    }
  }

  /** Gives the service its request, now or when it asks for it. */
  void receive(byte[] message) {
    tracer.inboundWireSize(message.length);
    request = message;
    if (isWanted) {
      deliver();
    }
  }

  @Override
  public void request(int messages) {
    isWanted = true;
    if (isStarted) {
      owner.connection.execute(this::deliver);
    }
  }

  private void deliver() {
    byte[] message = request;
    request = null;
    if (message == null
        || service == null
        || isClosed
        || (deadline != null && deadline.isExpired())) {
      return;
    }
    try {
      service.onMessage(new ByteArrayInputStream(message));
      service.onHalfClose();
    } catch (RuntimeException | Error e) {
      fail(INTERNAL_ERROR, e);
    }
  }

  private void fail(Status outcome, Throwable e) {
    log.error("call {} failed", getMethodDescriptor().getFullMethodName(), e);
    close(outcome, new Metadata());
  }

  @Override
  public void sendHeaders(Metadata none) {
    // They leave with the response.
  }

  @Override
  public void sendMessage(Object response) {
    if (isClosed) {
      return;
    }
    MessageLite message = (MessageLite) response;
    try {
      int size = message.getSerializedSize();
      if (size <= SMALL_RESPONSE_BYTES) {
        smallResponse = message.toByteArray();
      } else {
        encodeLarge(message, size);
      }
      tracer.outboundWireSize(size);
    } catch (OutOfMemoryError e) {
      // The service would not close the call, and its client would wait forever.
      fail(ResponseSize.DROPPED, e);
    } catch (IOException | RuntimeException e) {
      fail(INTERNAL_ERROR, e);
    }
  }

  private void encodeLarge(MessageLite message, int size) throws IOException {
    int total = DirectResponses.PREFIX_BYTES + size;
    ByteBuf encoded = owner.connection.channel().alloc().directBuffer(total, total);
    try {
      encoded.writeByte(0).writeInt(size);
      CodedOutputStream out =
          CodedOutputStream.newInstance(encoded.nioBuffer(DirectResponses.PREFIX_BYTES, size));
      message.writeTo(out);
      out.flush();
      synchronized (this) {
        // The event loop may have failed the call meanwhile, and would never release the buffer.
        if (!isClosed) {
          largeResponse = encoded.writerIndex(total).retain();
        }
      }
    } finally {
      encoded.release();
    }
  }

  @Override
  public void close(Status outcome, Metadata none) {
    synchronized (this) {
      if (isClosed) {
        return;
      }
      isClosed = true;
    }
    status = outcome;
    owner.answer(this);
  }

  /** Its outcome has passed HTTP/2's flow control. */
  void onAnswered() {
    isAnswered = true;
  }

  void onStreamClosed() {
    if (expiry != null) {
      expiry.cancel(false);
    }
    request = null;
    isCancelled = !isAnswered;
    tracer.streamClosed(isAnswered ? status : Status.CANCELLED);
    if (service != null && isAnswered) {
      service.onComplete();
    } else if (service != null) {
      service.onCancel();
    }
  }

  @Override
  public boolean isCancelled() {
    return isCancelled;
  }

  @Override
  public Attributes getAttributes() {
    return owner.attributes;
  }

  @Override
  public MethodDescriptor<InputStream, Object> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
