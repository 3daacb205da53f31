// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.address.Address;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.wire.FrameDecoder;
import dev.balsa.raft.netty.wire.Handshakes;
import dev.balsa.raft.netty.wire.SnapshotFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The calling side of one {@link PeerCall}, on a connection of its own. The request is written only
 * after the handshake, so every earlier failure means that it was not sent.
 *
 * <p><b>Threads.</b> One event loop, except for {@link #start} and {@link #abort}.
 */
@NullMarked
final class OutgoingCall extends SimpleChannelInboundHandler<ByteBuf> implements Dial.Outcome {
  private final Wiring wiring;
  private final EventLoop loop;
  private final MemberId to;
  private final byte[] request;
  private final PeerCall.Outcome outcome;
  private final AtomicBoolean ended = new AtomicBoolean();

  /** Set before the request is written. */
  private volatile @Nullable Channel channel;

  private volatile @Nullable Future<?> deadline;
  private volatile Runnable onEnd = () -> {};

  OutgoingCall(Wiring wiring, long peer, byte[] request, PeerCall.Outcome outcome) {
    this.wiring = wiring;
    this.loop = wiring.loops().next();
    this.to = new MemberId(peer, 0);
    this.request = request;
    this.outcome = outcome;
  }

  /** Dials; {@code onEnd} runs before the outcome is reported. */
  void start(Address address, int attempt, Duration timeout, Runnable onEnd) {
    this.onEnd = onEnd;
    onLoop(
        () -> {
          deadline =
              loop.schedule(
                  () -> fail(new IOException("no reply from member " + to + " within " + timeout)),
                  timeout.toMillis(),
                  TimeUnit.MILLISECONDS);
          new Dial(wiring, loop, address, to, Handshakes.PURPOSE_CALL, this).start(attempt);
        });
  }

  /** Ends the call because the transport closes. */
  void abort() {
    onLoop(() -> fail(new IOException("the transport is closed")));
  }

  private void onLoop(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException e) {
      fail(new IOException("the transport is closed", e));
    }
  }

  @Override
  public void onAccepted(Channel accepted) {
    channel = accepted;
    if (ended.get()) {
      // Reported as not sent, so the caller may be repeating it already.
      var _ = accepted.close();
      return;
    }
    accepted.pipeline().addLast(new FrameDecoder(PeerCall.MAX_BYTES), this);
    var _ =
        accepted.writeAndFlush(
            SnapshotFrames.frame(accepted.alloc(), request), accepted.voidPromise());
  }

  @Override
  public void onRefused(Wire.HelloReply reply) {
    String reason = Handshakes.text(reply.getRefusal());
    fail(new IOException("member " + to + " refused the handshake: " + reason));
  }

  @Override
  public void onFailed(IOException cause) {
    fail(cause);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
    if (end()) {
      outcome.onReply(ByteBufUtil.getBytes(frame));
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    fail(new IOException("member " + to + " closed the connection without a reply"));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    Failures.close(ctx, wiring, "member " + to, cause);
  }

  private void fail(IOException cause) {
    if (!end()) {
      return;
    }
    if (channel == null) {
      outcome.onNotSent(cause);
    } else {
      outcome.onUnknown(cause);
    }
  }

  /** Releases the call's resources; returns whether the outcome is still to be reported. */
  private boolean end() {
    if (!ended.compareAndSet(false, true)) {
      return false;
    }
    Future<?> timer = deadline;
    if (timer != null) {
      timer.cancel(false);
    }
    Channel open = channel;
    if (open != null) {
      var _ = open.close();
    }
    onEnd.run();
    return true;
  }
}
