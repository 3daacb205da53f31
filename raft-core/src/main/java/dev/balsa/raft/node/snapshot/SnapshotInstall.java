// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.health.StorageFault;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.SnapshotFetch;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.apply.GroupMachine;
import dev.balsa.raft.node.apply.GroupRestorer;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.TransferSpace;
import dev.balsa.raft.node.durable.CheckpointServer;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.sched.Backoff;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Installs a leader's snapshot in one group, in four steps: fetch it, verify the stored file,
 * restore the state machine from it, and notify the listener. Between the first two the core
 * accepts the snapshot and asks for the restore in a Ready.
 *
 * <p><b>Threads.</b> The loop's. The transport fetches; the apply worker verifies and restores.
 */
@NullMarked
public final class SnapshotInstall implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** The longest pause before an installation is repeated, in election timeouts. */
  private static final int MAX_RETRY_PAUSE = 10;

  /** The time between two log lines about the progress, in election timeouts. */
  private static final int REPORT_PERIOD = 5;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final GroupMachine<?> machine;
  private final GroupRestorer restorer;
  private final GroupSnapshots snapshots;
  private final SnapshotFetcher fetcher;
  private final Backoff retryPause;

  /** The last snapshot that the core has accepted, until it is restored. */
  private @Nullable SnapshotMetadata latest;

  private long retryAt = NEVER;
  private long reportAt;

  /** The tick by which the leader has the acknowledgement of the last snapshot. */
  private long acknowledgedBy;

  /** Restored, and not yet reported to the listener; oldest first. */
  private final ArrayDeque<SnapshotMetadata> restored = new ArrayDeque<>(0);

  private BiConsumer<Long, String> onCorrupt = (index, problem) -> {};

  public SnapshotInstall(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      GroupMachine<?> machine,
      GroupRestorer restorer,
      GroupSnapshots snapshots) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.machine = machine;
    this.restorer = restorer;
    this.snapshots = snapshots;
    this.retryPause =
        new Backoff(
            (int)
                Math.min(
                    Integer.MAX_VALUE, (long) MAX_RETRY_PAUSE * context.options.electionTicks()));
    this.fetcher =
        new SnapshotFetcher(
            context, group, core, machine.durable(), snapshots::isStoreBusy, snapshots::goOn);
    snapshots.shareStoreWith(fetcher);
  }

  /** Sets what the loop calls with the index and the problem of a file that fails verification. */
  public void onCorrupt(BiConsumer<Long, String> handler) {
    onCorrupt = handler;
  }

  /** The core needs the leader's snapshot. */
  public void fetch(SnapshotFetch fetch) {
    reportAt = group.ticks() + (long) REPORT_PERIOD * context.options.electionTicks();
    fetcher.fetch(fetch);
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    acknowledgedBy = 0;
    fetcher.onLeader(now.leader());
  }

  @Override
  public void onMessage(Message message) {
    if (message instanceof InstallSnapshot) {
      fetcher.maybeAbort();
    }
  }

  @Override
  public boolean hasWork() {
    return !restored.isEmpty();
  }

  /**
   * A leader offers its newest snapshot until one is acknowledged. An offer that crosses that
   * acknowledgement would start a second transfer; if one is needed, the offer is repeated.
   */
  @Override
  public boolean intercept(Message message) {
    if (!(message instanceof InstallSnapshot offer) || core.isRestoring()) {
      return false;
    }
    Status status = core.status();
    return offer.from() == status.leader()
        && offer.snapshot().index() > status.snapshotIndex()
        && (status.durableIndex() < status.snapshotIndex() || group.ticks() < acknowledgedBy);
  }

  @Override
  public long dueTick() {
    return Math.min(reportTick(), Math.min(retryAt, fetcher.dueTick()));
  }

  private long reportTick() {
    return fetcher.isFetching() || latest != null ? reportAt : NEVER;
  }

  @Override
  public void onTick(long now) {
    if (now >= reportTick()) {
      reportAt = now + (long) REPORT_PERIOD * context.options.electionTicks();
      String member = MemberId.text(context.identity.member().id());
      Optional<String> progress = group.health().snapshotProgress();
      progress.ifPresent(text -> LOG.info("member {}: group {}: {}", member, group.id(), text));
    }
    fetcher.onTick(now);
    if (now >= retryAt && latest != null) {
      load(latest);
    }
  }

  /** The core has accepted this fetched snapshot. */
  public void restore(SnapshotMetadata snapshot) {
    snapshots.trimmer().onRestoring(snapshot.index());
    CheckpointServer checkpoints = snapshots.checkpoints();
    if (checkpoints != null) {
      checkpoints.onRestoring();
    }
    snapshots.onRestoring(snapshot);
    latest = snapshot;
    acknowledgedBy = group.ticks() + context.options.electionTicks();
    load(snapshot);
  }

  private void load(SnapshotMetadata snapshot) {
    retryAt = NEVER;
    group
        .applies()
        .add(
            new Task() {
              @Override
              public void run() {
                if (verify(snapshot.id())) {
                  restorer.restore(
                      snapshot,
                      bytes -> onRestored(snapshot, bytes),
                      failure -> recovers(snapshot, failure));
                }
              }

              @Override
              public boolean mayTakeLong() {
                return true;
              }
            });
  }

  /**
   * Returns whether to restore. With repair on, a file that is no longer intact is fetched again;
   * that must be known before the state machine has read a part of it. Called by the apply worker.
   */
  private boolean verify(EntryId id) {
    if (!context.options.repair() || group.isOut()) {
      return true;
    }
    group.health().loading.begin("verifying", id.index());
    try {
      SnapshotStore store = context.storage.snapshots();
      String problem = SnapshotCheck.problemOf(store, group.id(), id, true);
      if (problem != null) {
        store.setAside(group.id(), id);
        group.post(() -> onCorrupt.accept(id.index(), problem));
      }
      return problem == null;
    } catch (IOException e) {
      // The restore fails the group if this fault persists.
      LOG.warn("group {}: cannot check or set aside the snapshot {}", group.id(), id, e);
      return true;
    } finally {
      group.health().loading.end();
    }
  }

  /** Returns whether the group goes on after this failed restore. Called by a worker. */
  private boolean recovers(SnapshotMetadata snapshot, Throwable failure) {
    DurableMachine durable = machine.durable();
    if (durable == null || !durable.replacer().isInstallFailure(failure)) {
      return false;
    }
    if (durable.corruption().maybeDiscard(failure)) {
      group.post(
          () -> {
            fetcher.onRejected(snapshot.index());
            onCorrupt.accept(snapshot.index(), "the leader's checkpoint did not open");
          });
      return true;
    }
    if (!durable.isWorthRetrying(failure)) {
      return false;
    }
    group.health().stateFence().raise();
    boolean isFull = durable.lacksSpace(failure);
    String detail =
        isFull
            ? TransferSpace.describe(durable.replacer().missingBytes(snapshot.index()), "install")
            : "the leader's checkpoint cannot be installed";
    group.health().faults().set(StorageFault.Step.INSTALL, isFull, detail);
    group.post(() -> retryLater(snapshot, failure));
    return true;
  }

  private void retryLater(SnapshotMetadata snapshot, Throwable failure) {
    if (snapshot.equals(latest)) {
      LOG.warn(
          "group {}: cannot install the checkpoint at index {}, and will try again: {}",
          group.id(),
          snapshot.index(),
          failure.toString());
      retryPause.begin(group.ticks());
      retryAt = retryPause.until() + context.options.electionTicks();
      group.touch();
    }
  }

  private void onRestored(SnapshotMetadata snapshot, long bytes) {
    if (snapshot.equals(latest)) {
      latest = null;
      retryAt = NEVER;
    }
    retryPause.end();
    group.health().faults().clear(StorageFault.Step.INSTALL);
    fetcher.onRestored();
    snapshots.onRestored(bytes);
    restored.add(snapshot);
    if (LOG.isInfoEnabled()) {
      LOG.info(
          "member {}: group {}: installed the snapshot at index {}, term {}, {} bytes",
          MemberId.text(context.identity.member().id()),
          group.id(),
          snapshot.index(),
          snapshot.id().term(),
          bytes);
    }
  }

  /** Only now, so that a listener that asks for the status finds the snapshot applied. */
  @Override
  public void onStatus(Status status) {
    while (!restored.isEmpty() && restored.element().index() <= status.appliedIndex()) {
      context.listener.onSnapshotInstalled(group.id(), restored.remove());
    }
  }
}
