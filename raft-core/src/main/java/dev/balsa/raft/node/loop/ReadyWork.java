// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.ForwardState;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.apply.GroupApplier;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.PeerDirectory;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.request.ReadBatch;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import dev.balsa.raft.node.snapshot.SnapshotInstall;
import dev.balsa.raft.node.storage.ColdReads;
import dev.balsa.raft.node.storage.LogWrite;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out one group's Readys: to the peers, to the log, to the state machine, to whoever waits.
 *
 * <p><b>Threads.</b> The loop's alone.
 *
 * @param <R> what applying a command results in
 */
final class ReadyWork<R> implements LogWrite.Listener {
  /** The group, which passes these on to its parts. */
  interface Listener {
    void send(Message message);

    void onSoftState(SoftState state);
  }

  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final PeerDirectory peers;
  private final Listener listener;
  private final GroupClients<R> clients;
  private final GroupSnapshots snapshots;
  private final GroupApplier<R> applier;
  private final SnapshotInstall install;
  private final ColdReads coldReads;
  private final CommitNotices notices;

  /** Commands have gone to the state machine, and it has reported nothing since. */
  private boolean isApplying;

  /** The last command's index until it goes to the state machine, and then 0. */
  private long uncommitted;

  /** The latest Ready that went to the log worker, and the latest that is durable. */
  private long handedOver;

  private long persisted;

  /** What the log has, or will have when the log worker is done. */
  private HardState stored;

  /** What is sent when that latest Ready is durable. */
  private List<Message> promised = List.of();

  ReadyWork(
      HostContext context,
      GroupParts<R> parts,
      GroupClients<R> clients,
      SnapshotInstall install,
      ColdReads coldReads,
      PeerDirectory peers,
      Listener listener) {
    this.context = context;
    this.group = parts.group();
    this.core = parts.core();
    this.stored = core.status().hardState();
    this.peers = peers;
    this.listener = listener;
    this.notices = new CommitNotices(listener::send);
    this.install = install;
    this.clients = clients;
    this.snapshots = parts.snapshots();
    this.applier = parts.applier();
    this.coldReads = coldReads;
  }

  /**
   * Sends what may leave at once.
   *
   * @param ready null if this iteration has none
   * @return how many messages were handed to the transport
   */
  int sendEarly(Ready ready) {
    if (ready == null) {
      return maybeReleaseNotices();
    }
    peers.ownRun().beforeSending(ready);
    if (ready.membership() != null) {
      peers.onMembership(group.id(), ready.membership());
    }
    List<Entry> appended = ready.persist().entries();
    if (!appended.isEmpty()) {
      uncommitted = appended.get(appended.size() - 1).index();
    }
    List<Entry> committed = ready.committed();
    if (!committed.isEmpty()) {
      isApplying = true;
      uncommitted = committed.get(committed.size() - 1).index() < uncommitted ? uncommitted : 0;
    }
    if (!Replication.isPlain(ready)) {
      isApplying = false;
      uncommitted = 0;
    }
    int sent = notices.send(ready.messages(), mayHoldNotices()) + maybeReleaseNotices();
    return promisesNothing(ready) ? sent + send(ready.messagesAfterPersist()) : sent;
  }

  private int maybeReleaseNotices() {
    return mayHoldNotices() && !group.health().isClosing() ? 0 : notices.release();
  }

  private boolean mayHoldNotices() {
    return isApplying || uncommitted != 0;
  }

  private int send(List<Message> messages) {
    for (int i = 0; i < messages.size(); i++) {
      listener.send(messages.get(i));
    }
    return messages.size();
  }

  /** Whether all its messages may leave at once: nothing that they promise is yet to be written. */
  private boolean promisesNothing(Ready ready) {
    return ready.persist().isEmpty() && handedOver == persisted;
  }

  @Override
  public void onPersisted(long number) {
    persisted = Math.max(persisted, number);
    core.onPersisted(number);
    snapshots.onPersisted(number);
  }

  @Override
  public void onCompactionPersisted(long number) {
    snapshots.onCompactionPersisted(number);
  }

