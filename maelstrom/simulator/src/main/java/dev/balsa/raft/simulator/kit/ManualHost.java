// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.kit;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.time.Instant;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** A host without peers, whose agents run on the calling thread. */
@NullMarked
final class ManualHost {
  private static final int PATIENCE_SECONDS = 60;

  final RaftHost host;
  private final Clock clock;
  private final Agent loop;
  private final Semaphore work = new Semaphore(0);

  /** Moves only when it is set. */
  static final class Clock implements NanoClock {
    private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

    volatile long nanos;

    /** Added to the monotonic clock during {@link ManualHost#tick}. */
    private volatile long skewNanos;

    @Override
    public long nanoTime() {
      return nanos + skewNanos;
    }

    @Override
    public long epochMillis() {
      return START.toEpochMilli() + TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    /** When the clock shows this time; saturates. */
    long nanosAt(long epochMillis) {
      return TimeUnit.MILLISECONDS.toNanos(epochMillis - START.toEpochMilli());
    }
  }

  ManualHost(RaftHost.Builder builder, Clock clock) {
    this.host = builder.transport(new NoPeers()).foundWithoutOrder(true).build();
    this.clock = clock;
    this.loop =
        host.agents().stream().filter(each -> each.name().equals("loop")).findAny().orElseThrow();
    for (Agent agent : host.agents()) {
      agent.onWork(work::release);
      agent.pinTo(Thread.currentThread());
    }
  }

  /** Does all the work that needs no time. */
  void settle() {
    for (int done = 1; done > 0; ) {
      done = 0;
      for (Agent agent : host.agents()) {
        done += agent.doWork();
      }
    }
    work.drainPermits();
  }

  /**
   * Moves the clock to the loop's next timer, or to {@code limitNanos} if that comes first. The
   * other agents only do housekeeping every few seconds, which may come late.
   */
  void step(long limitNanos) {
    clock.nanos = Math.max(Math.min(limitNanos, loop.dueNanos()), clock.nanos + 1);
    settle();
  }

  /**
   * Gives the loop its next due tick while no time passes, by showing it a later clock for one
   * iteration. Only to start and stop: a leader would add that time to its next time entry.
   */
  void tick() {
    long due = loop.dueNanos();
    if (due != Long.MAX_VALUE) {
      clock.skewNanos = Math.max(0, due - clock.nanos);
      loop.doWork();
      clock.skewNanos = 0;
    }
  }

  /**
   * Leaves the clock alone, so that a slow thread of the machine cannot change a test's result.
   *
   * @param onIdle called whenever the host has nothing left to do
   */
  void runUntil(BooleanSupplier isDone, Runnable onIdle) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    for (settle(); !isDone.getAsBoolean(); settle()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            "not done after "
                + PATIENCE_SECONDS
                + " s; if it waits for a timer, call advance first");
      }
      try {
        var _ = work.tryAcquire(1, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("the wait was interrupted", e);
      }
      onIdle.run();
    }
  }

  private static final class NoPeers implements Transport {
    @Override
    public void start(LogIdentity self, Listener listener) {}

    @Override
    public void addPeer(long id, String address) {}

    @Override
    public void removePeer(long id) {}

    @Override
    public void send(long group, Message message) {}

    @Override
    public boolean carriesMemberQueries() {
      return true;
    }

    @Override
    public void flush() {}

    @Override
    public void fetchSnapshot(SnapshotRequest request, SnapshotReceiver receiver) {
      receiver.onFailure(new IOException("this member has no peers"));
    }

    @Override
    public void close() {}
  }
}
