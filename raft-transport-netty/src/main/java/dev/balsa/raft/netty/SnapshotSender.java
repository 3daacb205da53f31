// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.flow.SendWindow;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.support.LimitedLog;
import dev.balsa.raft.netty.support.SerialExecutor;
import dev.balsa.raft.netty.wire.ChunkCompression;
import dev.balsa.raft.netty.wire.FrameDecoder;
import dev.balsa.raft.netty.wire.SnapshotFrames;
import dev.balsa.raft.spi.SnapshotStore;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one snapshot to a peer that fetches it. Reads from the disk off the event loop, one chunk
 * after the other, and never has more than two of them in memory.
 */
final class SnapshotSender extends SimpleChannelInboundHandler<ByteBuf> {
  private static final Logger LOG = LoggerFactory.getLogger(NettyTransport.class);
  private static final int MAX_CHUNKS = 2;

  /** What a peer's disk reads in a second even if it is slow and busy. */
  private static final long PEER_BYTES_PER_SECOND = 16 << 20;

  /** How often to look, and to give a sign of life: how long the peer waits is its own setting. */
  private static final long MAX_WATCH_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * A disk that has not read a snapshot by then may hang, and the peer takes none of its own while
   * it waits. If it only is slow, whoever asks again waits for what it is reading already.
   */
  private static final long MAX_OPENING_NANOS = TimeUnit.MINUTES.toNanos(10);

  private enum Expected {
    REQUEST,
    START,
    /** One for each chunk. The peer closes: unread echoes here would reset the connection. */
    ECHOES,
    NOTHING
  }

  private final Wiring wiring;
  private final Incoming incoming;
  private final MemberId peer;
  private final Channel channel;

  /** Whoever touches the source is one of its tasks. */
  private final SerialExecutor files;

  // The event loop's.
  private Expected expected = Expected.REQUEST;
  private long group;
  private boolean isRequested;
  private Future<?> watchdog;
  private long lastProgressNanos;
  private long position;
  private int chunks;

  /** Keeps the link's queue short for heartbeats. */
  private final SendWindow window = new SendWindow();

  /** Whether our own disk is at work: for so long the peer is not to blame. */
  private boolean reading;

  /** Whether the peer waits for the reply, and wants to hear that it is not in vain. */
  private boolean isAwaited;

  /** Set before the first task runs. */
  private boolean isCompressed;

  // The tasks'. Size is set before the event loop looks.
  private SnapshotStore.Source source;
  private long size;

  SnapshotSender(Wiring wiring, Incoming incoming, MemberId peer, Channel channel) {
    this.wiring = wiring;
    this.incoming = incoming;
    this.peer = peer;
    this.channel = channel;
    this.files = new SerialExecutor(wiring.files());
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    onProgress();
    long interval = Math.min(MAX_WATCH_NANOS, wiring.options().snapshotTimeout.toNanos() / 4);
    watchdog =
        ctx.executor()
            .scheduleWithFixedDelay(this::watch, interval, interval, TimeUnit.NANOSECONDS);
  }

  private void onProgress() {
    lastProgressNanos = nanoTime();
  }

  private long nanoTime() {
    return wiring.options().nanoTime.getAsLong();
  }

  private void watch() {
    if (isRequested && closeIfRemoved()) {
      return;
    }
    if (isAwaited && nanoTime() - lastProgressNanos < MAX_OPENING_NANOS) {
      // The first to ask for a snapshot has all of it verified, and would hang up meanwhile.
      send(SnapshotFrames.SIGN_OF_LIFE);
    }
    if (!reading && nanoTime() - lastProgressNanos > patienceNanos()) {
      LOG.info("gave up sending a snapshot to member {}: it stands still", peer);
      channel.close();
    }
  }

