// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.memory;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.Introduction;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * One member's end of a {@link MemoryNetwork}. Keeps to the contract of {@link Transport} with no
 * thread of its own: listeners and snapshot receivers are called by whoever delivers.
 */
public final class MemoryTransport implements Transport {
  /** What {@link #carriesMemberQueries} returns. */
  public volatile boolean carriesQueries = true;

  private static final int CHUNK_BYTES = 4 << 10;

  private final MemoryNetwork network;
  private final String address;
  private final Map<Long, Peer> peers = new HashMap<>();

  /** This one as those know it who have connected to it. */
  private final Map<Long, Peer> callers = new HashMap<>();

  /** Who waits for a snapshot from a member that does not answer, by group. */
  private final Map<Long, SnapshotReceiver> unanswered = new ConcurrentHashMap<>();

  /** Likewise from a member that has answered, and then sends nothing. */
  private final Map<Long, SnapshotReceiver> stalled = new ConcurrentHashMap<>();

  private volatile Consumer<Message> beforeSend = message -> {};
  private volatile Consumer<Message> afterSend = message -> {};
  private volatile boolean answersNoFetch;
  private volatile boolean stallsFetches;
  private volatile boolean corruptsFetches;
  private volatile Runnable afterChunk = () -> {};
  private volatile Integer reportedFeatureLevel;
  private List<Queued> queued = new ArrayList<>();
  private volatile LogIdentity self;
  private volatile Listener listener;
  private volatile boolean closed;

  MemoryTransport(MemoryNetwork network, String address) {
    this.network = network;
    this.address = address;
  }

  /** A message that waits for the next flush. */
  private record Queued(long group, Message message) {}

  /** What is known of another member. Guarded by itself. */
  private static final class Peer {
    private String address;
    private MemoryTransport connection;
    private boolean unreachable;
  }

  @Override
  public void start(LogIdentity self, Listener listener) throws IOException {
    if (this.self != null) {
      throw new IllegalStateException("started twice");
    }
    this.self = self;
    this.listener = listener;
    if (!network.bind(address, this)) {
      throw new IOException("address in use: " + address + "; choose another");
    }
  }

  @Override
  public Introduction ask(String address) throws IOException {
    MemoryTransport there = network.at(address);
    if (there == null || there.closed) {
      throw new IOException("no answer from " + address);
    }
    var addresses = there.listener.addresses();
    return new Introduction(
        there.self.clusterId(),
        addresses,
        addresses.keySet().stream().filter(there.listener::isBound).collect(Collectors.toSet()));
  }

  /** Reports that this peer has refused a handshake. */
  public void reportRefusal(long peer, RefusedHandshake refused) {
    listener.onRefused(peer, refused);
  }

  /** Where this member listens. */
  public String address() {
    return address;
  }

  @Override
  public String problemOf(String address) {
    return address.contains(" ") ? "not an address: '" + address + "'" : null;
  }

  @Override
  public void addPeer(long id, String address) {
    Peer peer;
    synchronized (this) {
      peer = peers.computeIfAbsent(id, any -> new Peer());
    }
    synchronized (peer) {
      if (!address.equals(peer.address)) {
        peer.address = address;
        peer.connection = null;
      }
    }
  }

  @Override
  public synchronized void removePeer(long id) {
    peers.remove(id);
    Peer caller = callers.remove(id);
    if (caller != null) {
      synchronized (caller) {
        caller.connection = null;
      }
    }
  }

  private synchronized Peer peer(long id) {
    return peers.get(id);
  }

  /** Runs these on the sending thread, before and after a message is queued, without a lock. */
  public void aroundSend(Consumer<Message> before, Consumer<Message> after) {
    beforeSend = before;
    afterSend = after;
  }

  @Override
  public void send(long group, Message message) {
    beforeSend.accept(message);
    synchronized (this) {
      if (!closed) {
        queued.add(new Queued(group, message));
      }
    }
    afterSend.accept(message);
  }

  @Override
  public boolean carriesSleepMessages() {
    return network.carriesSleepMessages;
  }

  @Override
  public boolean carriesMemberQueries() {
    return carriesQueries;
  }

  @Override
  public void flush() {
    synchronized (this) {
      Set<Long> addressed = new TreeSet<>();
      for (Queued each : queued) {
        network.post(each.message(), () -> deliver(each.group(), each.message()));
        addressed.add(each.message().to());
      }
      addressed.forEach(to -> network.countBurst(self.member().id(), to));
      queued = new ArrayList<>();
    }
    network.flushed();
  }

  @Override
  public boolean isReachable(long id) {
    Peer peer = peer(id);
    if (peer == null) {
      return false;
    }
    synchronized (peer) {
      return !peer.unreachable;
    }
  }

  private void deliver(long group, Message message) {
    Peer peer = peer(message.to());
    if (closed || peer == null || network.dropsSilently(self.member().id(), message.to())) {
      return;
    }
    MemoryTransport there = connect(peer, message.route().to());
    if (there != null) {
      there.listener.onMessage(group, message);
      return;
    }
    if (network.at(peer.address) == null) {
      listener.onGone(message.to());
    }
    synchronized (peer) {
      if (peer.unreachable) {
        return;
      }
      peer.unreachable = true;
    }
    listener.onUnreachable(message.to());
    listener.onDisconnected(message.to());
  }

