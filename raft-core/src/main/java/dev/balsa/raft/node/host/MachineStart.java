// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import static dev.balsa.raft.model.GatedFeature.CHECKPOINTS;
import static dev.balsa.raft.model.GatedFeature.GROUP_RECOVERY;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.apply.ApplyWorker;
import dev.balsa.raft.node.apply.GroupMachine;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.durable.Failures;
import dev.balsa.raft.node.durable.MachineDirectory;
import dev.balsa.raft.node.durable.Marker;
import dev.balsa.raft.node.repair.StateRepair;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.snapshot.SnapshotCheck;
import dev.balsa.raft.node.snapshot.SnapshotOutput;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a group's state machine in line with its log when the group starts.
 *
 * <p><b>Threads.</b> The one that starts the group.
 */
@NullMarked
final class MachineStart<R> {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** Leaves the log room to grow above an imported database. */
  private static final long MAX_IMPORTED_INDEX = 1L << 62;

  private static final int REPLAY_BYTES = 1 << 20;

  private final HostContext context;
  final GroupHealth health;
  private final ApplyWorker worker;
  private final StateMachine<R> machine;
  private @Nullable DurableMachine durable;

  /** The database lacks entries that were compacted. */
  private boolean isLost;

  /** The database does not fit the log. The group runs only to ask whether both are obsolete. */
  private boolean isAhead;

  /** What is wrong with a snapshot that has to come from a peer; null if nothing is. */
  private @Nullable String snapshotProblem;

  MachineStart(HostContext context, ApplyWorker worker, long group, StateMachine<R> machine) {
    this.context = context;
    this.health = new GroupHealth(context, group);
    this.machine = machine;
    this.worker = worker;
  }

  /** Stores what the machine holds as the snapshot that a new group's log is to begin with. */
  SnapshotMetadata importState(Membership first, Optional<Path> source) throws IOException {
    if (first.members().size() != 1) {
      // Nothing would ensure that several founders hold the same data.
      throw new IllegalArgumentException(
          "bootstrapFromState needs exactly 1 first member, not "
              + first.members().size()
              + "; start the one that has the data, and add the others with addVoter");
    }
    if (machine instanceof DurableStateMachine<?> database) {
      database.beforeImport(source);
    } else if (source.isPresent()) {
      throw new IllegalArgumentException(
          "an in-memory state machine cannot import "
              + source.get()
              + "; fill it before the start");
    }
    DurableMachine opened = open(MAX_IMPORTED_INDEX, /* isImport= */ true, /* isJoining= */ false);
    if (opened == null) {
      return write(new SnapshotMetadata(new EntryId(1, 1), first), machine.snapshot());
    }
    long index = opened.storedIndex();
    if (index == 0) {
      // A lost database, which reports 0 as well, would pass for this one.
      throw new IllegalStateException(
          "bootstrapFromState needs a database with data, but open() returned 0 for group "
              + health.id()
              + "; store the index 1 in a database that has none, and sync it");
    }
    Membership leveled = first.withFeatureLevel(CHECKPOINTS.level());
    return write(new SnapshotMetadata(new EntryId(1, index), leveled), new Marker(index));
  }

  private SnapshotMetadata write(SnapshotMetadata snapshot, StateMachine.Snapshot view)
      throws IOException {
    try (SnapshotStore.Sink sink = context.storage.snapshots().create(health.id(), snapshot)) {
      SnapshotOutput.write(view, sink, () -> context.state.stopping);
      sink.commit();
    } finally {
      view.release();
    }
    return snapshot;
  }

  /** Opens a durable machine, once; returns null for one in memory. */
  private @Nullable DurableMachine open(long lastIndex, boolean isImport, boolean isJoining)
      throws IOException {
    if (durable == null && machine instanceof DurableStateMachine<?> database) {
      durable = new DurableMachine(context, health, database, isImport);
      durable.open(lastIndex, isJoining);
    }
    return durable;
  }

