// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which peers the groups of a host have, together: tells the transport their addresses, and the
 * gate their directories.
 *
 * <p>A configuration counts from the moment it is appended. Who is left out by it stays reachable
 * until it is committed: before that it may be taken back, and it is the leaving member that still
 * has to learn of it. On the leader it stays reachable for as long as the core sends to it after
 * that, and would otherwise hardly ever hear that it was removed; but it counts as a member no
 * more.
 *
 * <p>A working connection to the leader of any group is neither closed nor moved. A follower that
 * catches up replays old configurations, which may omit its leader or give a former address, and
 * receives the newer ones only if it keeps answering. A leader that cannot be reached at its
 * configured address is also tried at the one in its handshake. {@link PeerAddress} chooses among
 * the addresses of different groups.
 *
 * <p>Each configuration that counts holds its members; a peer that nobody holds is forgotten. So a
 * change costs the size of one group, however many there are.
 *
 * <p><b>Threads.</b> All loops. Changes are rare, so a lock keeps them apart; what each turn asks
 * takes none.
 */
public final class PeerDirectory {
  /** What is known of one peer. */
  private static final class Peer {
    private final PeerAddress address;

    /** The directories that the groups with this host as a member bind it to. */
    private final Claims<Long> incarnations = new Claims<>();

    private long incarnation;

    /** The highest feature level of the configurations that have named it. */
    private int featureLevel;

    /** Whether the transport has dropped messages since it was given the current address. */
    private boolean hasDropped;

    /** How many configurations name it. */
    private int holders;

    /** In how many groups it is sent to although it has left. */
    private int senders;

    Peer(long electionNanos) {
      this.address = new PeerAddress(electionNanos);
    }

    boolean isUnused() {
      return holders == 0 && senders == 0;
    }
  }

  /** Both parts outlive the configuration they came from, for as long as any names the peer. */
  record Binding(long incarnation, int featureLevel) {}

  /** Whom one group knows. */
  private static final class Group {
    /** The configurations that count, oldest first; the last one is in force. */
    private final List<Membership> memberships = new ArrayList<>();

    /** Those who have left for certain, and are still sent to. */
    private final TreeSet<Long> leaving = new TreeSet<>();

    /** The peers whose address this group claims. */
    private Set<Long> claimed = Set.of();

    /** The contacts of a replica that waits to be admitted, which need not name this host. */
    private Membership contacts;