  /** The state machine has applied everything up to here. */
  void onApplied(long index) {
    isApplying = false;
    core.onApplied(index);
    clients.onApplied(index);
    snapshots.onApplied(index);
  }

  void carryOut(Ready now) {
    persist(now);
    if (now.extras() != Ready.Extras.NONE) {
      tell(now);
      settle(now);
    }
    apply(now);
    if (clients.canFlush()) {
      // Refused, or free to try again: in the next turn.
      group.touch();
    }
    coldReads.fetch(now.fetches());
    if (now.snapshotFetch() != null) {
      install.fetch(now.snapshotFetch());
    }
  }

  private void persist(Ready now) {
    List<Message> promises = now.messagesAfterPersist();
    if (now.persist().isEmpty()
        && (handedOver == persisted || promises.isEmpty() || promises.equals(promised))) {
      // While a disk hangs, each heartbeat would otherwise leave behind what waits there already.
      return;
    }
    promised = promises;
    if (now.persist().hardState() != null) {
      stored = now.persist().hardState();
    }
    // Even with nothing to write it waits its turn: its messages may promise what an earlier Ready
    // is still writing.
    handedOver = now.number();
    context.writes.add(
        new LogWrite(group, this, now.number(), now.persist(), now.messagesAfterPersist()));
    snapshots.onReady(now);
  }

  /**
   * Stores the commit index as the group stops. Otherwise it is written only with the next entry,
   * and the log would not show that the last acknowledged commands took effect.
   *
   * @param status as of the last Ready
   */
  void storeCommit(Status status) {
    // As in the core: a commit index must not cover entries that a write has yet to replace.
    long commit = Math.min(status.hardState().commit(), status.durableIndex());
    if (commit > stored.commit() && status.hardState().promisesSameAs(stored)) {
      stored = new HardState(stored.term(), stored.votedFor(), commit);
      Persist persist = new Persist(null, List.of(), stored, null, false);
      context.writes.add(new LogWrite(group, new Unobserved(), handedOver, persist, List.of()));
    }
  }

  /** The core does not know of this write. */
  private static final class Unobserved implements LogWrite.Listener {
    @Override
    public void onPersisted(long number) {}

    @Override
    public void onCompactionPersisted(long number) {}
  }

  private void tell(Ready now) {
    if (now.softState() != null) {
      listener.onSoftState(now.softState());
    }
    if (now.membership() != null) {
      context.listener.onMembership(group.id(), now.membership());
    }
    for (PeerViolation violation : now.violations()) {
      context.metrics.violations.add(1);
      context.listener.onViolation(group.id(), violation);
      if (violation.kind() == PeerViolation.Kind.LOST_ENTRIES) {
        LOG.warn(
            "group {}: the log of member {} is behind what it {}; it stops, and no longer counts toward commits",
            group.id(),
            MemberId.text(violation.from()),
            violation.detail());
      }
      if (violation.kind() == PeerViolation.Kind.TRUNCATES_COMMITTED) {
        group
            .health()
            .failForContradiction(violation.from(), core.status().membership(), violation.detail());
      }
      LOG.debug("group {}: dropped a message: {}", group.id(), violation);
    }
  }

  /** Answers come before the entries that they name, so that these find who waits for them. */
  private void settle(Ready now) {
    for (ForwardState forward : now.forwards()) {
      clients.onForwardState(forward);
    }
    for (ReadState read : now.reads()) {
      ReadBatch batch = clients.onReadState(read);
      if (batch != null) {
        group.applies().add(Task.of(() -> applier.reads().read(read.index(), batch)));
      }
    }
  }

  private void apply(Ready now) {
    SnapshotMetadata restore = now.restore();
    if (restore != null) {
      clients.onRestored(restore.index());
      install.restore(restore);
    }
    List<Entry> committed = now.committed();
    if (!committed.isEmpty()) {
      context.metrics.entriesCommitted.add(committed.size());
      snapshots.trimmer().onCommitted(committed);
      Proposal<R>[] awaited = clients.onCommitted(committed);
      group.applies().add(applier.applying(committed, awaited));
    }
  }
}
