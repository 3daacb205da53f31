// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.network;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageCodec;
import dev.balsa.raft.message.StartNotice;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.time.Trace.InGroup;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A transport of one run of one member, over the simulated network: connections that have to be
 * made and can break, handshakes, and snapshots on a way of their own.
 */
public final class SimulatedTransport implements Transport {
  /** The topic of the notice that an older copy has resumed. */
  private static final int RESUMED_TOPIC = 41;

  private static final long SHORTEST_PAUSE = 20_000_000;
  private static final long LONGEST_PAUSE = 160_000_000;

  private enum State {
    DISCONNECTED,
    CONNECTING,
    CONNECTED
  }

  private static final class Peer {
    private State state = State.DISCONNECTED;

    /** Which connection it is, for there may be a later one. */
    private long connection;

    /** How long it is at most until the next attempt, if this one fails. */
    private long pauseNanos = SHORTEST_PAUSE;

    private boolean toldUnreachable;

    /** The group of the last append that it was sent. */
    private long appendGroup;

    /** The last heartbeat that it was sent, or answer to one. */
    private Message beat;

    private long beatGroup;
    private Frame beatFrame;
  }

  private record Start(long epoch, long mark) {}

  /** A connection that a peer has opened to this member. */
  private record Incoming(Handshake handshake, SimulatedTransport from, long connection) {}

  private final Surroundings world;
  private final TransportOwner owner;
  private final MessageCodec codec;

  /** By id; null for who is none. */
  private final Peer[] peers = new Peer[(int) Observed.MAX_MEMBERS];

  /** By data directory: the latest start that has told this run that it votes or acknowledges. */
  private final TreeMap<Long, Start> met = new TreeMap<>();

  /** The latest connection of each member id. A copy of a directory dials from another address. */
  private final TreeMap<Long, Incoming> incoming = new TreeMap<>();

  private final Map<SnapshotStore.Source, SnapshotRequest> sending = new LinkedHashMap<>();

  /** The latest fetch of each group. */
  private final Map<Long, SnapshotTransfer> fetches = new TreeMap<>();

  private LogIdentity self;
  private Listener listener;
  private boolean closed;
  private int snapshotsBeingSent;

  public SimulatedTransport(Surroundings world, TransportOwner owner) {
    this.world = world;
    this.owner = owner;
    this.codec = owner.isOfNextVersion() ? new NextCodec(world.codec()) : world.codec();
  }

  long id() {
    return owner.id();
  }

  TransportOwner owner() {
    return owner;
  }

  /** Whether it has started and is not closed. */
  boolean isOpen() {
    return listener != null && !closed;
  }

  /** Whether it is this member that is meant. */
  boolean isMember(MemberId member) {
    return self != null && self.member().matches(member);
  }

  @Override
  public void start(LogIdentity self, Listener listener) {
    this.self = self;
    this.listener = listener;
    for (int id = 0; id < peers.length; id++) {
      if (peers[id] != null) {
        connect(id, peers[id]);
      }
    }
  }

  @Override
  public void addPeer(long id, String address) {
    if (peers[(int) id] == null) {
      peers[(int) id] = new Peer();
    }
    if (isOpen()) {
      connect(id, peers[(int) id]);
    }
  }

  @Override
  public void removePeer(long id) {
    if (id >= peers.length) {
      // An id from acceptIdle, which has neither a host nor a wire.
      return;
    }
    peers[(int) id] = null;
    world.network().reset(id(), id);
    disconnect(incoming.remove(id));
  }

  @Override
  public void send(long group, Message message) {
    if (!isOpen() || !owner.isRunning()) {
      return;
    }
    owner.onSend(group, message);
    long to = message.to();
    Peer peer = peers[(int) to];
    if (peer == null || !owner.isRunning()) {
      return;
    }
    if (peer.state == State.CONNECTED && peer.connection != world.network().connection(id(), to)) {
      peer.state = State.DISCONNECTED;
    }
    if (peer.state != State.CONNECTED) {
      connect(to, peer);
      tellUnreachable(to, peer);
      return;
    }
    if (message instanceof AppendEntries append) {
      if (append.entries().isEmpty()
          && group == peer.appendGroup
          && world.network().hasQueue(id(), to)) {
        // The real transport omits it too.
        return;
      }
      peer.appendGroup = group;
    }
    Frame frame = frame(group, message, to, peer);
    world.trace().note("send", id(), frame.digest(), new InGroup(group, message));
    if (world.network().passes(message, frame)
        && !world.network().staleReplies().maybeHoldBack(message, frame)) {
      world.network().send(frame, Transport.mayOvertake(message));
    }
    world.network().staleReplies().onSend(group, message, frame);
  }

