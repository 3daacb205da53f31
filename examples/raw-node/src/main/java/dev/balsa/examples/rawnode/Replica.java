// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.FetchRequest;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member: does what its {@link RawNode} asks of the log, the transport and the state machine.
 * After an {@link IOException} the disk's contents are unknown, and the process must restart.
 *
 * <p><b>Threads.</b> Only the event loop calls it. Any thread may read {@link #addresses} and call
 * {@link #isMember}.
 */
@NullMarked
final class Replica {
  /** The log and the transport can serve many Raft groups. This program has one. */
  static final long GROUP = 1;

  /** Long enough for a removed member to learn that its removal has committed. */
  static final int FORGET_PEER_TICKS = 50;

  /** About once a second, because it costs a sync in the background. */
  private static final int DURABLE_END_TICKS = 10;

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  final RawNode raft;
  final Requests requests;
  final Map<Long, String> addresses = new ConcurrentHashMap<>();
  private final Map<Long, Integer> absentTicks = new HashMap<>();
  private final Store store = new Store();
  private final LogEngine log;
  private final Transport transport;
  private final Snapshots snapshots;
  private final Leases leases;
  private final int snapshotEvery;
  private volatile Membership membership = Membership.NONE;
  private long applied;
  private long ticks;
  private boolean hasWritten;

  /** Resumes from the log. A new log starts with these founders, or with none to join. */
  Replica(
      LogEngine log,
      Transport transport,
      Membership founders,
      Options options,
      LongSupplier nanoClock)
      throws IOException {
    this.log = log;
    this.transport = transport;
    this.snapshots = new Snapshots(log.snapshots(), transport);
    this.snapshotEvery = options.snapshotEvery();
    if (log.recover(GROUP) == null) {
      log.bootstrap(GROUP, SnapshotMetadata.bootstrap(founders));
    }
    RecoveredLog recovered = log.recover(GROUP);
    if (recovered.snapshot().index() > 0) {
      restore(recovered.snapshot().id());
    }
    RaftConfig config =
        RaftConfig.builder(log.identity().member())
            .group(GROUP)
            .bootEpoch(log.identity().bootEpoch())
            .maxCommandBytes(log.maxEntryBytes())
            .build()
            .withMessageLimit(transport.maxEntryBytesPerMessage());
    raft = new RawNode(config, recovered, applied);
    leases = new Leases(raft, options.leases(), nanoClock);
    requests = new Requests(raft, config, leases);
    connect(raft.status().membership());
  }

  void tick() {
    leases.observeClock();
    raft.tick();
    leases.configure();
    requests.forgetTimedOutWrites();
    forgetRemovedPeers();
    if (++ticks % DURABLE_END_TICKS == 0 && hasWritten) {
      // Otherwise the next start could take a corrupt last write for one that was never synced.
      log.recordDurableEnd();
      hasWritten = false;
    }
  }

  /** This peer's process has ended, so there is no need to wait for an election timeout. */
  void onGone(long peer) {
    if (peer == raft.status().leader()) {
      raft.hastenElection();
    }
  }

  boolean isMember(MemberId peer) {
    Member member = membership.member(peer.id());
    return member != null && member.memberId().matches(peer);
  }

  /** Stops dialing a peer that is removed and down. One that still runs may need replies. */
  private void forgetRemovedPeers() {
    for (long id : List.copyOf(addresses.keySet())) {
      if (membership.contains(id) || transport.isReachable(id)) {
        absentTicks.remove(id);
      } else if (absentTicks.merge(id, 1, Integer::sum) >= FORGET_PEER_TICKS) {
        absentTicks.remove(id);
        addresses.remove(id);
        transport.removePeer(id);
      }
    }
  }

  /** Call it after each batch of inputs. The whole batch then shares one sync. */
  void handleReadies() throws IOException {
    snapshots.finishFetch(raft);
    for (leases.observeClock(); raft.hasReady(); leases.observeClock()) {
      handle(raft.ready());
      boolean isDue = applied - raft.status().snapshotIndex() >= snapshotEvery;
      if (isDue && raft.canSnapshotAt(applied)) {
        takeSnapshot();
      }
    }
    requests.runReads(store, applied);
  }

  private void handle(Ready ready) throws IOException {
    if (ready.membership() != null) {
      connect(ready.membership());
    }
    send(ready.messages());
    persist(ready.persist());
    // Votes and acknowledgements are promises, so they leave only after the sync.
    send(ready.messagesAfterPersist());
    raft.onPersisted(ready.number());

    ready.forwards().forEach(requests::onForwarded);
    ready.reads().forEach(requests::onReadIndex);
    if (ready.restore() != null) {
      restore(ready.restore().id());
      raft.onApplied(applied);
    }
    ready.committed().forEach(this::apply);

    for (FetchRequest fetch : ready.fetches()) {
      raft.onFetched(fetch, log.read(GROUP, fetch.range(), fetch.maxBytes()));
    }
    if (ready.snapshotFetch() != null) {
      snapshots.startFetch(ready.snapshotFetch());
    }
    if (ready.softState() != null) {
      snapshots.onLeader(ready.softState().leader());
    }
    ready.violations().forEach(violation -> LOG.warn("dropped a message: {}", violation));
  }

  private void send(List<Message> messages) {
    messages.forEach(message -> transport.send(GROUP, message));
    transport.flush();
  }

  private void persist(Persist persist) throws IOException {
    if (!persist.isEmpty()) {
      log.write(List.of(new GroupWrite(GROUP, persist)));
      snapshots.onWritten(persist);
      hasWritten = true;
    }
  }

  private void apply(Entry entry) {
    Reply result = entry.type() == EntryType.NORMAL ? store.apply(entry.data()) : Reply.OK;
    applied = entry.index();
    raft.onApplied(applied);
    requests.onApplied(entry.id(), result);
  }

  private void restore(EntryId snapshot) throws IOException {
    snapshots.load(snapshot, store);
    applied = snapshot.index();
  }

  private void takeSnapshot() throws IOException {
    SnapshotMetadata snapshot = raft.snapshotMetadata(applied);
    snapshots.save(snapshot, store);
    // Keeps some entries, so that a follower that lags a little needs no snapshot.
    raft.compact(snapshot, applied + 1 - snapshotEvery / 2);
  }

  private void connect(Membership next) {
    membership = next;
    for (Member member : next.members()) {
      addresses.put(member.id(), member.context());
      if (member.id() != log.identity().member().id()) {
        transport.addPeer(member.id(), member.context());
      }
    }
  }
}