  /** The other end, after a handshake if there is no connection; null if it cannot be reached. */
  private MemoryTransport connect(Peer peer, MemberId id) {
    MemoryTransport there;
    synchronized (peer) {
      there = network.at(peer.address);
      if (there == null || there.closed || network.isCut(self.member().id(), id.id())) {
        peer.connection = null;
        return null;
      }
      if (peer.connection == there) {
        return there;
      }
    }
    RefusedHandshake refused = there.judge(handshake(id));
    if (refused != null) {
      listener.onRefused(id.id(), refused);
      return null;
    }
    synchronized (peer) {
      peer.connection = there;
      peer.unreachable = false;
    }
    there.onConnected(self.member().id(), peer);
    return there;
  }

  private synchronized void onConnected(long id, Peer caller) {
    callers.put(id, caller);
  }

  /** From now on this member's handshakes state this feature level, as another release would. */
  public void reportFeatureLevel(int level) {
    reportedFeatureLevel = level;
  }

  /** Connects to a known peer now, rather than with the first message. */
  public void connectTo(long id) {
    connect(peer(id), new MemberId(id, 0));
  }

  private Handshake handshake(MemberId to) {
    Handshake own = Handshake.of(self, listener, to);
    Integer level = reportedFeatureLevel;
    return level == null
        ? own
        : new Handshake(
            own.clusterId(), own.from(), to, own.bootEpoch(), own.bootMark(), own.address(), level);
  }

  private RefusedHandshake judge(Handshake from) {
    if (from.clusterId() != self.clusterId()) {
      return listener.refusalOfCluster(from.clusterId());
    }
    if (!from.isFor(self.member(), listener)) {
      return RefusedHandshake.of(HandshakeRefusal.NOT_FOR_ME);
    }
    return listener.onHandshake(from);
  }

  @Override
  public void fetchSnapshot(SnapshotRequest request, SnapshotReceiver receiver) {
    beginFetch(request, -1, receiver);
  }

  @Override
  public void fetchCheckpoint(SnapshotRequest request, long end, SnapshotReceiver receiver) {
    beginFetch(request, end, receiver);
  }

  /** {@code end} is negative for a snapshot. */
  private void beginFetch(SnapshotRequest request, long end, SnapshotReceiver receiver) {
    network.post(() -> fetch(request, end, receiver));
    network.flushed();
  }

  /** From now on others wait in vain for this member's snapshots, as if its disk hung. */
  public void answerNoFetch() {
    answersNoFetch = true;
  }

  /** From now on this member goes silent in the middle of each snapshot that it sends. */
  public void stallFetches() {
    stallsFetches = true;
  }

  /** The receiver of this member's fetch that {@link #stallFetches} holds, for a test to feed. */
  public SnapshotReceiver stalledFetch(long group) {
    return Objects.requireNonNull(stalled.get(group), "no fetch is stalled");
  }

  /** Runs {@code action} after each chunk that this member fetches. */
  public void afterEachChunk(Runnable action) {
    afterChunk = action;
  }

  /** Whether one bit flips in each chunk that this member fetches. */
  public void corruptFetches(boolean isOn) {
    corruptsFetches = isOn;
  }

  @Override
  public void abortFetch(long group) {
    Transport.super.abortFetch(group);
    abort(stalled, group);
  }

  @Override
  public void abortUnansweredFetch(long group) {
    abort(unanswered, group);
  }

  private void abort(Map<Long, SnapshotReceiver> fetches, long group) {
    network.post(
        () -> {
          SnapshotReceiver receiver = fetches.remove(group);
          if (receiver != null) {
            receiver.onFailure(new IOException("nobody has answered"));
          }
        });
    network.flushed();
  }

  private void fetch(SnapshotRequest request, long end, SnapshotReceiver receiver) {
    try {
      MemoryTransport there = sender(request);
      if (there.answersNoFetch || there.stallsFetches) {
        (there.answersNoFetch ? unanswered : stalled).put(request.group(), receiver);
        return;
      }
      if (!there.listener.mayFetchSnapshot(request.group(), self.member())) {
        throw new IOException("not a member of group " + request.group());
      }
      try (SnapshotStore.Source source =
          end < 0
              ? there.listener.openSnapshot(request.group(), request.snapshot())
              : there.listener.openCheckpoint(request.group(), request.snapshot(), end)) {
        if (source == null) {
          throw new IOException("no snapshot " + request.snapshot() + " at " + request.from());
        }
        copy(request, source, receiver);
      }
    } catch (IOException | RuntimeException e) {
      receiver.onFailure(e);
      return;
    }
    receiver.onComplete();
  }

  private MemoryTransport sender(SnapshotRequest request) throws IOException {
    Peer peer = peer(request.from().id());
    MemoryTransport there = closed || peer == null ? null : connect(peer, request.from());
    if (there == null) {
      throw new IOException("member " + request.from() + " cannot be reached");
    }
    return there;
  }

  private void copy(SnapshotRequest request, SnapshotStore.Source source, SnapshotReceiver receiver)
      throws IOException {
    try (SnapshotStore.Sink sink = receiver.begin(source.size(), source.digest())) {
      byte[] chunk = new byte[CHUNK_BYTES];
      while (sink.position() < source.size()) {
        int read = source.read(sink.position(), chunk, 0, chunk.length);
        sender(request);
        if (network.isCut(request.from().id(), self.member().id())) {
          throw new IOException("the connection to member " + request.from() + " was cut");
        }
        if (corruptsFetches) {
          chunk[0] ^= 1;
        }
        sink.write(chunk, 0, read);
        afterChunk.run();
      }
      sink.commit();
    }
  }

  @Override
  public void close() {
    closed = true;
    network.unbind(address, this);
  }
}
