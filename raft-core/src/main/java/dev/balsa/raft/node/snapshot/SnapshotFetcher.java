// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.health.StorageFault;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.SnapshotFetch;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.SnapshotSupply;
import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.context.StorageFaults;
import dev.balsa.raft.node.context.TransferSpace;
import dev.balsa.raft.node.durable.CheckpointFetch;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.util.ExponentialBackoff;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the snapshots that the core of one group asks for, and reports the end of each fetch to
 * it.
 *
 * <p><b>Threads.</b> The loop's alone; the transport's threads post their results to it.
 */
@NullMarked
final class SnapshotFetcher {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** The longest pause after a corrupt checkpoint, in election timeouts. */
  private static final int MAX_REJECTION_PAUSE = 256;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final BooleanSupplier isTaking;
  private final Runnable onEnded;

  final UnrecoveredWrites unrecovered;

  /** Null if the state is in memory. */
  private final @Nullable DurableMachine durable;

  /** The fetch in flight, if it is one of a checkpoint. */
  private @Nullable CheckpointFetch checkpoint;

  private boolean isFetching;

  /**
   * Corrupt checkpoints in a row from one sender. The next costs a transfer, and may be the same.
   */
  private long rejectedInARow;

  private long rejectedFrom;
  private long rejectedUntil;
  private long lastSender;
  private GroupSnapshots.Rejections rejections = (sender, index) -> {};

  /** How many fetches have failed in a row, and the index of the last of them. */
  private int failures;

  private long failedIndex;

  /** The highest index of a fetched snapshot that the core may have taken. */
  private long delivered;

  /** The core has asked for it, and it waits for the store, an operator or a rejection's pause. */
  private @Nullable SnapshotFetch wanted;

  /** Why the last fetch failed; logged once, not with each attempt. */
  private @Nullable String lastFailure;

  /** The store takes one snapshot at a time, so a fetch waits while {@code isTaking} holds. */
  SnapshotFetcher(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      @Nullable DurableMachine durable,
      BooleanSupplier isTaking,
      Runnable onEnded) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.durable = durable;
    this.isTaking = isTaking;
    this.onEnded = onEnded;