  /** Most heartbeats and their answers say what the last one did, and so have the same bytes. */
  private Frame frame(long group, Message message, long to, Peer peer) {
    if (!(message instanceof Heartbeat || message instanceof HeartbeatResponse)) {
      return Frame.of(id(), to, codec.encode(group, message));
    }
    if (group != peer.beatGroup || !message.equals(peer.beat)) {
      peer.beatGroup = group;
      peer.beat = message;
      peer.beatFrame = Frame.of(id(), to, codec.encode(group, message));
    }
    return peer.beatFrame;
  }

  /** Whether its host has added this peer, and has not removed it. */
  public boolean hasPeer(long id) {
    return peers[(int) id] != null;
  }

  @Override
  public boolean isReachable(long id) {
    Peer peer = peers[(int) id];
    return peer != null
        && peer.state == State.CONNECTED
        && peer.connection == world.network().connection(id(), id);
  }

  @Override
  public boolean carriesSleepMessages() {
    return true;
  }

  @Override
  public boolean carriesMemberQueries() {
    return true;
  }

  @Override
  public void flush() {}

  /** A frame came off the wire. */
  public void receive(Frame frame) {
    if (!isOpen()) {
      return;
    }
    MessageCodec.Envelope envelope;
    try {
      envelope = frame.decode(codec);
    } catch (MalformedMessageException e) {
      world.trace().note("malformed", id(), frame.digest(), e.getMessage());
      return;
    }
    world
        .trace()
        .note("receive", id(), frame.digest(), new InGroup(envelope.group(), envelope.message()));
    if (envelope.message() instanceof StartNotice notice) {
      met.merge(
          notice.route().from().incarnation(),
          new Start(notice.bootEpoch(), notice.bootMark()),
          (seen, now) -> now.epoch > seen.epoch ? now : seen);
    }
    if (envelope.message() instanceof MemberQuery notice && notice.topic() == RESUMED_TOPIC) {
      met.remove(notice.route().from().incarnation());
    }
    if (envelope.message() instanceof MemberQuery query && query.isAnswer()) {
      owner.onAnswer(envelope.group(), query.from());
    }
    listener.onMessage(envelope.group(), envelope.message());
  }

  private void tellUnreachable(long id, Peer peer) {
    if (!peer.toldUnreachable) {
      peer.toldUnreachable = true;
      later(0, () -> listener.onUnreachable(id));
    }
  }

  private void connect(long id, Peer peer) {
    if (peer.state != State.DISCONNECTED) {
      return;
    }
    peer.state = State.CONNECTING;
    connectAfter(0, id, peer);
  }

  private void connectAfter(long pauseNanos, long id, Peer peer) {
    later(pauseNanos + world.network().drawDelay() * 2, () -> onConnected(id, peer));
  }

  private void onConnected(long id, Peer peer) {
    if (peers[(int) id] != peer) {
      return;
    }
    SimulatedTransport remote = world.directory().apply(id);
    if (remote == null
        && world.network().isConnected(id(), id)
        && world.chance().between(0, 1) == 0) {
      // Its process was killed. The other half of those that are down are machines without power.
      listener.onGone(id);
    }
    if (remote == null || !remote.isOpen() || !isReachable(remote)) {
      retryLater(id, peer);
      return;
    }
    Handshake handshake = Handshake.of(self, listener, new MemberId(id, 0));
    RefusedHandshake refused = remote.accept(handshake, this);
    if (refused != null) {
      HandshakeRefusal reason = refused.reason();
      world.trace().note("refused", id(), reason.ordinal(), "by m" + id + ": " + reason);
      owner.onRefused(reason);
      listener.onRefused(id, refused);
      retryLater(id, peer);
      return;
    }
    world.trace().note("connected", id(), id, "to m" + id);
    if (self.clusterId() != remote.self.clusterId()) {
      owner.onStrangerLetIn(remote.id());
    }
    owner.onLetIn(remote.owner.observed(), remote.isDeceivedBy(self, handshake));
    Handshake late = world.network().staleReplies().after(handshake);
    RefusedHandshake ofEarlierRun = late == null ? null : remote.listener.onHandshake(late);
    if (ofEarlierRun != null) {
      listener.onRefused(id, ofEarlierRun);
    }
    peer.state = State.CONNECTED;
    peer.connection = world.network().connection(id(), id);
    peer.pauseNanos = SHORTEST_PAUSE;
    peer.toldUnreachable = false;
  }

  /** Decides on a handshake in the order of the real transport; null if it is accepted. */
  private RefusedHandshake accept(Handshake handshake, SimulatedTransport from) {
    if (handshake.clusterId() != self.clusterId()) {
      return listener.refusalOfCluster(handshake.clusterId());
    }
    if (!handshake.isFor(self.member(), listener)) {
      return RefusedHandshake.of(HandshakeRefusal.NOT_FOR_ME);
    }
    RefusedHandshake refused = listener.onHandshake(handshake);
    if (refused != null) {
      return refused;
    }
    Incoming known = incoming.get(handshake.from().id());
    if (isAlive(known) && handshake.yieldsTo(known.handshake)) {
      return RefusedHandshake.of(HandshakeRefusal.ALREADY_CONNECTED);
    }
    if (isAlive(known) && known.from != from) {
      known.from.owner.onDisplaced();
      disconnect(known);
    }
    long connection = world.network().connection(from.id(), id());
    incoming.put(handshake.from().id(), new Incoming(handshake, from, connection));
    return null;
  }