  /**
   * A peer that goes on with a broken transfer reads all that it has before it says from where.
   * Were it hung up on meanwhile, it would do so anew each time, and never get any further.
   */
  private long patienceNanos() {
    long seconds = expected == Expected.START ? size / PEER_BYTES_PER_SECOND : 0;
    return wiring.options().snapshotTimeout.plusSeconds(seconds).toNanos();
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame)
      throws MalformedMessageException {
    onProgress();
    byte[] bytes = ByteBufUtil.getBytes(frame);
    try {
      switch (expected) {
        case REQUEST -> request(Wire.SnapshotRequest.parseFrom(bytes));
        case START -> start(Wire.SnapshotStart.parseFrom(bytes).getOffset());
        case ECHOES -> onEcho();
        case NOTHING -> throw new MalformedMessageException("a frame where none is due");
      }
    } catch (InvalidProtocolBufferException e) {
      throw new MalformedMessageException("a request for a snapshot that is no Protobuf", e);
    } catch (IllegalArgumentException e) {
      throw new MalformedMessageException("impossible values in a request for a snapshot", e);
    }
  }

  private void request(Wire.SnapshotRequest request) {
    expected = Expected.NOTHING;
    EntryId id = new EntryId(request.getTerm(), request.getIndex());
    group = request.getGroup();
    if (!isMember()) {
      wiring.counters().refusedConnections.increment();
      logRefusal("refused a snapshot to member ");
      refuse(SnapshotFrames.NOT_A_MEMBER);
      return;
    }
    isRequested = true;
    if (!incoming.admitTransfer(peer.id(), request.getGroup(), channel)) {
      refuse(SnapshotFrames.TOO_MANY_TRANSFERS);
      return;
    }
    reading = true;
    isAwaited = request.getHearsSignsOfLife();
    isCompressed =
        request.getAcceptsCompression()
            && (request.getWantsCompression() || wiring.options().compressSnapshots);
    files.execute(() -> open(request, id));
  }

  /** A snapshot is the whole state, which a removed member or an unknown peer must not read. */
  private boolean mayFetch() {
    return wiring.isAdded().test(peer.id()) && wiring.listener().mayFetchSnapshot(group, peer);
  }

  /** The certificate is checked again, since the id may have been unused at the handshake. */
  private boolean isMember() {
    return mayFetch()
        && Acceptor.mistakenIdentity(wiring, channel, wiring.listener().addressOf(peer.id()))
            == null;
  }

  /** A peer that leaves one group keeps its connections if it is still in another. */
  private boolean closeIfRemoved() {
    if (mayFetch()) {
      return false;
    }
    logRefusal("stopped sending a snapshot to member ");
    channel.close();
    return true;
  }

  private void logRefusal(String what) {
    String source = "snapshot " + LimitedLog.peer(channel.remoteAddress());
    String cause = "it is not a member of group " + group;
    wiring.warnings().log(LimitedLog.Kind.REFUSED, source, what + peer, cause);
  }

  private void open(Wire.SnapshotRequest request, EntryId id) {
    long group = request.getGroup();
    if (!channel.isActive()) {
      return;
    }
    try {
      source =
          request.getCheckpoint()
              ? wiring.listener().openCheckpoint(group, id, request.getCheckpointEnd())
              : wiring.listener().openSnapshot(group, id);
      size = source == null ? 0 : source.size();
      long digest = source == null ? 0 : source.digest();
      boolean found = source != null;
      onLoop(() -> opened(found, digest));
    } catch (IOException | RuntimeException | Error e) {
      LOG.error("cannot read the snapshot {} of group {}", id, group, e);
      onLoop(() -> refuse(SnapshotFrames.UNREADABLE));
    }
  }

  private void opened(boolean found, long digest) {
    onRead();
    if (!found) {
      refuse(SnapshotFrames.NO_SUCH_SNAPSHOT);
      return;
    }
    expected = Expected.START;
    send(
        Wire.SnapshotReply.newBuilder()
            .setSize(size)
            .setDigest(digest)
            .setPacing(true)
            .setCompression(isCompressed)
            .build()
            .toByteArray());
  }

  /** Our disk has done its part, and it is the peer's turn. */
  private void onRead() {
    reading = false;
    isAwaited = false;
    onProgress();
  }

