// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HostHeartbeat;
import dev.balsa.raft.message.LogCheck;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.StartNotice;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.durable.Marker;
import dev.balsa.raft.node.peers.BootEpochs.Start;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.spi.Transport.Handshake.Stage;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.spi.Transport.RefusedHandshake;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host's face towards its peers: judges who connects, and takes in what they send.
 *
 * <p><b>Threads.</b> The transport's, several at a time.
 */
public final class PeerGate implements Transport.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** How much of what peers send may wait for a group; more is dropped, and sent again. */
  private static final int MAX_WAITING = 16_384;

  /** And for all groups: a heartbeat of each of very many is not much. */
  private static final int MAX_WAITING_TOGETHER = 1 << 20;

  private static final long MAX_WAITING_BYTES = 256L << 20;

  /** How many host heartbeats may wait for each loop, on average. */
  private static final int MAX_WAITING_HOST_HEARTBEATS = 1_024;

  private final HostContext context;
  private final PeerDirectory peers;
  private final GroupTable<?> groups;
  private final RequestGate waiting = new RequestGate(MAX_WAITING_TOGETHER, MAX_WAITING_BYTES);

  private final OwnRefusals ownRefusals;
  private final AtomicInteger waitingHostHeartbeats = new AtomicInteger();
  private final RefusalLog refusalLog;

  private final BootEpochs bootEpochs = new BootEpochs();

  /** The last peer that was refused as a non-member; it dials again every second. */
  private final AtomicLong lastNonMember = new AtomicLong();

  private final Set<Long> formerClusterIds;
  private volatile BiConsumer<Long, MemberQuery> comparisons = (group, query) -> {};
  private volatile BiConsumer<Long, LogCheck> logChecks = (group, check) -> {};
  private volatile BiConsumer<Long, Replacement> historyQueries = (group, query) -> {};
  private volatile BiConsumer<Long, MemberQuery> recoveryQueries = (group, query) -> {};

  public PeerGate(HostContext context, PeerDirectory peers, GroupTable<?> groups) {
    try {
      this.formerClusterIds = context.storage.formerClusterIds();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    this.peers = peers;
    this.groups = groups;
    this.context = context;
    this.ownRefusals = new OwnRefusals(context, peers, groups);
    this.refusalLog = new RefusalLog(context.clock);
  }

  /** Names who receives each {@link LogCheck}, also for groups that do not run. */
  public void onLogCheck(BiConsumer<Long, LogCheck> receiver) {
    logChecks = receiver;
  }

  /** Names who answers the queries about a group's history that its core does not. */
  public void onHistoryQuery(BiConsumer<Long, Replacement> receiver) {
    historyQueries = receiver;
  }

  /** Sets the receiver of {@link Topics#RECOVERY}, also for groups that do not run. */
  public void onRecoveryQuery(BiConsumer<Long, MemberQuery> receiver) {
    recoveryQueries = receiver;
  }

  /** Sets the receiver of {@link Topics#COMPARISON}. */
  public void onComparison(BiConsumer<Long, MemberQuery> receiver) {
    comparisons = receiver;
  }

  /** Limits the host's repeated warnings about its peers. */
  public RefusalLog warnings() {
    return refusalLog;
  }

  /** The gate through which one group's messages come. */
  public RequestGate share() {
    return new RequestGate(waiting, MAX_WAITING, MAX_WAITING_BYTES);
  }

  // ---------------------------------------------------------------- messages

  @Override
  public void onMessage(long group, Message message) {
    if (message instanceof HostHeartbeat beat) {
      onHostHeartbeat(beat);
      return;
    }
    if (message instanceof MemberQuery query && query.topic() == Topics.RECOVERY) {
      recoveryQueries.accept(group, query);
      return;
    }
    if (message instanceof MemberQuery query && query.topic() == Topics.COMPARISON) {
      comparisons.accept(group, query);
      return;
    }
    if (message instanceof MemberQuery query && query.topic() == Topics.FOUNDINGS) {
      peers.successors().onMessage(query);
      return;
    }
    if (message instanceof MemberQuery notice
        && notice.topic() == Topics.RESUMED
        && notice.payload().length == Long.BYTES) {
      long mark = ByteBuffer.wrap(notice.payload()).getLong();
      bootEpochs.highest(
          notice.route().from(),
          new Start(notice.request().bootEpoch(), mark),
          List.of(BootEpochs.supersedingMark(mark)));
      return;
    }
    if (message instanceof StartNotice notice) {
      bootEpochs.highest(
          notice.route().from(), new Start(notice.bootEpoch(), notice.bootMark()), List.of());
      context.established.recordPeer(notice.route().from(), notice.levelInUse());
      return;
    }
    if (message instanceof LogCheck check) {
      maybeAnswerStranger(message);
      logChecks.accept(group, check);
      return;
    }
    PeerGroup at = groups.find(group);
    if (message instanceof Replacement query
        && query.kind() == Replacement.Kind.QUERY
        && isForHost(query, at)) {
      historyQueries.accept(group, query);
      return;
    }
    // A directory with a finding must promise nothing in the time until the host stops.
    boolean isTrusted = context.directory.isTrusted();
    if (!isTrusted && message instanceof Heartbeat && context.directory.awaitsProof()) {
      // This leader may be the only peer that is left to give the proof.
      maybeAnswerStranger(message);
    }
    if (at == null || !(isTrusted || isForwarding(message))) {
      return;
    }
    if (message.route().isFounded()
        && !message.route().founding().equals(at.membership().founding())) {
      peers.successors().onRoute(group, message.route());
    }
    if (isTrusted) {
      maybeAnswerStranger(message);
    }
    if (context.directory.hasFinding(group) || !at.access().admits(message)) {
      return;
    }
    if (!at.offer(message)) {
      context.metrics.messagesDropped.incrementAndGet();
    }
  }

  /**
   * These pass while a peer's refusal is being evaluated, because they are never sent again. Like a
   * local command they promise nothing: a commit needs the messages that are still dropped.
   */
  private static boolean isForwarding(Message message) {
    return message instanceof Propose || message instanceof ProposeResponse;
  }

  /** Whether the host answers this query about a group's history, and not the group's core. */
  private static boolean isForHost(Replacement query, PeerGroup at) {
    if (at == null) {
      return query.replaces() != 0;
    }
    boolean isRelayed =
        query.replaces() != 0 && query.replaces() != query.route().from().incarnation();
    return isRelayed || at.membership().members().isEmpty();
  }

  private void maybeAnswerStranger(Message message) {
    if (peers.isStranger(message.from())) {
      context.control.add(Task.of(() -> peers.onStranger(message.from())));
    }
  }

  private void onHostHeartbeat(HostHeartbeat beat) {
    if (!context.transport.carriesSleepMessages() || peers.addressOf(beat.from()).isEmpty()) {
      return;
    }
    int loops = context.options.loops();
    if (waitingHostHeartbeats.get() / loops >= MAX_WAITING_HOST_HEARTBEATS) {
      context.metrics.messagesDropped.incrementAndGet();
      return;
    }
    waitingHostHeartbeats.addAndGet(loops);
    context.metrics.messagesReceived.add(1);
    context.loops.post(
        loop -> {
          waitingHostHeartbeats.decrementAndGet();
          loop.onHostHeartbeat(beat);
        });
  }

  @Override
  public void onUnreachable(long peer) {
    context.control.add(Task.of(() -> peers.onUnreachable(peer)));
    context.loops.post(loop -> loop.onUnreachable(peer));
  }

  @Override
  public void onDisconnected(long peer) {
    context.loops.post(loop -> loop.onConnectionLost(peer));
  }

  @Override
  public void onGone(long peer) {
    context.loops.post(loop -> loop.onGone(peer));
  }

  @Override
  public Map<Long, String> addresses() {
    return peers.addresses();
  }

  @Override
  public boolean isBound(long id) {
    return peers.isBound(id);
  }

  @Override
  public String addressOf(long id) {
    return peers.addressOf(id);
  }

  @Override
  public boolean mayFetchSnapshot(long group, MemberId peer) {
    PeerGroup at = groups.find(group);
    // A failed group no longer learns who is removed.
    return at != null && !at.health().hasFailed() && at.access().mayFetchSnapshot(peer);
  }

  @Override
  public SnapshotStore.Source openSnapshot(long group, EntryId snapshot) throws IOException {
    PeerGroup at = groups.find(group);
    if (at != null) {
      at.requireStateToSupply();
    }
    Runnable onFault = at == null ? () -> {} : () -> at.onSnapshotUnreadable(snapshot.index());
    return Marker.requireState(
        group, WatchedSnapshot.open(context.storage.snapshots(), group, snapshot, onFault));
  }

  @Override
  public SnapshotStore.Source openCheckpoint(long group, EntryId snapshot, long end)
      throws IOException {
    PeerGroup at = groups.find(group);
    if (at == null) {
      return null;
    }
    // Below that level the log still begins with a snapshot of the earlier, in-memory machine.
    if (at.checkpoints() == null || at.membership().featureLevel() < Marker.FEATURE_LEVEL) {
      return end == 0 ? openSnapshot(group, snapshot) : null;
    }
    at.requireStateToSupply();
    return at.checkpoints().open(snapshot, end);
  }

  // ---------------------------------------------------------------- handshakes

  @Override
  public RefusedHandshake onHandshake(Transport.Handshake handshake) {
    RefusedHandshake refused = checkHandshake(handshake);
    List<Long> theirs = handshake.foundings();
    // A transport that carries no foundings could not carry a long refusal.
    if (theirs.isEmpty() || handshake.clusterId() != context.identity.clusterId()) {
      return refused;
    }
    // The caller may be a copy on which a recovery was rehearsed. If the member answers at its own
    // address, only what it says over that connection counts.
    if (!context.transport.isReachable(handshake.from().id())) {
      peers.successors().onNotes(handshake.from().id(), theirs, refused != null);
    }
    return refused == null ? null : refused.withFoundings(peers.successors().refusal(theirs));
  }

  @Override
  public List<Long> foundings() {
    return peers.successors().greeting();
  }

  private RefusedHandshake checkHandshake(Transport.Handshake handshake) {
    MemberId self = context.identity.member();
    MemberId from = handshake.from();
    if (handshake.clusterId() != context.identity.clusterId()) {
      refusalLog.warn(
          "refused member {}: it belongs to cluster {}, this is cluster {}; give it the directory"
              + " and the addresses of one cluster",
          from,
          Long.toHexString(handshake.clusterId()),
          Long.toHexString(context.identity.clusterId()));
      return refusalOfCluster(handshake.clusterId());
    }
    if (!handshake.isFor(self, this)) {
      refusalLog.warn(
          "refused member {}: it looks for member {}, this is {}; check the addresses",
          from,
          handshake.to(),
          self);
      return RefusedHandshake.of(HandshakeRefusal.NOT_FOR_ME);
    }
    if (handshake.featureLevel() < context.lowestFeatureLevel) {
      // No group waits for such a peer before it writes what the lowest level allows.
      refusalLog.warn("refused member {}: {}", from, tooOld(handshake.featureLevel()));
      return RefusedHandshake.of(HandshakeRefusal.NO_COMMON_VERSION);
    }
    if (!handshake.to().matches(self) && peers.conflicts().isLoneFounder(groups.all())) {
      // No member of a founding that began here can know an earlier directory of this member.
      context.directory.suspendFor(
          () -> groups.all().forEach(group -> peers.conflicts().supersede(group, from.id())));
      return RefusedHandshake.of(HandshakeRefusal.NOT_FOR_ME);
    }
    peers.ownRun().onReached();
    // A member that has withdrawn promises nothing, and must be able to ask for its proof.
    RefusedHandshake outdated =
        handshake.stage() == Stage.WITHDRAWN ? null : checkDirectory(handshake);
    if (outdated != null) {
      return outdated;
    }
    peers.reports().record(handshake);
    // No group runs above this release's level, so only an older peer costs a look at each.
    boolean isOlder = handshake.featureLevel() < context.maxFeatureLevel;
    int required = isOlder ? requiredFeatureLevel(from.id()) : 0;
    if (handshake.featureLevel() < required) {
      // It could not read what the group may have written since the level was raised.
      refusalLog.warn(
          "refused member {}: it supports feature level {} and its group is at level {}; upgrade it",
          from,
          handshake.featureLevel(),
          required);
      return RefusedHandshake.of(HandshakeRefusal.NO_COMMON_VERSION);
    }
    // A joiner has no address yet. It may wait here, since the leader uses its handshake.
    if (!handshake.address().isEmpty() && !peers.mayConnect(from.id())) {
      if (lastNonMember.getAndSet(from.id()) != from.id()) {
        LOG.info("refused member {}: it was removed, or has not been added yet", from);
      }
      return RefusedHandshake.of(HandshakeRefusal.NOT_ALLOWED);
    }
    ownRefusals.onCompany();
    context.loops.post(loop -> loop.onConnectionLost(from.id())); // this may replace one
    context.control.add(
        Task.of(
            () -> {
              peers.onConnected(from.id(), handshake.address());
              peers.ownRun().onAccepted(from.id());
              peers.successors().onAccepted(from.id());
            }));
    return null;
  }

  private String tooOld(int supported) {
    return supported == Transport.Handshake.UNKNOWN_FEATURE_LEVEL
        ? "its handshake has no feature level; make the transport carry Handshake.featureLevel"
        : "it supports feature level %s, and this release needs %s. Stop all members, and start them with this release"
            .formatted(supported, context.lowestFeatureLevel);
  }

  /** Refuses a directory that lacks what its id has promised. */
  private RefusedHandshake checkDirectory(Transport.Handshake handshake) {
    MemberId from = handshake.from();
    PeerDirectory.Binding bound = peers.bindingOf(from.id());
    // A replacement knows what it has lost, and each group's core ignores it until it is bound.
    if (bound != null && bound.incarnation() != from.incarnation() && !handshake.isReplacement()) {
      boolean isReplaceable = bound.featureLevel() >= 1;
      // An emptied directory under an old id has forgotten its votes and what it acknowledged.
      refusalLog.warn(
          "refused member {}: its id belongs to the data directory {}; {}",
          from,
          Long.toHexString(bound.incarnation()),
          isReplaceable
              ? "it repairs itself if repair is on, else " + OwnRefusals.REMEDY
              : OwnRefusals.REMEDY);
      return new RefusedHandshake(HandshakeRefusal.WRONG_INCARNATION, 0, 0, isReplaceable);
    }
    Start start = new Start(handshake.bootEpoch(), handshake.bootMark());
    // A start that has promised nothing may be a copy's, which must not outdate its original.
    boolean counts = handshake.stage() == Stage.PARTICIPATING || handshake.stage() == Stage.UNKNOWN;
    Start seen =
        counts
            ? bootEpochs.highest(from, start, handshake.lineage())
            : bootEpochs.compare(from, start, handshake.lineage());
    if (start.epoch() > seen.epoch()) {
      // It looks this start up in its own record, and then either returns with it or stops.
      LOG.debug("member {} has yet to show that it descends from start {}", from, seen.epoch());
      return new RefusedHandshake(HandshakeRefusal.OLDER_COPY, seen.epoch(), seen.mark());
    }
    if (start.isOutdatedBy(seen)) {
      // An older copy of a directory has forgotten the votes and acknowledgements made since.
      refusalLog.warn(
          "refused member {}: its directory was started {} times, it has been here with start {};"
              + " {} must not come back",
          from,
          seen.epoch(),
          start.epoch(),
          start.epoch() < seen.epoch() ? "an older copy" : "a copy that another one runs beside");
      return new RefusedHandshake(HandshakeRefusal.OLDER_COPY, seen.epoch(), seen.mark());
    }
    return null;
  }

  /** The highest feature level of the groups that this peer is a member of. */
  private int requiredFeatureLevel(long peer) {
    int level = 0;
    for (PeerGroup group : groups.all()) {
      Membership membership = group.membership();
      if (membership.contains(peer)) {
        level = Math.max(level, membership.featureLevel());
      }
    }
    return level;
  }

  @Override
  public boolean isReplacement() {
    return ownRefusals.isReplacement();
  }

  @Override
  public boolean mayBeReplacement() {
    // If its contacts are outdated, the leader's handshake is all that can name a peer to dial.
    // That peer's refusal then starts the repair; until then the core ignores its messages.
    return isReplacement()
        || peers.mayNeedRepair()
        || context.directory.hasFinding()
        || (context.directory.mayRepair() && context.directory.withdrawals().canContain())
        || peers.conflicts().isLoneFounder(groups.all())
        || ownRefusals.hasMetOther();
  }

  @Override
  public Stage stage() {
    return peers.ownRun().stage();
  }

  @Override
  public RefusedHandshake refusalOfCluster(long clusterId) {
    if (!formerClusterIds.contains(clusterId)) {
      return RefusedHandshake.of(HandshakeRefusal.WRONG_CLUSTER);
    }
    List<Long> foundings = peers.successors().onFormerCluster();
    return new RefusedHandshake(HandshakeRefusal.WRONG_CLUSTER, 0, 0, false, true, foundings);
  }

  @Override
  public List<Long> lineage(long peer) {
    return ownRefusals.lineage(peer);
  }

  /** Stores that this directory has lost what it acknowledged; see {@code OwnDirectory.refuse}. */
  public PeerRefusalException onLoss(String finding) {
    return context.directory.refuse(HandshakeRefusal.OLDER_COPY, finding, groups.memberships());
  }

  @Override
  public int featureLevel() {
    return context.maxFeatureLevel;
  }

  @Override
  public void onRefused(long peer, RefusedHandshake refused) {
    // The refusal alone proves nothing: the peer may be the outdated side.
    if (refused.isRecovered()) {
      peers.successors().onRecoveredOffline(peer, refused.foundings());
    } else {
      peers.successors().onNotes(peer, refused.foundings(), true);
    }
    Runnable decision = () -> ownRefusals.onRefused(peer, refused);
    if (ownRefusals.mayBeFinding(refused.reason())) {
      context.directory.suspendFor(decision);
    } else {
      context.fetches.add(Task.of(decision));
    }
  }
}