  private boolean isAlive(Incoming known) {
    return known != null
        && world.directory().apply(known.from.id()) == known.from
        && known.from.isOpen()
        && known.connection == world.network().connection(known.from.id(), id());
  }

  private void disconnect(Incoming known) {
    if (isAlive(known)) {
      world.network().reset(known.from.id(), id());
    }
  }

  /**
   * Whether this member has let in who it should not have: it has seen a later start of that
   * directory, or its configuration names another one that this does not claim to replace.
   */
  private boolean isDeceivedBy(LogIdentity peer, Handshake handshake) {
    if (handshake.stage() == Handshake.Stage.WITHDRAWN) {
      // It only asks for its proof. MemberRepair checks that it promises nothing.
      return false;
    }
    Start start = new Start(peer.bootEpoch(), peer.bootMark());
    if (handshake.lineage().contains(~peer.bootMark())) {
      // It has resumed; MemberRepair checks that it promised nothing before.
      met.remove(peer.member().incarnation());
    }
    Start seen = met.get(peer.member().incarnation());
    Member named = owner.membership().member(peer.member().id());
    if (seen == null || seen.epoch < start.epoch) {
      if (handshake.stage() == Handshake.Stage.PARTICIPATING) {
        met.put(peer.member().incarnation(), start);
      }
      return !handshake.isReplacement()
          && named != null
          && !named.memberId().matches(peer.member());
    }
    return !seen.equals(start);
  }

  /** Somebody who knows the cluster's id connects, and will send nothing. */
  public void acceptIdle(MemberId stranger) {
    world.trace().note("idle", id(), stranger.id(), stranger);
    listener.onHandshake(
        new Handshake(
            self.clusterId(),
            stranger,
            self.member(),
            1,
            0,
            "stranger:7000",
            RaftHost.supportedFeatureLevel()));
  }

  @Override
  public Duration maxRedialDelay() {
    return Duration.ofNanos(LONGEST_PAUSE);
  }

  private void retryLater(long id, Peer peer) {
    long pause = world.chance().between(peer.pauseNanos / 2, peer.pauseNanos);
    peer.pauseNanos = Math.min(2 * peer.pauseNanos, LONGEST_PAUSE);
    connectAfter(pause, id, peer);
  }

  /** Whether this one and the other can exchange bytes now. */
  boolean isReachable(SimulatedTransport remote) {
    return world.network().isConnected(id(), remote.id()) && !remote.owner.isPaused();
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
    SnapshotTransfer fetch = new SnapshotTransfer(world, this, request, end, receiver);
    fetches.put(request.group(), fetch);
    fetch.begin();
  }

  @Override
  public void abortFetch(long group) {
    SnapshotTransfer fetch = fetches.remove(group);
    if (fetch != null) {
      fetch.abort();
    }
  }

  /** Whether this member lets that one read the group's snapshots now. */
  boolean servesSnapshotsTo(SimulatedTransport peer, long group) {
    return listener.mayFetchSnapshot(group, peer.self.member());
  }

  /** Opens a snapshot that a peer asks for; null if it is gone. */
  SnapshotStore.Source openSnapshot(SnapshotRequest request, long end) throws IOException {
    SnapshotStore.Source source =
        end < 0
            ? listener.openSnapshot(request.group(), request.snapshot())
            : listener.openCheckpoint(request.group(), request.snapshot(), end);
    snapshotsBeingSent += source == null ? 0 : 1;
    if (source != null && end < 0) {
      sending.put(source, request);
    }
    return source;
  }

  /** Nobody reads this one any more. */
  void closeSnapshot(SnapshotStore.Source source) {
    snapshotsBeingSent--;
    sending.remove(source);
    try {
      source.close();
    } catch (IOException e) {
      world.trace().note("not closed", id(), e.getMessage());
    }
  }

  /** The indexes of this group's snapshots that peers are reading. */
  public List<Long> indexesBeingSent(long group) {
    return sending.values().stream()
        .filter(each -> each.group() == group)
        .map(each -> each.snapshot().index())
        .toList();
  }

  public int snapshotsBeingSent() {
    return snapshotsBeingSent;
  }

  /** Lets this happen later, unless the member is down by then. */
  void later(long delayNanos, Runnable action) {
    owner.later(
        delayNanos,
        () -> {
          if (!closed) {
            action.run();
          }
        });
  }

  @Override
  public void close() {
    closed = true;
  }
}
