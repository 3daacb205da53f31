// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.FirstElection;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.context.EstablishedGroups;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.FoundingConflicts;
import dev.balsa.raft.node.peers.PeerDirectory;
import dev.balsa.raft.node.request.FoundingOrder;
import dev.balsa.raft.node.sched.HostLogger;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host's part in founding a group: draws the founding id, and decides whether this member may
 * campaign in the first election, and what that needs.
 *
 * <p><b>Threads.</b> The one that starts the group, then the loop's alone.
 */
@NullMarked
public final class GroupFounding implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** By its text: a machine's own name often resolves to a loopback address. */
  private static final Pattern LOOPBACK =
      Pattern.compile("(?i)(127(\\.\\d+){3}|localhost|\\[(::|(0:){7})1]):\\d+");

  private final HostContext context;
  private final PeerDirectory peers;
  private final GroupCore core;
  private final GroupHealth health;
  private final FoundingOrders orders;
  private final boolean isKnownNew;
  private final boolean ordersItself;
  private FirstElection rule = FirstElection.MAJORITY;
  private boolean isFounded;

  /** The founders that have shown an empty log since all have been reachable. */
  private final Set<Long> empty = new TreeSet<>();

  public GroupFounding(
      HostContext context, PeerDirectory peers, GroupCore core, GroupHandle group) {
    this.context = context;
    this.peers = peers;
    this.core = core;
    this.health = group.health();
    this.isKnownNew = context.state.newGroups.contains(group.id());
    long id =
        FoundingConflicts.draw(
            context.identity.member(),
            context.identity.bootEpoch(),
            context.identity.bootMark(),
            group.id());
    core.setFoundingId(id);
    this.orders = new FoundingOrders(context, group, id);
    Status status = core.status();
    this.ordersItself = context.foundsWithoutOrder || isOnOneMachine(status.membership());
    if (isFirstFounder(status) && !context.hasLoggedFounding.getAndSet(true)) {
      logFirstStart(status);
    }
    // Before the first tick, at which a sole voter would elect itself.
    if (needsOrder(status)) {
      beforeInputs();
    }
  }

  /** Such a cluster is for development or tests. One with peer TLS may be reached by proxies. */
  private boolean isOnOneMachine(Membership founders) {
    return context.transport.peerTrust().isEmpty()
        && founders.members().stream()
            .allMatch(each -> LOOPBACK.matcher(Members.addressOf(each)).matches());
  }

  /** Whether this member could found its host's first group. */
  private boolean isFirstFounder(Status status) {
    return !isKnownNew
        && !context.established.hasAny()
        && !EstablishedGroups.hasHadLeader(status)
        && status.membership().contains(status.self().id());
  }

  /** Members whose volumes are lost or not mounted look like a new cluster. */
  private boolean needsOrder(Status status) {
    return !ordersItself && isFirstFounder(status);
  }

  private void logFirstStart(Status status) {
    if (!ordersItself) {
      LOG.warn(
          "member {}: group {} has never had a leader on this directory, and waits. {}",
          status.self(),
          status.group(),
          GroupHealth.FOUNDING_ADVICE);
    } else if (!context.foundsWithoutOrder) {
      LOG.info(
          "member {}: the cluster founds itself without an order, because all founders have loopback addresses and no peer TLS",
          status.self());
    }
  }

  /** Takes a call of {@code RaftNode.found}. */
  public void onOrder(FoundingOrder order) {
    orders.add(order, core.status());
  }

  @Override
  public boolean hasWork() {
    return (!isFounded && rule != FirstElection.MAJORITY) || !orders.isEmpty();
  }

  @Override
  public long dueTick() {
    // Another group's founding ends the wait too.
    return (!isFounded && rule == FirstElection.VOTE_ONLY) || !orders.isEmpty() ? EACH_TICK : NEVER;
  }

  @Override
  public void beforeInputs() {
    if (isFounded) {
      return;
    }
    Status status = core.status();
    long configuration = status.membership().id().index();
    isFounded = configuration > 0 && configuration <= status.hardState().commit();
    health.setAwaitsFounding(needsOrder(status));
    orders.settle(status, isFounded);
    FirstElection next = isFounded ? rule : ruleFor(status);
    if (next == rule) {
      return;
    }
    boolean hasWaited = rule == FirstElection.VOTE_ONLY;
    if ((hasWaited || rule == FirstElection.MAJORITY)
        && next != FirstElection.VOTE_ONLY
        && !EstablishedGroups.hasHadLeader(status)
        && status.membership().voters().size() > 1) {
      LOG.info(
          "member {}: group {}: the first election needs all of members {}",
          status.self(),
          status.group(),
          status.membership().voters());
    }
    rule = next;
    empty.clear();
    core.setFirstElection(next);
  }

  /** Ends the limit before the first entries are applied, and a client can hear of them. */
  @Override
  public void beforeTick() {
    if (!isFounded && rule == FirstElection.VOTE_ONLY) {
      health.setAwaitsFounding(needsOrder(core.status()));
    }
  }

  @Override
  public void stop() {
    orders.stop();
  }

  /**
   * A refused directory supports a first leader only after every founder has shown an empty log.
   * Being accepted shows less: a host accepts any directory until it has started the group, and the
   * candidate may settle for a majority.
   */
  @Override
  public boolean intercept(Message message) {
    if (isFounded || !isRefused() || !message.route().founding().isNone()) {
      return false;
    }
    if (message instanceof RequestVoteResponse answer && answer.commit().index() == 0) {
      empty.add(answer.from());
    } else if (message instanceof RequestVote request && request.lastLog().index() == 0) {
      empty.add(request.from());
      Status status = core.status();
      return status.membership().members().stream()
          .anyMatch(each -> each.id() != status.self().id() && !empty.contains(each.id()));
    }
    return false;
  }

  /**
   * A host cannot distinguish a new group from one whose disks were lost, unless it shares an
   * established group with every founder, which would have refused a new disk. Then further groups
   * can be created while a founder is down.
   */
  private boolean needsAllFounders(Status status) {
    return !isKnownNew
        && (context.requiresAllFounders
            || !context.established.hasAny()
            || status.membership().members().stream().anyMatch(this::isUnknown));
  }

  private boolean isUnknown(Member founder) {
    return founder.id() != context.identity.member().id()
        && context.established.levelOf(founder.memberId()) == EstablishedGroups.NONE;
  }

  private boolean isRefused() {
    return context.directory.state().wasRefused() && !peers.isSelfBound();
  }

  private FirstElection ruleFor(Status status) {
    boolean waits = needsOrder(status) && !orders.isInForce();
    FirstElection unanimous = waits ? FirstElection.VOTE_ONLY : FirstElection.ALL_FOUNDERS;
    if (!isRefused()) {
      return needsAllFounders(status) ? unanimous : FirstElection.MAJORITY;
    }
    // A candidate that no peer has refused may settle for a majority, so it gets no vote either.
    for (Member founder : status.membership().members()) {
      if (founder.id() != status.self().id() && !context.transport.isReachable(founder.id())) {
        return FirstElection.ABSTAIN;
      }
    }
    return unanimous;
  }
}
