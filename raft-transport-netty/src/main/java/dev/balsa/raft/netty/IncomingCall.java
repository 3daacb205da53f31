// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.wire.SnapshotFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The serving side of one {@link PeerCall}: reads the request, writes the reply and closes.
 *
 * <p><b>Threads.</b> The connection's event loop; the reply may come from any thread.
 */
@NullMarked
final class IncomingCall extends SimpleChannelInboundHandler<ByteBuf> {
  private final Wiring wiring;
  private final MemberId peer;
  private final PeerCall.Handler handler;
  private boolean hasRequest;

  IncomingCall(Wiring wiring, MemberId peer, PeerCall.Handler handler) {
    this.wiring = wiring;
    this.peer = peer;
    this.handler = handler;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    long millis = wiring.options().handshakeTimeout.toMillis();
    var _ = ctx.executor().schedule(() -> closeIfIdle(ctx), millis, TimeUnit.MILLISECONDS);
  }

  private void closeIfIdle(ChannelHandlerContext ctx) {
    if (!hasRequest) {
      var _ = ctx.close();
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame)
      throws MalformedMessageException {
    if (hasRequest) {
      throw new MalformedMessageException("a second request on the connection of one call");
    }
    hasRequest = true;
    if (!wiring.listener().addresses().containsKey(peer.id())) {
      // Removed since the handshake.
      var _ = ctx.close();
      return;
    }
    handler.onCall(
        peer,
        ByteBufUtil.getBytes(frame),
        reply ->
            ctx.writeAndFlush(SnapshotFrames.frame(ctx.alloc(), reply))
                .addListener(ChannelFutureListener.CLOSE));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    Failures.close(ctx, wiring, "member " + peer, cause);
  }
}
