// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.SnapshotSupply;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.LogText;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a checkpoint when a peer asks for one, serves it, and deletes it when it is idle.
 *
 * <p>A peer asks for the snapshot that it was offered, and gets a checkpoint at that index or
 * later. Checkpoints do not depend on the log's snapshot, so compaction never ends a transfer.
 *
 * <p><b>Threads.</b> The loop's, but for {@link #open}. No file is touched under the lock.
 */
@NullMarked
public final class CheckpointServer implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** How many checkpoints may exist at a time; further peers wait. */
  private static final int MAX_CHECKPOINTS = 3;

  /** After how many election timeouts without a reader a checkpoint is deleted. */
  private static final int IDLE_TIMEOUTS = 10;

  /** The same while a live follower needs a snapshot; its rate limit may be what holds it up. */
  private static final int AWAITED_TIMEOUTS = 600;

  /** How much of its own files even a slow peer hashes in an election timeout. */
  private static final long HASHED_BYTES_PER_TIMEOUT = 32 << 20;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final DurableMachine machine;
  private final SnapshotSupply supply;
  private long checkAt = Long.MAX_VALUE;

  /** The size of the last checkpoint. */
  private long lastBytes;

  /** How often the state has been replaced. */
  private long restores;

  /** Of the last checkpoint's files. */
  private volatile Map<CheckpointHasher.Stamp, String> hashes = Map.of();

  // Guarded by this.
  private final TreeMap<Long, ServedCheckpoint> served = new TreeMap<>();
  private boolean isMaking;

  /** Why the last attempt failed; reported to the next peer that asks. */
  private @Nullable Exception failure;

  public CheckpointServer(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      DurableMachine machine,
      SnapshotSupply supply) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.machine = machine;
    this.supply = supply;
  }

  /** See {@code Transport.Listener.openCheckpoint}. For any thread; does not block. */
  public synchronized SnapshotStore.@Nullable Source open(EntryId id, long end) throws IOException {
    // At once: the loop may not have dropped the checkpoints of a discarded state yet.
    if (group.health().stateFence().reason() != null) {
      throw new IOException("this member's own state is being replaced");
    }
    if (discardIf(ServedCheckpoint::isBroken)) {
      group.post(
          () ->
              supply.onFailure(
                  new IOException(
                      "a file of the checkpoint has changed, is corrupt or cannot be read")));
    }
    if (end != 0) {
      ServedCheckpoint found = served.get(id.index());
      return found == null || !found.id().equals(id) ? null : found.openFiles(end);
    }
    Map.Entry<Long, ServedCheckpoint> newest = served.lastEntry();
    if (newest != null && newest.getKey() >= id.index()) {
      return newest.getValue().openManifest();
    }
    Exception cause = failure;
    failure = null;
    if (cause != null) {
      throw new IOException("cannot make a checkpoint: " + LogText.messageOrType(cause), cause);
    }
    if (!isMaking) {
      isMaking = true;
      group.post(() -> make(id.index()));
    }
    SnapshotMetadata asked = new SnapshotMetadata(id, Membership.NONE);
    return new ServedCheckpoint.Bytes(asked, new byte[0], Manifest.PENDING);
  }

  private synchronized void make(long lowestIndex) {
    if (served.size() >= MAX_CHECKPOINTS || core.status().appliedIndex() < lowestIndex) {
      isMaking = false;
    } else {
      supply.checkpoint.start();
      machine.checkpoints().make(new Making());
    }
  }

  private synchronized void onEnded(@Nullable Exception cause) {
    isMaking = false;
    failure = cause;
  }

  /** One checkpoint on its way from the apply worker over the snapshot worker to the peers. */
  private final class Making implements Checkpoints.Listener {
    /** Null if the state is not fit to be served. The loop's. */
    private @Nullable SnapshotMetadata snapshot;

    private long restoresBefore;
    private volatile long generation;

    @Override
    public void onBegun(long index) {
      generation = machine.corruption().generation();
      group.post(
          () -> {
            // A state that is about to be replaced must not spread to other members.
            if (!core.isRestoring() && index >= core.status().snapshotIndex()) {
              snapshot = core.snapshotMetadata(index);
              restoresBefore = restores;
            }
          });
    }

    @Override
    public void onWritten(Path directory) {
      group.post(
          () -> {
            SnapshotMetadata found = snapshot;
            long term = core.status().hardState().term();
            context.snapshotsOf(group.id()).add(Task.of(() -> hash(directory, found, term)));
          });
    }

    @Override
    public void onFailed(Exception cause) {
      group.post(
          () -> {
            supply.checkpoint.end();
            supply.onFailure(cause);
            onEnded(cause);
          });
    }

    private void hash(Path directory, @Nullable SnapshotMetadata found, long term) {
      try {
        if (found == null) {
          throw new IOException("this member's own state is being restored");
        }
        hashSlice(directory, found, term, new CheckpointHasher(directory, hashes));
      } catch (IOException | RuntimeException e) {
        abandon(directory, e);
      }
    }

    private void hashSlice(
        Path directory, SnapshotMetadata found, long term, CheckpointHasher hasher) {
      if (machine.isStopping()) {
        return;
      }
      try {
        if (!hasher.advance()) {
          context
              .snapshotsOf(group.id())
              .add(Task.of(() -> hashSlice(directory, found, term, hasher)));
          return;
        }
        // After the hashes, which then prove to a peer that it has the bytes that were verified.
        verify(directory);
        hashes = hasher.cache();
        Manifest manifest = new Manifest(found, term, hasher.items());
        ServedCheckpoint made =
            new ServedCheckpoint(
                directory, manifest, hasher.stamps(), context.metrics.checkpointBytesSent);
        LOG.info(
            "member {}: group {}: made a checkpoint for a follower at index {}, {} files, {} bytes",
            MemberId.text(context.identity.member().id()),
            group.id(),
            found.index(),
            manifest.files().size(),
            made.bytes());
        group.post(() -> serve(made, restoresBefore));
      } catch (IOException | RuntimeException e) {
        abandon(directory, e);
      }
    }

    private void verify(Path directory) throws IOException {
      try {
        machine.checkpoints().verify(directory);
      } catch (IOException | RuntimeException e) {
        machine.corruption().maybeDiscard(e, generation);
        throw e;
      }
    }

    private void abandon(Path directory, Exception cause) {
      machine.checkpoints().delete(directory);
      onFailed(cause);
    }
  }

  private synchronized void serve(ServedCheckpoint made, long restoresBefore) {
    if (restores != restoresBefore || served.putIfAbsent(made.id().index(), made) != null) {
      discard(made);
    }
    lastBytes = made.bytes();
    onEnded(null);
    supply.checkpoint.end();
    supply.onCheckpointMade();
    checkAt = Math.min(checkAt, group.ticks() + context.options.electionTicks());
    group.touch();
  }

  /** The state is being replaced. It may have been corrupt, and so may its checkpoints. */
  public synchronized void onRestoring() {
    restores++;
    failure = null;
    hashes = Map.of();
    discardIf(checkpoint -> true);
  }

  /**
   * A peer has found a checkpoint corrupt. Its word is no proof: the next checkpoint is verified
   * here like any other, and that decides whether the database is corrupt.
   */
  public synchronized void onRejected(long index) {
    if (discardIf(checkpoint -> checkpoint.id().index() == index)) {
      hashes = Map.of();
      supply.onFailure(
          new IOException("a peer has found the checkpoint at index " + index + " corrupt"));
      if (!isMaking) {
        isMaking = true;
        make(index);
      }
    }
  }

  /** Returns whether it discarded any. */
  private boolean discardIf(Predicate<ServedCheckpoint> isUseless) {
    int before = served.size();
    for (ServedCheckpoint checkpoint : List.copyOf(served.values())) {
      if (isUseless.test(checkpoint)) {
        served.remove(checkpoint.id().index());
        discard(checkpoint);
      }
    }
    return served.size() < before;
  }

  private void discard(ServedCheckpoint checkpoint) {
    context
        .snapshotsOf(group.id())
        .add(Task.of(() -> machine.checkpoints().delete(checkpoint.directory())));
  }

  /** The size of the newest checkpoint that is being served; 0 if there is none. */
  public synchronized long bytes() {
    return served.isEmpty() ? 0 : served.lastEntry().getValue().bytes();
  }

  /**
   * The size of the last checkpoint, even if it is deleted: its receiver may still be catching up.
   * Unlimited while one is being made within its time limit, because its size is not known yet.
   */
  public synchronized long transferBytes() {
    return isMaking && supply.failures() == 0 ? Long.MAX_VALUE : lastBytes;
  }

  @Override
  public long dueTick() {
    return checkAt;
  }

  @Override
  public void onTick(long now) {
    if (now >= checkAt) {
      checkAt = discardIdle() ? now + context.options.electionTicks() : Long.MAX_VALUE;
    }
  }

  /** Returns whether any are left. */
  private synchronized boolean discardIdle() {
    boolean isAwaited = served.size() < MAX_CHECKPOINTS && core.isSnapshotNeeded();

    discardIf(
        checkpoint -> {
          long hashing =
              checkpoint.isBeingCompared() ? checkpoint.bytes() / HASHED_BYTES_PER_TIMEOUT : 0;
          return checkpoint.checkIdle() > hashing + (isAwaited ? AWAITED_TIMEOUTS : IDLE_TIMEOUTS);
        });

    return !served.isEmpty();
  }
}
