// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.ResponseBatch;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.ByteBuf;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Distinguishes a host that is stopped or cut off from one whose requests are slow. Any received
 * byte is a sign of life. Time is counted in the client's ticks, so that its own pauses do not
 * count. It belongs to the client's loop.
 *
 * <p>The ping is an empty pipeline, which servers of every release answer at once and without
 * authorization. They would end the connection for frequent HTTP/2 pings.
 */
@NullMarked
final class Liveness {
  private static final int QUIET_TICKS = 3;

  /** A ping travels behind the requests, which take a tick for this much on a slow link. */
  private static final int BYTES_PER_TICK = 64 << 10;

  private long nowTick;
  private long roundTripTicks;
  private long silentTicks;
  private long idleTicks;
  private boolean isPinging;

  /** The socket of the connection that this watches. */
  NioSocketChannel newSocket() {
    return new NioSocketChannel() {
      @Override
      protected int doReadBytes(ByteBuf buffer) throws Exception {
        int bytes = super.doReadBytes(buffer);
        if (bytes > 0) {
          silentTicks = 0;
          idleTicks = 0;
          isPinging = false;
        }
        return bytes;
      }
    };
  }

  /** Returns whether a ping is due. */
  boolean tick(boolean awaitsResponse) {
    nowTick++;
    idleTicks++;
    silentTicks = awaitsResponse || isPinging ? silentTicks + 1 : 0;
    return !isPinging && silentTicks >= QUIET_TICKS;
  }

  /** Whether nothing has been received for this long, and no ping is in flight. */
  boolean isIdleFor(Duration time) {
    return !isPinging && isSilentFor(time);
  }

  /** Whether nothing has been received for this long, not even the answer to a ping. */
  boolean isSilentFor(Duration time) {
    return idleTicks * RemoteClient.TICK_MILLIS >= time.toMillis();
  }

  void ping(Channel channel) {
    if (!isPinging) {
      isPinging = true;
      silentTicks = 0;
      DataGrpc.newStub(channel).pipeline(new Ping()).onCompleted();
    }
  }

  boolean isOverdue(Duration timeout, long unansweredBytes) {
    long ticks = silentTicks - unansweredBytes / BYTES_PER_TICK;
    // Otherwise every call to a distant or overloaded host would cost it a new connection.
    return isPinging
        && ticks * RemoteClient.TICK_MILLIS >= timeout.toMillis()
        && ticks > roundTripTicks * 3 / 2;
  }

  /** A response shows that a ping would have taken no longer. */
  void onResponse(long nanos) {
    roundTripTicks =
        Math.min(roundTripTicks, TimeUnit.NANOSECONDS.toMillis(nanos) / RemoteClient.TICK_MILLIS);
  }

  /** Only measures the round trip. The socket has already noticed the answer. */
  final class Ping implements StreamObserver<ResponseBatch> {
    private final long startTick = nowTick;

    @Override
    public void onNext(ResponseBatch greeting) {
      roundTripTicks = nowTick - startTick;
    }

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onCompleted() {}
  }
}