  /** With repair on, a database that is ahead of its own log is a finding like any other loss. */
  private @Nullable DurableMachine openFor(RecoveredLog log) throws IOException {
    context.directory.onDatabaseAhead(health.id(), 0);
    try {
      return open(
          log.lastIndex(), /* isImport= */ false, StoredLevels.latest(log).members().isEmpty());
    } catch (IllegalStateException e) {
      Membership last = log.snapshot().membership();
      for (Entry entry : log.configurations()) {
        last =
            entry.index() > last.id().index()
                ? MembershipCodec.decode(entry.id(), entry.data())
                : last;
      }
      if (durable != null && durable.usableIndexAheadOfLog() > 0 && maybeAwaitRecovery(last)) {
        isAhead = true;
        return durable;
      }
      Map<Long, Membership> groups = Map.of(health.id(), last);
      if (durable == null
          || !context.directory.mayRepair()
          || !(durable.indexAheadOfOwnLog() > 0 || isOfLaterIncarnation())
          || context.directory.obstacle(groups) != null) {
        throw e;
      }
      String database = "the database of group " + health.id();
      if (durable.indexAheadOfOwnLog() == 0) {
        context.directory.suspect(
            database
                + " belongs to another log of this member: this log is an older copy, or the wrong machine directory is mounted");
      } else {
        context.directory.onDatabaseAhead(health.id(), durable.indexAheadOfOwnLog());
        // Otherwise the loss is known, and the other groups have been withdrawn for it before.
        if (!context.directory.state().wasOutdated()
            || !context.directory.withdrawals().isListed(health.id())) {
          context.directory.refuse(
              HandshakeRefusal.OLDER_COPY,
              database + " is ahead of the log, which has lost entries or is an older copy",
              groups);
        }
      }
      isAhead = true;
      return durable;
    }
  }

  /** No peer can repair a sole voter, but a recovery can continue from its database. */
  private boolean maybeAwaitRecovery(Membership last) {
    if (!GROUP_RECOVERY.isOn(last.featureLevel())
        || !last.isSoleVoter(context.identity.member().id())) {
      return false;
    }
    if (last.founding().index() > last.id().index()) {
      return true; // It began before this start.
    }
    boolean waits = Addresses.isShared(last) && context.directory.mayRepair();
    if (waits) {
      context
          .directory
          .withdrawals()
          .onContradiction(
              health.id(), Runbook.REPAIR_BLOCKED, "the database has writes that the log has lost");
    }
    return waits;
  }

  /**
   * A member's first log has no predecessor, so another incarnation's database is a successor's.
   */
  private boolean isOfLaterIncarnation() throws IOException {
    return !context.directory.state().isReplacement()
        && MachineDirectory.isOfFormerIncarnation(context, health.id());
  }

  /** Opens the machine for this log. */
  GroupMachine<R> open(RecoveredLog log) throws IOException {
    return new GroupMachine<>(context, worker, health, machine, openFor(log));
  }

  /** Returns the index from which the log is applied. */
  long recover(GroupMachine<R> state, RecoveredLog log) throws IOException {
    EntryId snapshot = log.snapshot().id();
    DurableMachine opened = state.durable();
    if (isAhead) {
      state.resumeAt(-1);
      return snapshot.index();
    }
    if (opened == null
        && !context.options.repair()
        && context.storage.snapshots().isSetAside(health.id(), snapshot)) {
      health.stateFence().discard(new StateFence.Reason(false, "the snapshot was set aside"));
    }
    if (isDiscarded()) {
      checkReuse(/* mayReplay= */ false);
      // No read may find its index reached.
      state.resumeAt(-1);
      return snapshot.index();
    }
    long stored = opened == null ? 0 : opened.storedIndex();
    if (context.options.repair() && stored < snapshot.index()) {
      // Verified first: a machine that has restored half a snapshot cannot replay the log.
      String problem =
          SnapshotCheck.problemOf(context.storage.snapshots(), health.id(), snapshot, true);
      if (problem != null) {
        checkReuse(/* mayReplay= */ true);
        recoverWithoutSnapshot(state, log, stored, problem);
        return snapshot.index();
      }
    }
    if (opened == null) {
      boolean foundsAlone =
          log.lastIndex() == 0 && log.snapshot().membership().members().size() == 1;
      checkReuse(snapshot.index() == 0 && !foundsAlone);
      state.restoreFrom(snapshot);
      return snapshot.index();
    }
    if (opened.storedIndex() < snapshot.index()) {
      Marker marker = state.markerOf(snapshot);
      if (marker == null || opened.storedIndex() < marker.machineIndex()) {
        isLost = marker != null && !opened.replacer().isReceived(snapshot.index());
        if (isLost || !maybeRestore(state, opened, snapshot)) {
          // No read may find its index reached.
          state.resumeAt(-1);
          return snapshot.index();
        }
      }
    }
    long applied = Math.max(opened.storedIndex(), snapshot.index());
    state.resumeAt(applied);
    opened.replacer().freeReceivedUpTo(applied);
    return applied;
  }

