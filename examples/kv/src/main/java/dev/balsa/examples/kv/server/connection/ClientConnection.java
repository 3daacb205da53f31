// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import dev.balsa.examples.kv.server.memory.MemoryPool;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One client's socket, whatever protocol it speaks: its memory accounts, and back-pressure. The
 * first handler of the pipeline. It stops reading while the client does not read.
 *
 * <p><b>Threads.</b> The channel's event loop, except where a method says otherwise.
 */
@NullMarked
public final class ClientConnection extends ChannelDuplexHandler {
  /** The limit of a request's gRPC metadata or HTTP headers. */
  public static final int MAX_HEADER_BYTES = 64 << 10;

  /** Headers up to the size of an HTTP/2 frame are budgeted with the connection. */
  private static final int FREE_HEADER_BYTES = 16 << 10;

  /** A transfer that moves less than this between two checks, a second apart, is stalled. */
  private static final int MIN_PROGRESS_BYTES = 64 << 10;

  private static final int MAX_STALLED_CHECKS = 5;

  /** The protocol on top of the connection. */
  public interface Protocol {
    /** Whether a request is incomplete or a response is unread. */
    boolean isTransferring();

    /** Memory may have become free. */
    default void wake() {}

    /** Everything that the socket had was read and decoded. */
    default void onReadComplete() {}
  }

  final ClientConnections connections;
  public final MemoryPool.Account requests;
  public final MemoryPool.Account responses;
  final MemoryPool.Account inbox;

  private final ClientConnections.Port port;
  private final Channel channel;
  private @Nullable Protocol protocol;
  private boolean isUsed;
  private boolean isPaused;
  private long reservedHeaderBytes;
  private long movedBytes;
  private int stalledChecks;
  private volatile boolean isBusy;
  private volatile boolean wasBusy;

  ClientConnection(ClientConnections connections, ClientConnections.Port port, Channel channel) {
    this.connections = connections;
    this.port = port;
    this.channel = channel;
    requests = connections.requests.newAccount();
    responses = connections.responses.newAccount();
    inbox = connections.inbox.newAccount();
  }

  public void speak(Protocol protocol) {
    this.protocol = protocol;
  }

  /** Whether it has a request in flight. A busy connection is not closed to make room. */
  public void setBusy(boolean busy) {
    isBusy = busy;
    wasBusy = true;
    if (!isUsed) {
      isUsed = true;
      port.onFirstRequest(this);
    }
  }

  /**
   * Charges the largest headers that the connection has buffered, until it closes: a decoder keeps
   * its grown buffer. Disconnects if they do not fit, or many connections could fill the heap with
   * headers that never end.
   */
  void reserveHeaders(long bytes) {
    long more = InboundMeter.COPIES * (bytes - FREE_HEADER_BYTES) - reservedHeaderBytes;
    if (more <= 0 || !channel.isActive()) {
      return;
    }
    if (requests.tryChargeLasting(more)) {
      reservedHeaderBytes += more;
    } else {
      connections.warn(
          "closing the connection from "
              + channel.remoteAddress()
              + ": there is no memory for its "
              + bytes
              + " bytes of headers");
      disconnect();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    requests.release(reservedHeaderBytes);
    reservedHeaderBytes = 0;
    context.fireChannelInactive();
  }

  /**
   * Admits a request that is no gRPC call to the connection's share of the node's inbox.
   *
   * @return what releases it; null if the share is used up
   */
  public @Nullable Runnable tryEnterInbox(long bytes) {
    long cost = Math.max(bytes, connections.minInboxBytes);
    return inbox.tryCharge(cost) ? () -> inbox.release(cost) : null;
  }

  /** Whether it has had no request in flight since the last call. Any thread. */
  boolean takeIdle() {
    boolean isIdle = !isBusy && !wasBusy;
    wasBusy = false;
    return isIdle;
  }

  /** Stops or resumes reading for the protocol's own reasons. */
  public void setPaused(boolean paused) {
    isPaused = paused;
    channel.config().setAutoRead(!isPaused && channel.isWritable());
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    setPaused(isPaused);
    context.fireChannelWritabilityChanged();
  }

  /**
   * Decoders ask for more input by themselves when auto-read is off, which would undo the pause.
   */
  @Override
  public void read(ChannelHandlerContext context) {
    if (channel.config().isAutoRead()) {
      context.read();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    count(message);
    context.fireChannelRead(message);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (protocol != null) {
      protocol.onReadComplete();
    }
    context.fireChannelReadComplete();
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise)
      throws Exception {
    count(message);
    super.write(context, message, promise);
  }

  private void count(Object message) {
    if (message instanceof ByteBuf bytes) {
      movedBytes += bytes.readableBytes();
    }
  }

  /** Any thread. */
  void wake() {
    execute(
        () -> {
          if (protocol != null) {
            protocol.wake();
          }
        });
  }

  /** Disconnects it if it has long been stalled on memory that others were refused. Any thread. */
  void checkStall(boolean needsRequests, boolean needsResponses) {
    boolean holdsRequests = requests.isAboveAllowance();
    boolean holdsResponses = responses.isAboveAllowance();
    if (holdsRequests || holdsResponses) {
      execute(
          () ->
              checkProgress(
                  (needsRequests && holdsRequests) || (needsResponses && holdsResponses)));
    }
  }

  private void checkProgress(boolean isNeeded) {
    boolean isStalled =
        movedBytes < MIN_PROGRESS_BYTES && protocol != null && protocol.isTransferring();
    movedBytes = 0;
    stalledChecks = isStalled ? stalledChecks + 1 : 0;
    if (stalledChecks >= MAX_STALLED_CHECKS && isNeeded) {
      connections.warn(
          "closing the connection from "
              + channel.remoteAddress()
              + ": it does not finish its requests or read its responses, and memory is short");
      disconnect();
    }
  }

  /**
   * Closes the socket below HTTP/2, so that no stream is reset. Clients see UNAVAILABLE, on which
   * they retry no write; they would on CANCELLED. Any thread.
   */
  void disconnect() {
    execute(
        () -> {
          ChannelHandlerContext context = channel.pipeline().context(this);
          if (context != null) {
            var _ = context.close();
          }
        });
  }

  /** Runs a task on the event loop, never within this call. Any thread. */
  public void execute(Runnable task) {
    try {
      channel.eventLoop().execute(task);
    } catch (RejectedExecutionException e) {
      // The loop has stopped, and has closed the channel.
    }
  }

  public Channel channel() {
    return channel;
  }
}
