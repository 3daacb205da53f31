// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.health.StorageFault;
import dev.balsa.raft.model.SnapshotFetch;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.Backoff;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to fetch a checkpoint: asks for the manifest until the peer has one, reuses the files
 * that this member has, fetches the rest range by range, and writes the marker.
 *
 * <p><b>Threads.</b> The loop's; each step runs on a worker or the transport and posts its result.
 */
@NullMarked
public final class CheckpointFetch {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** How often in a row a range may fail. A new attempt has to hash this member's files again. */
  private static final int MAX_RANGE_FAILURES = 4;

  /** For how many election timeouts the peer may be making its checkpoint. */
  private static final int MAX_PENDING_TIMEOUTS = 600;

  /** Hears the outcome, once, on the loop. */
  public interface Listener {
    /** The checkpoint and its marker are durable. It may be newer than the offered snapshot. */
    void onFetched(SnapshotMetadata snapshot, long bytes);

    void onFailed(Throwable cause);

    /** The checkpoint at this index has arrived as it was sent, and is corrupt. */
    void onCorrupt(long index, Throwable cause);
  }

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final DurableMachine machine;
  private final SnapshotFetch offer;
  private final long latest;
  private final Listener listener;
  private final Backoff pause;
  private final long pendingUntil;
  private boolean isCancelled;
  private int failures;

  /** The transfer that may have reserved disk space. */
  private @Nullable Staging started;

  /** The step that waits for {@code dueTick}. */
  private Runnable delayed = () -> {};

  private long dueTick = Long.MAX_VALUE;