    /** Whether a later commit, or a later tick, changes nothing here. */
    boolean isSettled() {
      return memberships.size() < 2 && leaving.isEmpty();
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /**
   * After how many election timeouts a stranger counts as silent: whoever wants something is heard
   * of in each.
   */
  private static final int PATIENT_ELECTIONS = 10;

  private final HostContext context;
  private final TreeMap<Long, Peer> peers = new TreeMap<>();
  private final TreeMap<Long, Group> groups = new TreeMap<>();
  private final GroupTable<?> running;

  /** How many groups each peer leads; no entry for none. */
  private final Map<Long, Integer> led = new ConcurrentHashMap<>();

  private final PeerReports reports = new PeerReports();
  private final OwnRun ownRun;
  private final FoundingConflicts conflicts;
  private final Successors successors;
  private final Strangers strangers;
  private final long electionNanos;

  /** Peers whose link may have to be closed or moved, depending on who leads. */
  private final TreeSet<Long> outdated = new TreeSet<>();

  private volatile boolean hasOutdated;
  private volatile long retryAtNanos;

  /** Whether the transport has ever denied that a peer is reachable; the default never does. */
  private boolean knowsReachability;

  /** How many groups are not settled. */
  private volatile int pending;

  /** Where the members listen, this one too. Replaced, never changed. */
  private volatile Map<Long, String> addresses = Map.of();

  /**
   * Where this member listens, as the last configuration said that names it. A leader that has left
   * leads on until another one does; whoever forgot it meanwhile can answer it only there.
   */
  private volatile String ownAddress = "";

  /** The incarnation that each member's id is bound to. Replaced, never changed. */
  private volatile Map<Long, Binding> bound = Map.of();

  public PeerDirectory(HostContext context, GroupTable<?> running) {
    this.running = running;
    this.ownRun = new OwnRun(context, reports);
    this.conflicts = new FoundingConflicts(context, id -> bindingOf(id) != null);
    this.successors = new Successors(context, this, running);
    this.context = context;
    this.retryAtNanos = context.clock.nanoTime();
    this.electionNanos = context.options.electionTicks() * context.options.tick().toNanos();
    this.strangers = new Strangers(context.transport, PATIENT_ELECTIONS * electionNanos);
  }

  /** What the peers said in their handshakes. For any thread. */
  public PeerReports reports() {
    return reports;
  }

  /** For any thread. */
  public OwnRun ownRun() {
    return ownRun;
  }

  /** For any thread. */
  public FoundingConflicts conflicts() {
    return conflicts;
  }

  /** For any thread. */
  public Successors successors() {
    return successors;
  }

  /** Whether this host has shards. */
  public boolean runsCatalog() {
    return running.find(GroupHealth.CATALOG_GROUP) != null;
  }

  /** What this id is bound to, null if to nothing. For any thread. */
  Binding bindingOf(long id) {
    return bound.get(id);
  }

  /** Whether a configuration binds this id to a directory. For any thread. */
  public boolean isBound(long id) {
    return bound.containsKey(id);
  }

  /** Whether this member's id is bound to this directory. For any thread. */
  public boolean isSelfBound() {
    MemberId self = context.identity.member();
    Binding binding = bound.get(self.id());
    return binding != null && binding.incarnation() == self.incarnation();
  }

  /** Whether repair is on and no configuration binds this directory yet. For any thread. */
  boolean mayNeedRepair() {
    return context.directory.mayRepair() && !isSelfBound();
  }

  /** Where the members of all groups listen, by their ids. For any thread. */
  public Map<Long, String> addresses() {
    return addresses;
  }

  /** Where a member listens, this one also if it has left; empty if not known. For any thread. */
  String addressOf(long id) {
    String own = id == context.identity.member().id() ? ownAddress : "";
    return addresses.getOrDefault(id, own);
  }

  /**
   * Whom a group without a configuration of its own may hear from: it could not answer them
   * otherwise. Counts until a configuration is committed.
   */
  public synchronized void introduce(long group, Members contacts) {
    Membership named = contacts.membership();
    groups.computeIfAbsent(group, any -> new Group()).contacts = named;
    onMembership(group, named);
  }

  /**
   * Connects to the voters of a peer's configuration that no group here knows, until {@link
   * #forgetIntroduced}. That configuration may never commit, so it binds no directory.
   */
  public synchronized void introduceVoters(long group, Membership ofPeer) {
    List<Member> unknown =
        dialed(ofPeer).stream()
            .filter(each -> ofPeer.isVoter(each.id()) && !addresses.containsKey(each.id()))
            .filter(each -> each.id() != context.identity.member().id())
            .map(each -> Member.of(each.id(), each.context()))
            .toList();
    if (!unknown.isEmpty()) {
      onMembership(holderOfIntroduced(group), Membership.bootstrap(unknown));
    }
  }

  /** Releases the peers that {@link #introduceVoters} has added for this group. */
  public void forgetIntroduced(long group) {
    forget(holderOfIntroduced(group));
  }

  /** No group has a negative id. */
  private static long holderOfIntroduced(long group) {
    return -1 - group;
  }

  /**
   * The configurations before the one in force that still count after a restart, since what
   * replaced them may not be committed. Were they forgotten, a member that is about to leave would
   * not know where it listens itself, nor could tell a stranger; yet it may be the only one who can
   * lead.
   */
  public void recover(long group, RecoveredLog log) {
    long commit = log.hardState().commit();
    Membership former = log.snapshot().membership();
    for (Entry entry : log.configurations()) {
      if (entry.index() > log.snapshot().index()) {
        if (entry.index() > commit) {
          onMembership(group, former);
        }
        former = MembershipCodec.decode(entry.id(), entry.data());
      }
    }
  }

  /**
   * A group starts with this configuration. A peer that connected earlier was accepted without it,
   * so one with another directory than it binds has to repeat its handshake.
   */
  public synchronized void onStarted(long group, Membership membership) {
    List<Member> unchecked =
        dialed(membership).stream().filter(each -> reports.contradicts(each.memberId())).toList();
    if (!unchecked.isEmpty()) {
      onMembership(group, membership);
    }
    for (Member member : unchecked) {
      Peer peer = peers.get(member.id());
      if (!peer.address.dialed().isEmpty()) {
        context.transport.removePeer(member.id());
        connect(member.id(), peer, peer.address.dialed());
      }
    }
  }

  /** A peer of this cluster has connected, and listens there. */
  synchronized void onConnected(long id, String address) {
    // Anybody may say anything here.
    String announced = context.transport.problemOf(address) == null ? address : "";
    Peer peer = peers.get(id);
    if (peer == null) {
      strangers.onConnected(id, announced);
    } else if (id != context.identity.member().id()) {
      peer.address.onAnnounced(announced);
      updateTransport(id);
    }
  }

  /** The transport drops messages to this peer. */
  synchronized void onUnreachable(long id) {
    Peer peer = peers.get(id);
    if (peer != null) {
      peer.hasDropped = true;
    }
  }

  /** Whether nobody here knows this peer but by its own word. For any thread. */
  boolean isStranger(long id) {
    return strangers.contains(id);
  }

  /** Whether a configuration names this peer, or a group would listen to it. For any thread. */
  boolean mayConnect(long id) {
    if (addresses.containsKey(id)) {
      return true;
    }
    boolean isRefused = false;
    for (PeerGroup group : running.all()) {
      if (!group.isOut()) {
        if (group.access().mayConnect(id)) {
          return true;
        }
        isRefused = true;
      }
    }
    return !isRefused;
  }

  /** A stranger has sent something, and is to be answered. */
  public synchronized void onStranger(long id) {
    strangers.onHeard(id, context.clock.nanoTime());
  }

  /** Called with each tick. */
  public void onTick(long now) {
    successors.onTick(now);
    if (!strangers.isEmpty()) {
      forgetSilentStrangers(now);
    }
    // Sleeping groups report no status. Those that do come first: they have just seen who leads.
    if (hasOutdated && now - retryAtNanos >= electionNanos / 2) {
      retryOutdated();
    }
  }

  private synchronized void forgetSilentStrangers(long now) {
    strangers.forgetSilent(now);
    strangers.disconnectUnless(this::mayConnect);
  }

  /** This configuration is in force in this group. */
  public synchronized void onMembership(long group, Membership membership) {
    if (membership.members().isEmpty()) {
      // That of a member that nobody has admitted yet: it names nobody, and takes nobody back.
      return;
    }
    Group known = groups.computeIfAbsent(group, any -> new Group());
    boolean wasSettled = known.isSettled();
    known.memberships.add(membership);
    if (wasSettled && !known.isSettled()) {
      pending++;
    }
    dialed(membership).forEach(member -> hold(member, membership.featureLevel()));
    updateClaims(group, known);
    publish();
  }

  /** Without the members that have a shared address: another group holds their connections. */
  private static List<Member> dialed(Membership membership) {
    return membership.members().stream()
        .filter(each -> !Addresses.isShared(each.context()))
        .toList();
  }

  private void hold(Member member, int featureLevel) {
    Peer peer = peers.computeIfAbsent(member.id(), any -> new Peer(electionNanos));
    if (peer.holders == 0) {
      // It may be back in another directory than the one that left.
      peer.incarnation = 0;
      peer.featureLevel = 0;
      String answeredAt = strangers.onNamed(member.id());
      if (!answeredAt.isEmpty()) {
        peer.address.onDialed(answeredAt, context.clock.nanoTime());
        peer.address.onAnnounced(answeredAt);
      }
    }
    peer.holders++;
    peer.featureLevel = Math.max(peer.featureLevel, featureLevel);
  }

  /** Records what the group's configurations say of each peer; the latest one counts. */
  private void updateClaims(long group, Group known) {
    long self = context.identity.member().id();
    Map<Long, String> named = new TreeMap<>();
    Map<Long, Long> incarnations = new TreeMap<>();
    boolean isMember = false;
    for (Membership each : known.memberships) {
      isMember |= each.contains(self) || each.equals(known.contacts);
      for (Member member : dialed(each)) {
        named.put(member.id(), Members.addressOf(member));
        if (member.memberId().incarnation() != 0) {
          incarnations.put(member.id(), member.memberId().incarnation());
        }
      }
    }
    Set<Long> affected = new TreeSet<>(known.claimed);
    affected.addAll(named.keySet());
    known.claimed = named.keySet();
    for (long id : affected) {
      Peer peer = peers.get(id);
      if (peer == null) {
        continue;
      }
      Long incarnation = incarnations.get(id);
      peer.incarnations.set(group, isMember ? incarnation : null);
      peer.incarnation =
          peer.incarnations.latestOr(incarnation == null ? peer.incarnation : incarnation);
      String before = peer.address.latest();
      peer.address.claim(group, named.get(id), isMember);
      onClaim(id, peer, !before.equals(peer.address.latest()));
    }
  }

  private void onClaim(long id, Peer peer, boolean isLatestNew) {
    String latest = peer.address.latest();
    if (id == context.identity.member().id()) {
      // Groups disagree while this host moves, and a joining member learns only one address.
      ownAddress = peer.address.preferring(context.transport::listensOn);
    } else if (peer.address.dialed().isEmpty()) {
      if (isLatestNew) {
        knowsReachability |= !context.transport.isReachable(id);
        connect(id, peer, latest);
      }
    } else {
      // Such a transport may never report that the old address has failed.
      if (isLatestNew && !knowsReachability && !leadsAnyGroup(id) && !mayNeedRepair()) {
        connect(id, peer, latest);
      }
      updateTransport(id);
    }
  }

  /**
   * An address without sense is refused before it gets into a configuration. If one is in the log
   * all the same, each member would stop at it, and at each start anew; so it is lived with. And it
   * is tried, whatever would be said of it today: a cluster may have worked with it for long.
   */
  private void connect(long id, Peer peer, String address) {
    peer.address.onDialed(address, context.clock.nanoTime());
    peer.hasDropped = false;
    try {
      context.transport.addPeer(id, address);
    } catch (IllegalArgumentException e) {
      LOG.warn(
          "member {} cannot be reached at its new address: {}",
          new MemberId(id, 0),
          e.getMessage());
    }
  }

  /** How far this group is committed, and whom it sends to. */
  public void onStatus(Status status) {
    if (pending > 0) {
      maybeForget(status);
    }

    if (hasOutdated && context.clock.nanoTime() - retryAtNanos >= 0) {
      retryOutdated();
    }
  }

  private synchronized void maybeForget(Status status) {
    Group known = groups.get(status.group());
    if (known == null || known.isSettled()) {
      return;
    }
    TreeSet<Long> sentTo = new TreeSet<>();
    status.progress().forEach(peer -> sentTo.add(peer.id()));
    Membership latest = known.memberships.get(known.memberships.size() - 1);
    forgetLeaving(known, latest, sentTo);
    if (status.hardState().commit() >= latest.id().index()) {
      forgetFormer(status.group(), known, latest, sentTo);
    }
    if (known.isSettled()) {
      pending--;
    }
  }

  /** The configuration in force is committed: those before it will not come back. */
  private void forgetFormer(long group, Group known, Membership latest, Set<Long> sentTo) {
    List<Membership> former = known.memberships.subList(0, known.memberships.size() - 1);
    for (Membership each : former) {
      for (Member member : dialed(each)) {
        boolean isLeaving = !latest.contains(member.id()) && sentTo.contains(member.id());
        if (isLeaving && known.leaving.add(member.id())) {
          peers.get(member.id()).senders++;
        }
        peers.get(member.id()).holders--;
        maybeRemove(member.id());
      }
    }
    former.clear();
    updateClaims(group, known);
    publish();
  }

  /** Those whom the core has given up, or who have come back. */
  private void forgetLeaving(Group known, Membership latest, Set<Long> sentTo) {
    for (long id : List.copyOf(known.leaving)) {
      if (!sentTo.contains(id) || latest.contains(id)) {
        known.leaving.remove(id);
        peers.get(id).senders--;
        maybeRemove(id);
      }
    }
  }

  private void maybeRemove(long id) {
    if (!peers.get(id).isUnused()) {
      return;
    }
    if (id == context.identity.member().id()) {
      peers.remove(id);
    } else {
      updateTransport(id);
    }
  }

  private void updateTransport(long id) {
    if (!tryUpdateTransport(id)) {
      outdated.add(id);
      hasOutdated = true;
    }
  }

  private synchronized void retryOutdated() {
    outdated.removeIf(this::tryUpdateTransport);
    hasOutdated = !outdated.isEmpty();
    // Once a tick, and not once for each group's turn.
    retryAtNanos = context.clock.nanoTime() + context.options.tick().toNanos();
  }

  /** Returns whether the transport's link to this peer needs no further attention. */
  private boolean tryUpdateTransport(long id) {
    Peer peer = peers.get(id);
    if (peer == null) {
      return true;
    }
    boolean leads = leadsAnyGroup(id);
    if (peer.isUnused()) {
      if (!leads) {
        peers.remove(id);
        context.transport.removePeer(id);
      }
      return !leads;
    }
    if (peer.address.isSettled()) {
      return true;
    }
    boolean isReachable = context.transport.isReachable(id);
    knowsReachability |= !isReachable;
    // An emptied member recognizes no leader until it has reached one, and its contacts may be
    // outdated.
    String next =
        peer.address.choose(
            knowsReachability ? isReachable : !peer.hasDropped,
            leads || mayNeedRepair(),
            context.clock.nanoTime());
    if (!next.equals(peer.address.dialed())) {
      connect(id, peer, next);
      publish();
    }
    return false;
  }

  private boolean leadsAnyGroup(long id) {
    return led.containsKey(id);
  }

  /** One group follows another leader; 0 for none. */
  public void onLeader(long before, long now) {
    if (now != 0) {
      led.merge(now, 1, Integer::sum);
    }
    led.computeIfPresent(before, (id, count) -> count == 1 ? null : count - 1);
  }

  /** This group has left the host: releases the peers that it held. */
  public synchronized void forget(long group) {
    conflicts.forget(group);
    Group known = groups.remove(group);
    if (known == null) {
      return;
    }
    if (!known.isSettled()) {
      pending--;
    }
    forgetLeaving(known, Membership.NONE, Set.of());
    known.memberships.add(Membership.NONE);
    forgetFormer(group, known, Membership.NONE, Set.of());
  }

  private void publish() {
    TreeMap<Long, Binding> incarnations = new TreeMap<>();
    TreeMap<Long, String> listening = new TreeMap<>();
    peers.forEach(
        (id, peer) -> {
          if (peer.holders > 0) {
            boolean isSelf = id == context.identity.member().id();
            listening.put(id, isSelf ? ownAddress : peer.address.published());
            if (peer.incarnation != 0) {
              incarnations.put(id, new Binding(peer.incarnation, peer.featureLevel));
            }
          }
        });
    addresses = listening;
    bound = incarnations;
  }
}
