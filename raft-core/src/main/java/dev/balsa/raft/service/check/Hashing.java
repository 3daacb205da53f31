// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.health.UnencodableState;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.service.check.Answer.Stage;
import dev.balsa.raft.service.control.CheckControl.Progress;
import dev.balsa.raft.service.control.CheckControl.View;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hashes one view on the host's check worker, and releases it exactly once.
 *
 * <p>After each MiB it pauses for as long as that MiB took. It so uses at most half of a core and
 * of the disk's time, whatever their speed, and never waits on a clock that a test holds still.
 *
 * <p><b>Threads.</b> {@link #run} on the check worker; the rest on any.
 */
@NullMarked
final class Hashing extends Task {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final int SLICE_BYTES = 1 << 20;
  private static final int HASH_BYTES = 16;
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final HostContext context;
  private final Consumer<UnencodableState> onUnencodable;
  private final Consumer<Answer> onEnd;

  /**
   * The thread that takes the view out releases it. A cancelled task in a queue so holds no copy.
   */
  private final AtomicReference<@Nullable View> untaken;

  private volatile boolean hasYielded;

  /** The time that it took to get the view, less the pauses so far. */
  private long extraNanos;

  private final CountDownLatch cancelled = new CountDownLatch(1);

  /** Held while the view is in use. */
  private final Object inUse = new Object();

  Hashing(
      HostContext context,
      View view,
      long viewNanos,
      Consumer<UnencodableState> onUnencodable,
      Consumer<Answer> onEnd) {
    this.onUnencodable = onUnencodable;
    this.extraNanos = viewNanos;
    this.context = context;
    this.untaken = new AtomicReference<>(view);
    this.onEnd = onEnd;
  }

  @Override
  public void run() {
    synchronized (inUse) {
      View view = untaken.getAndSet(null);
      if (view != null) {
        long began = context.clock.nanoTime();
        Answer answer = hash(view);
        long now = context.clock.nanoTime();
        context.checkBudget.onHashed(
            now, now - began + extraNanos, context.state.healthyGroups.get());
        end(view, answer);
      }
    }
  }

  private Answer hash(View view) {
    Answer answer;
    try {
      Sink sink = new Sink();
      stateOf(view).writeTo(sink);
      String hash = HexFormat.of().formatHex(sink.digest.digest(), 0, HASH_BYTES);
      answer = new Answer(Stage.DONE, sink.bytes, view.format(), view.sessions(), hash);
    } catch (Throwable e) {
      if (!isCancelled()) {
        LOG.warn("a state check could not read the state", e);
        Optional.ofNullable(UnencodableState.in(e)).ifPresent(onUnencodable);
      }
      answer = Answer.failed(e.toString());
    }
    // A view that swallows the stream's exception would give the hash of a part of the state.
    return isCancelled() ? cancellation() : answer;
  }

  private Answer cancellation() {
    return Answer.of(hasYielded ? Stage.COLLIDED : Stage.SKIPPED, 0);
  }

  private static Snapshot stateOf(View view) {
    return Objects.requireNonNull(view.state());
  }

  private void end(View view, Answer answer) {
    try {
      stateOf(view).release();
    } catch (Throwable e) {
      LOG.warn("a state machine could not release the view of a state check", e);
    }
    onEnd.accept(answer);
  }

  /** Makes the view's next write fail. Does not block. */
  void cancel() {
    cancelled.countDown();
  }

  private boolean isCancelled() {
    return cancelled.getCount() == 0;
  }

  /** Returns when the view is released. Does not wait for the views of other groups. */
  void cancelAndWait() {
    cancel();
    synchronized (inUse) {
      endIfQueued();
    }
  }

  /** Cancels with an answer that makes the check start again. Does not wait for a running hash. */
  void yieldToSnapshot() {
    hasYielded = true;
    cancel();
    endIfQueued();
  }

  private void endIfQueued() {
    View view = untaken.getAndSet(null);
    if (view != null) {
      end(view, cancellation());
    }
  }

  private final class Sink extends OutputStream implements Progress {
    private final MessageDigest digest;
    private long bytes;
    private long pauseAt = SLICE_BYTES;
    private long sliceBegan = context.clock.nanoTime();

    Sink() {
      digest = Sha256.newDigest();
    }

    @Override
    public void write(int value) throws IOException {
      digest.update((byte) value);
      onHashed(1);
    }

    @Override
    public void write(byte[] data, int offset, int length) throws IOException {
      digest.update(data, offset, length);
      onHashed(length);
    }

    @Override
    public void onHashed(int length) throws IOException {
      bytes += length;
      context.metrics.stateCheckBytes.add(length);
      if (bytes >= pauseAt) {
        pauseAt = bytes + SLICE_BYTES;
        long sliceEnded = context.clock.nanoTime();
        pause(Math.min(sliceEnded - sliceBegan, MAX_PAUSE_NANOS));
        sliceBegan = context.clock.nanoTime();
        extraNanos -= sliceBegan - sliceEnded;
      }
      if (isCancelled()) {
        throw new IOException("the state check was cancelled");
      }
    }

    private void pause(long nanos) throws IOException {
      try {
        var _ = cancelled.await(nanos, TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        cancel();
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the state check was interrupted");
      }
    }
  }
}
