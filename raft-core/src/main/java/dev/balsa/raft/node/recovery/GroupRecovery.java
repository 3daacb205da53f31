// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.recovery;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RepairStatus.Kind;
import dev.balsa.raft.node.RepairStatus.Phase;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Withdrawals;
import dev.balsa.raft.node.control.ApplyLag;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import dev.balsa.raft.node.snapshot.SnapshotCopy;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica's part in a recovery from a lost quorum. Both roles end with a copy of a snapshot of
 * everything that the replica has applied.
 *
 * <p>The source copies it to the first index of the new founding, and has the core install it. Its
 * log records that this is due, so it continues after a crash. A superseded replica with its state
 * in memory sets the copy aside before it fetches the new founding's state. A database is kept by
 * its installation instead.
 *
 * <p>A source with a corrupt entry applies the entries before it, so its snapshot ends there.
 *
 * <p><b>Threads.</b> The loop's; the snapshot worker makes the copy.
 */
@NullMarked
public final class GroupRecovery implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final GroupSnapshots snapshots;
  private final BooleanSupplier isOdd;
  private final ApplyLag lag;
  private final Runnable wake;

  /** The successor for which the state is, or is being, set aside. Any thread reads it. */
  private volatile Founding keptFor = Founding.NONE;

  private boolean isKeeping;
  private boolean isCopying;
  private long retryAt;

  public GroupRecovery(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      GroupSnapshots snapshots,
      BooleanSupplier isOdd,
      ApplyLag lag,
      Runnable wake) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.snapshots = snapshots;
    this.isOdd = isOdd;
    this.lag = lag;
    this.wake = wake;
  }

  /** The status of this moment, which may not be published yet. */
  public Status status() {
    return core.status();
  }

  /** The founding that has superseded this replica's; {@link Founding#NONE} if none is known. */
  public Founding successor() {
    return core.successor();
  }

  /** Whether a message of this founding's successor has arrived. For any thread. */
  public boolean hasMetSuccessorOf(Founding own) {
    return keptFor.supersedes(own);
  }

  /** Whether this replica takes part in the elections of its founding. */
  public boolean votes() {
    return !core.isAbstaining() && successor().isNone() && !isStuckAtCorruptEntry();
  }

  /**
   * Such a replica cannot lead, and refuses its vote to a log that lacks the entry. While a peer
   * may still supply the entry it counts as a voter, or a recovery could drop what a repair keeps.
   */
  private boolean isStuckAtCorruptEntry() {
    return core.firstCorruptIndex() != 0
        && !core.isRefounding()
        && context.repairs.of(group.id()).stream()
            .anyMatch(each -> each.kind() == Kind.ENTRIES && each.phase() == Phase.BLOCKED);
  }

  /** The entry before the first corrupt one, if a recovery can continue from there; else null. */
  @Nullable EntryId lastBeforeCorrupt() {
    long corrupt = core.firstCorruptIndex();
    return corrupt == 0 || !mayBeCutShort()
        ? null
        : new EntryId(core.termOf(corrupt - 1), corrupt - 1);
  }

  private boolean mayBeCutShort() {
    return core.isRefounding()
        ? core.isRefoundingBeforeCorrupt()
        : successor().isNone() && databaseIndex() == 0;
  }

  /** Why this replica cannot be the source; empty if it can. */
  public String problem() {
    if (core.hasLostEntries() && !context.directory.withdrawals().mayResume()) {
      return "its directory is out of date";
    } else if (core.isAbstaining() && !core.hasLostEntries()) {
      return "it replaces a lost replica, and has not caught up";
    } else if (core.firstCorruptIndex() != 0 && !mayBeCutShort()) {
      return "entry " + core.firstCorruptIndex() + " is corrupt";
    }
    return hasState() || databaseIndex() > 0
        ? ""
        : "its state machine is reopening, or waits for a peer's state";
  }

  /** Whether a state check has named it as odd. */
  public boolean isOdd() {
    return isOdd.getAsBoolean();
  }

  /** Whether its disk is full or stalled, or its state machine is stopped or far behind. */
  public boolean isImpaired() {
    // The short lag of a busy replica does not count: overload is a reason to move shards.
    boolean isBehind = !lag.isApplying() || lag.isReplaying() || lag.isStalled();
    return isBehind || status().storageFull() || status().diskStalled();
  }

  /** Whether it has stopped at an entry that it cannot apply. */
  public boolean isHalted() {
    return group.health().suspension().halt() != null;
  }

  /** The index of a database that is ahead of the log, which a recovery continues from; else 0. */
  public long databaseIndex() {
    return snapshots.durable() == null ? 0 : snapshots.durable().usableIndexAheadOfLog();
  }

  private boolean hasState() {
    group.health().observe(core);
    // The operator may name a halted replica as the source.
    return group.condition().with(Limit.HALTED, false).permits(Use.SUPPLY_STATE);
  }

  /** Makes this replica the source of a new founding. */
  public void begin(Membership next, long term) {
    long corrupt = core.firstCorruptIndex();
    LOG.warn(
        "member {}: group {}: recovering from this replica, whose log ends at {}{}; the group continues at index {}",
        context.identity.member(),
        group.id(),
        status().last(),
        corrupt == 0 ? "" : ", without the corrupt entry " + corrupt + " and all later ones",
        next.founding().index());
    wake.run();
    core.beginRefounding(next, term);
    Withdrawals withdrawals = context.directory.withdrawals();
    if (core.hasLostEntries() || withdrawals.isListed(group.id())) {
      // What it may have forgotten was promised to the old founding.
      context.fetches.add(
          Task.of(
              () -> {
                withdrawals.resume(group.id(), new Withdrawals.Permit(term, EntryId.ZERO));
                group.post(group::touch);
              }));
    }
  }

  /** Fences this replica or lifts the fence, unless it has another founding by now. */
  public void setSuperseded(Founding founding, boolean isSuperseded) {
    if (status().membership().founding().equals(founding)) {
      wake.run();
      core.setSuperseded(isSuperseded);
    }
  }

  /** The core has received a message of this founding. Returns whether a recovery explains it. */
  public boolean onOtherFounding(Founding theirs) {
    Founding successor = successor();
    if (!successor.isNone() && successor.equals(theirs) && !successor.equals(keptFor)) {
      LOG.warn(
          "member {}: group {} was recovered from another replica; this one, whose log ends at {}, no longer votes. Its state is set aside if the group sends a new one",
          context.identity.member(),
          group.id(),
          status().last());
      keptFor = successor;
      wake.run();
      if (snapshots.durable() == null) {
        isKeeping = true;
        snapshots.holdFetches();
      }
    }
    return !successor.isNone()
        || core.isRefounding()
        || status().membership().founding().supersedes(theirs);
  }

  @Override
  public long dueTick() {
    return isKeeping || core.isRefounding() ? EACH_TICK : NEVER;
  }

  @Override
  public void onTick(long now) {
    if (dueTick() == NEVER || isCopying || now < retryAt) {
      return;
    }
    Status status = status();
    long index = status.snapshotIndex();
    if (core.isRefounding()) {
      EntryId first = new EntryId(status.last().term(), status.membership().founding().index());
      SnapshotMetadata founding = new SnapshotMetadata(first, status.membership().at(first));
      EntryId kept = Objects.requireNonNullElse(lastBeforeCorrupt(), status.last());
      if (databaseIndex() > 0) {
        copyDatabase(founding);
      } else if (hasSnapshotAt(kept.index(), status)) {
        copy(index, founding, false, () -> core.finishRefounding(founding));
      }
    } else if (!problem().isEmpty()
        || isHalted()
        || hasSnapshotAt(status.hardState().commit(), status)) {
      if (snapshots.servable() == null) {
        onKept();
      } else {
        // Under an id that no log names: a restart still needs the original.
        EntryId id = new EntryId(0, index);
        copy(
            index,
            new SnapshotMetadata(id, core.snapshotMetadata(index).membership()),
            true,
            this::onKept);
      }
    }
  }

  private void onKept() {
    isKeeping = false;
    snapshots.resumeFetches();
  }

  /** Whether the log begins with a snapshot at this index. If not, has one taken when it can. */
  private boolean hasSnapshotAt(long index, Status status) {
    if (status.snapshotIndex() < index && status.appliedIndex() >= index) {
      snapshots.takeForRepair();
    }
    return status.snapshotIndex() >= index && snapshots.isRecorded() && !snapshots.isUnusable();
  }

  private void copy(long index, SnapshotMetadata to, boolean setsAside, Runnable next) {
    EntryId from = core.snapshotMetadata(index).id();
    isCopying = true;
    Runnable work =
        () -> {
          try {
            SnapshotStore store = context.storage.snapshots();
            if (!setsAside) {
              copyFile(from, to);
            } else if (!store.isSetAside(group.id(), to.id())) {
              // Once, or a replica that waits for the operator would add a copy at every start.
              copyFile(from, to);
              store.setAsideIntact(group.id(), to.id());
            }
            group.post(
                () -> {
                  isCopying = false;
                  next.run();
                });
          } catch (IOException e) {
            group.post(() -> onCopyFailed(e));
          }
        };
    context.snapshotsOf(group.id()).add(Task.of(work));
  }

  private void copyDatabase(SnapshotMetadata founding) {
    isCopying = true;
    snapshots
        .durable()
        .replacer()
        .receiveOwn(
            founding,
            failure ->
                group.post(
                    () -> {
                      if (failure == null) {
                        isCopying = false;
                        core.finishRefounding(founding);
                      } else {
                        onCopyFailed(failure);
                      }
                    }));
  }

  private void onCopyFailed(Exception cause) {
    LOG.warn(
        "group {}: the recovery waits, because the snapshot cannot be copied: {}",
        group.id(),
        cause.toString());
    isCopying = false;
    retryAt = group.ticks() + 5L * context.options.electionTicks();
  }

  private void copyFile(EntryId from, SnapshotMetadata to) throws IOException {
    SnapshotCopy.copy(context.storage.snapshots(), group.id(), from, to, this::requireRunning);
  }

  private void requireRunning() throws IOException {
    if (group.isOut() || context.state.stopping) {
      throw new IOException("the group stops");
    }
  }
}