  private void refuse(int code) {
    end(Wire.SnapshotReply.newBuilder().setRefusal(code).build().toByteArray());
  }

  private void end(byte[] lastWord) {
    onRead();
    // So that nothing more is read.
    position = size;
    send(lastWord).addListener(sent -> closeUnlessEchoed());
  }

  private void closeUnlessEchoed() {
    if (expected != Expected.ECHOES) {
      channel.close();
    }
  }

  private ChannelFuture send(byte[] message) {
    return channel
        .writeAndFlush(SnapshotFrames.frame(channel.alloc(), message))
        .addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
  }

  private void start(long offset) throws MalformedMessageException {
    if (offset < 0 || offset >= size) {
      throw new MalformedMessageException(
          "a snapshot of " + size + " bytes is asked for from " + offset + " on");
    }
    expected = Expected.ECHOES;
    position = offset;
    readNext();
  }

  private void onEcho() throws MalformedMessageException {
    if (window.isIdle()) {
      throw new MalformedMessageException("an echo without a chunk");
    }
    window.onEcho(nanoTime());
    readNext();
  }

  private void readNext() {
    if (reading || chunks == MAX_CHUNKS || position == size || !channel.isActive()) {
      return;
    }
    if (window.available(nanoTime()) <= 0) {
      return;
    }
    long longest = Math.min(wiring.options().snapshotChunkBytes, window.pieceBytes());
    reading = true;
    chunks++;
    long from = position;
    int length = (int) Math.min(longest, size - from);
    position += length;
    files.execute(() -> read(from, length));
  }

  private void read(long from, int length) {
    if (!channel.isActive()) {
      return;
    }
    byte[] bytes = new byte[length];
    byte[] data;
    try {
      int done = 0;
      while (done < length) {
        int read = source.read(from + done, bytes, done, length - done);
        if (read <= 0) {
          throw new IOException("the snapshot ends at " + (from + done) + " of " + size);
        }
        done += read;
      }
      data = isCompressed ? ChunkCompression.compress(bytes) : bytes;
    } catch (IOException | RuntimeException | Error e) {
      LOG.error("cannot go on sending a snapshot to member {}", peer, e);
      onLoop(() -> end(SnapshotFrames.CANNOT_GO_ON));
      return;
    }
    int crc = SnapshotFrames.checksum(from, bytes, 0, length);
    onLoop(() -> write(from, length, data, crc));
  }

  private void write(long from, int plainLength, byte[] bytes, int crc) {
    onRead();
    if (closeIfRemoved()) {
      return;
    }
    window.onSent(bytes.length);
    window.onMark(nanoTime());
    int prefixBytes = SnapshotFrames.prefixBytes(isCompressed);
    ByteBuf prefix =
        channel
            .alloc()
            .buffer(FrameDecoder.LENGTH_BYTES + prefixBytes)
            .writeInt(prefixBytes + bytes.length)
            .writeLong(from)
            .writeInt(crc);
    channel.write(isCompressed ? prefix.writeInt(plainLength) : prefix);
    channel
        .writeAndFlush(Unpooled.wrappedBuffer(bytes))
        .addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE)
        .addListener(written -> written(written.isSuccess(), plainLength));
    readNext();
  }

  private void written(boolean success, int bytes) {
    chunks--;
    if (!success) {
      return;
    }
    onProgress();
    wiring.counters().snapshotBytesSent.add(bytes);
    if (position == size && chunks == 0) {
      closeUnlessEchoed();
    } else {
      readNext();
    }
  }

  private void onLoop(Runnable task) {
    try {
      channel.eventLoop().execute(task);
    } catch (RejectedExecutionException e) {
      LOG.trace("closed", e);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    watchdog.cancel(false);
    files.execute(this::closeSource);
  }

  private void closeSource() {
    try {
      if (source != null) {
        source.close();
      }
    } catch (IOException e) {
      LOG.warn("cannot close a snapshot", e);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    Failures.close(ctx, wiring, "member " + peer, cause);
  }
}