    this.unrecovered = new UnrecoveredWrites(core, context.identity.bootEpoch());
  }

  boolean isFetching() {
    return isFetching;
  }

  /** Consecutive failures, until a fetch succeeds or the member catches up without one. */
  int failures() {
    if (failures > 0
        && !core.isRestoring()
        && core.firstCorruptIndex() == 0
        && core.status().hardState().commit() >= failedIndex) {
      failures = 0;
      group.health().faults().clear(StorageFault.Step.FETCH);
    }
    return failures;
  }

  /** The core needs the leader's snapshot. */
  void fetch(SnapshotFetch fetch) {
    wanted = fetch;
    maybeAbort();
    maybeFetch();
  }

  /** The core takes a former leader's snapshot only in place of corrupt entries. */
  void onLeader(long leader) {
    long sender = wanted == null ? lastSender : wanted.from().id();
    if (leader != 0 && leader != sender && core.firstCorruptIndex() == 0) {
      abort();
    }
  }

  /** The next fetch waits for the end of one that the core no longer wants. */
  void maybeAbort() {
    if (core.isFetchSuperseded()) {
      abort();
    }
  }

  /** The core would discard what is being fetched, and its sender may have gone silent. */
  private void abort() {
    if (wanted != null) {
      core.onSnapshotFailed(wanted.snapshot().id());
      wanted = null;
    } else if (isFetching) {
      context.transport.abortFetch(group.id());
      if (checkpoint != null) {
        checkpoint.cancel();
      }
    }
  }

  /** Begins the fetch that waits, if the store is free. */
  void maybeFetch() {
    if (wanted == null || isTaking.getAsBoolean()) {
      return;
    }
    if (unrecovered.forbidFetch(wanted.snapshot().membership())) {
      return;
    }
    if (isPausingForRejection()) {
      group.touch();
      return;
    }
    lastSender = wanted.from().id();
    SnapshotFetch fetch = wanted;
    wanted = null;
    isFetching = true;
    group.health().transfers().progress.begin("fetching", fetch.snapshot().index());
    context.metrics.snapshotFetches.add(1);
    // A repair holds on to a fetched snapshot that the log does not refer to yet.
    long latest = core.isRestoring() ? Long.MAX_VALUE : core.status().snapshotIndex();
    if (lastFailure == null && LOG.isInfoEnabled()) {
      LOG.info(
          "member {}: group {}: fetching the snapshot at index {}, term {} from member {} ({})",
          member(),
          group.id(),
          fetch.snapshot().index(),
          fetch.snapshot().id().term(),
          fetch.from(),
          reason());
    }
    Transport.SnapshotReceiver receiver =
        new Transport.SnapshotReceiver() {
          private volatile long bytes;

          @Override
          public SnapshotStore.Sink begin(long size, long digest) throws IOException {
            bytes = size;
            group.health().transfers().progress.totalBytes = size;
            group.health().faults().clear(StorageFault.Step.FETCH);
            context.storage.snapshots().removeAbove(group.id(), latest);
            return context.storage.snapshots().receive(group.id(), fetch.snapshot(), size, digest);
          }

          @Override
          public void onComplete() {
            group.post(() -> onFetched(fetch, fetch.snapshot(), bytes));
          }

          @Override
          public void onFailure(Throwable cause) {
            group.post(() -> onFetchFailed(fetch, cause));
          }
        };
    receiver = group.health().transfers().fence(receiver);
    if (durable == null) {
      context.transport.fetchSnapshot(
          new Transport.SnapshotRequest(group.id(), fetch.from(), fetch.snapshot().id()),
          context.fetchWatch.watch(group.id(), receiver));
    } else {
      // A complete checkpoint that a crash or a leader change kept from the core is reused.
      long needed = Math.min(latest, Math.max(delivered, core.status().snapshotIndex()));
      checkpoint =
          new CheckpointFetch(context, group, core, durable, fetch, needed, outcome(fetch));
      checkpoint.start(receiver);
    }
  }

  private boolean isPausingForRejection() {
    return wanted != null && wanted.from().id() == rejectedFrom && group.ticks() < rejectedUntil;
  }

  void onRejection(GroupSnapshots.Rejections listener) {
    rejections = listener;
  }

  /** The checkpoint that was fetched last is corrupt. */
  void onRejected(long index) {
    long timeout = context.options.electionTicks();
    if (lastSender != rejectedFrom) {
      rejectedInARow = 0;
    }
    rejectedFrom = lastSender;
    rejectedUntil =
        group.ticks()
            + ExponentialBackoff.delay(timeout, MAX_REJECTION_PAUSE * timeout, rejectedInARow++);
    rejections.onRejected(lastSender, index);
  }

  void onRestored() {
    rejectedInARow = 0;
  }

  private String reason() {
    StateFence.Reason discarded = group.health().stateFence().reason();
    if (discarded != null) {
      return discarded.description();
    }
    if (core.isRestoring()) {
      String lost = context.options.repair() ? ", or the snapshot is lost" : "";
      return "restoreFromLeader() called" + (durable == null ? lost : ", or the database is lost");
    }
    return core.firstCorruptIndex() != 0
        ? "it replaces corrupt entries"
        : "the leader has compacted entries that this member lacks";
  }

  private CheckpointFetch.Listener outcome(SnapshotFetch fetch) {
    return new CheckpointFetch.Listener() {
      @Override
      public void onFetched(SnapshotMetadata snapshot, long bytes) {
        SnapshotFetcher.this.onFetched(fetch, snapshot, bytes);
      }

      @Override
      public void onFailed(Throwable cause) {
        onFetchFailed(fetch, cause);
      }

      @Override
      public void onCorrupt(long index, Throwable cause) {
        onRejected(index);
        onFetchFailed(
            fetch,
            new IOException(
                "its checkpoint is corrupt, so this member keeps its own database; if that member stays leader, transfer leadership and repair its database: "
                    + cause.getMessage(),
                cause));
      }
    };
  }

  private void onFetched(SnapshotFetch fetch, SnapshotMetadata received, long bytes) {
    checkpoint = null;
    if (LOG.isInfoEnabled()) {
      LOG.info(
          "member {}: group {}: fetched the snapshot at index {}, term {}, {} bytes from member {}",
          member(),
          group.id(),
          received.index(),
          received.id().term(),
          bytes,
          fetch.from());
    }
    isFetching = false;
    group.health().transfers().progress.end();
    lastFailure = null;
    failures = 0;
    group.health().faults().clear(StorageFault.Step.FETCH);
    if (!group.isStopped()) {
      if (core.status().leader() == fetch.from().id()) {
        delivered = Math.max(delivered, received.index());
      }
      core.onSnapshotReceived(fetch.snapshot().id(), received);
      onEnded.run();
    }
  }

  private void onFetchFailed(SnapshotFetch fetch, Throwable cause) {
    isFetching = false;
    group.health().transfers().progress.end();
    checkpoint = null;
    if (!group.isStopped()) {
      String why = "from member " + fetch.from() + ": " + cause;
      if (!why.equals(lastFailure)) {
        LOG.warn(
            "member {}: group {}: cannot fetch the snapshot at index {}, term {} {}",
            member(),
            group.id(),
            fetch.snapshot().index(),
            fetch.snapshot().id().term(),
            why);
      }
      lastFailure = why;
      failures++;
      noteFault(cause);
      failedIndex = fetch.snapshot().index();
      group.touch();
      core.onSnapshotFailed(fetch.snapshot().id());
      onEnded.run();
    }
  }

  private void noteFault(Throwable cause) {
    StorageFaults faults = group.health().faults();
    if (cause instanceof TransferSpace.Shortage shortage) {
      faults.set(
          StorageFault.Step.FETCH, true, TransferSpace.describe(shortage.missingBytes, "receive"));
    } else if (failures >= SnapshotSupply.MAX_FAILURES && core.status().leader() == lastSender) {
      // A change of the leader fails a fetch too. The cause's text may be about the sender's disk.
      faults.set(StorageFault.Step.FETCH, false, "the leader's state cannot be fetched");
    }
  }

  /** The next tick at which {@link #onTick} has something to do. */
  long dueTick() {
    if (checkpoint != null) {
      return checkpoint.dueTick();
    }

    return wanted != null && rejectedUntil > 0 ? rejectedUntil : Long.MAX_VALUE;
  }

  void onTick(long now) {
    if (rejectedUntil > 0 && now >= rejectedUntil) {
      rejectedUntil = 0;
      maybeFetch();
    }
    if (checkpoint != null) {
      checkpoint.onTick(now);
    }
  }

  private String member() {
    return MemberId.text(context.identity.member().id());
  }
}