  /** A database reports its own index, so it applies nothing twice. */
  private void checkReuse(boolean mayReplay) {
    if (durable == null) {
      MachineReuse.check(health.id(), machine, mayReplay);
    }
  }

  private boolean isDiscarded() {
    return health.stateFence().reason() != null;
  }

  /** Returns false if a received checkpoint turns out to be corrupt when it is opened. */
  private boolean maybeRestore(GroupMachine<R> state, DurableMachine opened, EntryId snapshot)
      throws IOException {
    try {
      state.restoreFrom(snapshot);
      return true;
    } catch (IOException | RuntimeException e) {
      if (opened.replacer().isInstallFailure(e) && opened.corruption().maybeDiscard(e)) {
        return false;
      }
      throw e;
    }
  }

  private void recoverWithoutSnapshot(
      GroupMachine<R> state, RecoveredLog log, long stored, String problem) throws IOException {
    SnapshotMetadata snapshot = log.snapshot();
    if (!replay(state, stored, snapshot.index())) {
      snapshotProblem = problem;
      // No read may find its index reached.
      state.resumeAt(-1);
      return;
    }
    state.resumeAt(snapshot.index());
    context.storage.snapshots().setAside(health.id(), snapshot.id());
    // A marker needs a flush, so a durable machine gets its new one once the group runs.
    if (durable == null) {
      write(snapshot, machine.snapshot());
      report(RepairStatus.Phase.REPAIRED, problem + "; rebuilt it from the log");
    }
  }

  /** Applies the entries after {@code stored} up to {@code last}; false if the log lacks one. */
  private boolean replay(GroupMachine<R> state, long stored, long last) throws IOException {
    try {
      for (long next = stored + 1; next <= last; ) {
        List<Entry> entries =
            context.storage.read(health.id(), new IndexRange(next, last), REPLAY_BYTES);
        if (entries.isEmpty()) {
          return false;
        }
        state.replay(entries);
        next += entries.size();
      }
      return true;
    } catch (CorruptDataException e) {
      return false;
    }
  }

  private void report(RepairStatus.Phase phase, String description) {
    context.repairs.report(
        RepairStatus.of(health.id(), RepairStatus.Kind.SNAPSHOT, phase, description));
  }

  private void requestSnapshot(HostedNode raw, String problem) throws IOException {
    Status status = raw.status();
    if (context.directory.isSoleVoter(status)) {
      throw new CorruptDataException(
          "group "
              + health.id()
              + ": "
              + problem
              + ", the log cannot replace it, and there is no other voter to fetch it from;"
              + " restore a backup",
          null);
    }
    context
        .storage
        .snapshots()
        .setAside(health.id(), raw.snapshotMetadata(status.snapshotIndex()).id());
    report(RepairStatus.Phase.REPAIRING, problem + ", and the log cannot replace it");
    raw.onStateLost();
  }

  /** Has the core fetch a checkpoint in place of a database that is lost or too old. */
  void maybeRequestState(HostedNode raw) throws IOException {
    if (isAhead) {
      raw.onStateLost();
    }
    StateFence.Reason discarded = health.stateFence().reason();
    if (discarded != null) {
      if (context.directory.isSoleVoter(raw.status())) {
        throw StateRepair.unrepairable(discarded, durable);
      }
      raw.onStateLost();
    }
    if (snapshotProblem != null) {
      requestSnapshot(raw, snapshotProblem);
    }
    if (!isLost || durable == null) {
      return;
    }
    Status status = raw.status();
    String problem =
        "the database of group "
            + health.id()
            + " is at index "
            + durable.storedIndex()
            + ", but the log was compacted at index "
            + status.snapshotIndex();
    long self = context.identity.member().id();
    if (context.directory.isSoleVoter(status)) {
      throw new IllegalStateException(
          problem
              + ", and there is no other voter to fetch the state from; restore a newer database"
              + " (repair sets one aside as lost-* in the machine directory),"
              + " or found a new cluster on this one with bootstrapFromState(...) and an empty log",
          new CorruptDataException(problem, null));
    }
    LOG.warn(
        "member {}: {}; it serves nothing until it has fetched the state from a member that has it",
        MemberId.text(self),
        problem);
    raw.onStateLost();
  }

  /** The group cannot start. */
  void abandon() {
    context.repairs.forget(health.id());
    if (durable != null) {
      durable.close();
    } else {
      closeUnopened(health.id(), machine);
    }
    health.end(null);
  }

  static void closeUnopened(long group, StateMachine<?> machine) {
    if (machine instanceof DurableStateMachine<?> unopened) {
      Failures.closeQuietly(group, unopened);
    }
  }
}