  /** Snapshots and checkpoints above {@code latest} are leftovers, and are removed. */
  public CheckpointFetch(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      DurableMachine machine,
      SnapshotFetch offer,
      long latest,
      Listener listener) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.machine = machine;
    this.offer = offer;
    this.latest = latest;
    this.listener = listener;
    int timeout = context.options.electionTicks();
    this.pause = new Backoff(timeout);
    this.pendingUntil = group.ticks() + (long) MAX_PENDING_TIMEOUTS * timeout;
  }

  /**
   * Asks for the manifest.
   *
   * @param ordinary takes over if the peer's machine is in memory, and it sends its snapshot
   */
  public void start(Transport.SnapshotReceiver ordinary) {
    if (!maybeGiveUp()) {
      context.transport.fetchCheckpoint(
          request(offer.snapshot()),
          0,
          context.fetchWatch.watch(group.id(), new ManifestReceiver(ordinary)));
    }
  }

  /** Fails the attempt at its next step; what has arrived stays. */
  public void cancel() {
    isCancelled = true;
    if (dueTick != Long.MAX_VALUE) {
      after(0, this::maybeGiveUp);
    }
  }

  private boolean maybeGiveUp() {
    long leader = core.status().leader();
    // A member that has a leader fetches only from it.
    if (isCancelled || (leader != 0 && leader != offer.from().id())) {
      fail(new IOException("the leader has changed, or made another offer"));
      return true;
    }
    return false;
  }

  public long dueTick() {
    return dueTick;
  }

  public void onTick(long now) {
    if (now >= dueTick) {
      dueTick = Long.MAX_VALUE;
      delayed.run();
    }
  }

  private void after(long ticks, Runnable step) {
    delayed = step;
    dueTick = group.ticks() + ticks;
    group.touch();
  }

  private void afterPause(Runnable step) {
    pause.begin(group.ticks());
    after(pause.until() - group.ticks(), step);
  }

  private Transport.SnapshotRequest request(SnapshotMetadata snapshot) {
    return new Transport.SnapshotRequest(group.id(), offer.from(), snapshot.id());
  }

  private void fail(Throwable cause) {
    group.post(() -> reportFailure(cause));
  }

  private void reportFailure(Throwable cause) {
    // Or the next attempt would find the disk reserved by this one.
    if (started != null) {
      context.checkpointSpace.release(started);
    }
    listener.onFailed(cause);
  }

  private final class ManifestReceiver implements Transport.SnapshotReceiver {
    private final Transport.SnapshotReceiver ordinary;
    private volatile long tag;
    private volatile byte[] bytes = new byte[0];

    ManifestReceiver(Transport.SnapshotReceiver ordinary) {
      this.ordinary = ordinary;
    }

    @Override
    public SnapshotStore.Sink begin(long size, long digest) throws IOException {
      tag = digest;
      if (digest != Manifest.READY && digest != Manifest.PENDING) {
        return ordinary.begin(size, digest);
      }
      Manifest.requireSize(size);
      ByteBuffer buffer = ByteBuffer.allocate((int) size);
      return new SnapshotStore.Sink() {
        @Override
        public long position() {
          return buffer.position();
        }

        @Override
        public void write(int b) {
          buffer.put((byte) b);
        }

        @Override
        public void write(byte[] chunk, int offset, int length) {
          buffer.put(chunk, offset, length);
        }

        @Override
        public void commit() {
          bytes = buffer.array();
        }
      };
    }

    @Override
    public void onComplete() {
      if (tag == Manifest.PENDING) {
        group.post(this::askAgain);
      } else if (tag != Manifest.READY) {
        ordinary.onComplete();
      } else {
        try {
          Transfer transfer = new Transfer(Manifest.decode(bytes), Manifest.digestOf(bytes));
          group.post(transfer::start);
        } catch (IOException e) {
          fail(e);
        }
      }
    }

    private void askAgain() {
      if (group.ticks() < pendingUntil) {
        afterPause(() -> start(ordinary));
      } else {
        listener.onFailed(new IOException("the leader is still making its checkpoint"));
      }
    }

    @Override
    public void onFailure(Throwable cause) {
      fail(cause);
    }
  }

  /** The steps that follow the manifest. Its own checkpoint shows which files this member has. */
  private final class Transfer implements Checkpoints.Listener {
    private final SnapshotMetadata snapshot;
    private final long senderTerm;
    private final long digest;
    private final long fileCount;
    private final Staging staging;

    Transfer(Manifest manifest, long digest) {
      this.snapshot = manifest.snapshot();
      this.senderTerm = manifest.senderTerm();
      this.digest = digest;
      this.fileCount =
          manifest.files().stream().filter(file -> !file.name().equals(ReleaseRecord.FILE)).count();
      this.staging =
          new Staging(
              machine.files(),
              manifest,
              context.metrics,
              context.checkpointSpace,
              machine::isStopping);
    }

    void start() {
      // What was committed in a later term may contradict the leader of this member's term.
      if (senderTerm > core.status().hardState().term()
          || snapshot.index() < offer.snapshot().index()) {
        listener.onFailed(
            new IOException("the checkpoint at " + snapshot.id() + " does not match the offer"));
      } else {
        started = staging;
        // Behind an installation that is still running: its files are the ones worth reusing.
        group.applies().add(Task.of(this::findOwnFiles));
      }
    }

    private void findOwnFiles() {
      // A database in one file changes with every entry, so this member's would not match.
      if (machine.storedIndex() == 0 || fileCount == 1) {
        context.snapshotsOf(group.id()).add(Task.of(() -> prepare(null)));
      } else {
        machine.checkpoints().make(this);
      }
    }

    @Override
    public void onWritten(Path own) {
      prepare(own);
    }

    @Override
    public void onFailed(Exception cause) {
      // The database may be corrupt, and that the reason for this transfer.
      LOG.info("group {}: no local files can be reused: {}", group.id(), cause.toString());
      context.snapshotsOf(group.id()).add(Task.of(() -> prepare(null)));
    }

    private void prepare(@Nullable Path own) {
      try {
        staging.prepare(own, latest);
        compare(own);
      } catch (IOException | RuntimeException e) {
        abandon(own, e);
      }
    }

    private void compare(@Nullable Path own) {
      try {
        if (staging.advance()) {
          group.post(this::next);
        } else {
          context.snapshotsOf(group.id()).add(Task.of(() -> compare(own)));
        }
      } catch (IOException | RuntimeException e) {
        abandon(own, e);
      }
    }

    private void abandon(@Nullable Path own, Exception cause) {
      if (own != null) {
        machine.checkpoints().delete(own);
      }
      fail(cause);
    }

    private void next() {
      if (maybeGiveUp()) {
        return;
      }
      Staging.Range range = staging.nextMissing(context.checkpointRate.rangeBytes());
      if (range == null) {
        context.snapshotsOf(group.id()).add(Task.of(this::finish));
        return;
      }
      long ticks = context.checkpointRate.reserve(range.end() - range.start());
      if (ticks == 0) {
        fetch(range);
      } else {
        after(ticks, () -> fetch(range));
      }
    }

    private void fetch(Staging.Range range) {
      Transport.SnapshotReceiver receiver =
          new Transport.SnapshotReceiver() {
            @Override
            public SnapshotStore.Sink begin(long size, long sentDigest) throws IOException {
              if (size != range.end() || sentDigest != digest) {
                throw new IOException("the peer has replaced its checkpoint at " + snapshot.id());
              }
              group.health().transfers().progress.totalBytes = staging.bytes();
              return staging.sink(range);
            }

            @Override
            public void onComplete() {
              group.post(() -> onRangeEnded(null));
            }

            @Override
            public void onFailure(Throwable cause) {
              group.post(() -> onRangeEnded(cause));
            }
          };
      context.transport.fetchCheckpoint(
          request(snapshot),
          range.end(),
          context.fetchWatch.watch(group.id(), group.health().transfers().fence(receiver)));
    }

    private void onRangeEnded(@Nullable Throwable failure) {
      if (failure == null) {
        failures = 0;
        pause.end();
        group.health().faults().clear(StorageFault.Step.FETCH);
        next();
      } else if (++failures < MAX_RANGE_FAILURES) {
        afterPause(this::next);
      } else {
        reportFailure(failure);
      }
    }

    private void finish() {
      try {
        // Before the core hears of it, which would give up this member's log and database for it.
        staging.assemble(machine.checkpoints()::verify);
      } catch (IOException | RuntimeException e) {
        if (Failures.corruption(e) == null) {
          fail(e);
        } else {
          context.checkpointSpace.release(staging);
          group.post(() -> listener.onCorrupt(snapshot.index(), e));
        }
        return;
      }
      try {
        context.checkpointSpace.release(staging);
        SnapshotStore store = context.storage.snapshots();
        store.removeAbove(group.id(), latest);
        try (SnapshotStore.Sink sink = store.create(group.id(), snapshot)) {
          new Marker(snapshot.index()).writeTo(sink);
          sink.commit();
        }
        group.post(() -> listener.onFetched(snapshot, staging.bytes()));
      } catch (IOException | RuntimeException e) {
        fail(e);
      }
    }
  }
}
