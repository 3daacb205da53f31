// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.BootEpochs.Start;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.quorum.Quorum;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.spi.Transport.RefusedHandshake;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what it means that a peer has refused this member: nothing, that its directory replaces a
 * lost one, or that it must stop.
 *
 * <p><b>Threads.</b> The fetch worker's, unless a method says otherwise.
 */
@NullMarked
final class OwnRefusals {
  static final String REMEDY =
      "restore that directory, or remove the member and add it anew under another id";

  private static final String DISPUTE =
      "the two bind this id to different data directories. Either that member lags, or this"
          + " directory is an older copy and will be repaired, or emptied members have founded a"
          + " second cluster";

  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** A peer that has missed more starts than these costs one more handshake. */
  private static final int RECENT_STARTS = 8;

  private final HostContext context;
  private final PeerDirectory peers;
  private final GroupTable<?> groups;
  private final MemberId self;

  /** Why a peer refused this member last; logged once, not with each attempt. */
  private final TreeMap<Long, HandshakeRefusal> refusals = new TreeMap<>();

  /** By peer: the mark of the older start that it knows, and that this directory descends from. */
  private final Map<Long, Long> confirmed = new LinkedHashMap<>();

  /** Whether another member of this cluster has connected since the start. */
  private volatile boolean hasCompany;

  /** Whether a peer binds this id to another incarnation, although a group here binds this one. */
  private volatile boolean isDisputed;

  /** Whether another member, or another incarnation, has answered at a peer's address. */
  private volatile boolean hasMetOther;

  OwnRefusals(HostContext context, PeerDirectory peers, GroupTable<?> groups) {
    this.context = context;
    this.peers = peers;
    this.groups = groups;
    this.self = context.identity.member();
  }

  /** For any thread. */
  void onCompany() {
    hasCompany = true;
  }

  /** Whether handshakes may pass although they name another incarnation. For any thread. */
  boolean isReplacement() {
    return isDisputed || context.directory.state().isReplacement();
  }

  /**
   * Whether to accept peers that look for another incarnation of this member. Members of two
   * foundings would otherwise refuse each other before either could see why. For any thread.
   */
  boolean hasMetOther() {
    return hasMetOther;
  }

  /** For any thread. */
  List<Long> lineage(long peer) {
    List<Long> marks =
        new ArrayList<>(bootMarks().tailMap(context.identity.bootEpoch() - RECENT_STARTS).values());
    // An engine that has lost starts may have recorded higher epochs than the current one.
    marks.subList(Math.min(marks.size(), RECENT_STARTS + 1), marks.size()).clear();
    synchronized (confirmed) {
      if (!marks.isEmpty() && confirmed.containsKey(peer)) {
        marks.add(confirmed.get(peer));
      }
    }
    if (context.directory.withdrawals().supersedesOtherStarts()) {
      marks.add(BootEpochs.supersedingMark(context.identity.bootMark()));
    }
    return marks;
  }

  private SortedMap<Long, Long> bootMarks() {
    return context.directory.state().bootMarks();
  }

  /** Whether such a refusal may show that this directory has lost state. For any thread. */
  boolean mayBeFinding(HandshakeRefusal reason) {
    return reason == HandshakeRefusal.OLDER_COPY
        || (reason == HandshakeRefusal.WRONG_INCARNATION && !belongs())
        || (reason == HandshakeRefusal.WRONG_CLUSTER
            && !belongs()
            && !context.directory.state().wasRefused());
  }

  void onRefused(long peer, RefusedHandshake refused) {
    if (refused.reason() == HandshakeRefusal.NOT_FOR_ME) {
      hasMetOther = true;
    }
    boolean isOutvoted =
        refused.reason() == HandshakeRefusal.WRONG_CLUSTER
            && !refused.isRecovered()
            && hasRestoredMajorityWithout(peer);
    if (refused.reason() == HandshakeRefusal.WRONG_INCARNATION
        || (refused.reason() == HandshakeRefusal.WRONG_CLUSTER && !isOutvoted)) {
      onEarlierFounding(peer, refused);
    }
    PeerRefusalException end =
        switch (refused.reason()) {
          case OLDER_COPY ->
              onOlderCopy(peer, new Start(refused.seenBootEpoch(), refused.seenBootMark()));
          case WRONG_INCARNATION -> onWrongIncarnation(peer, refused.isReplaceable());
          // A new cluster binds its members' directories only when all have been heard. Were that
          // waited for, one wrong address in a change of membership could stop its leader.
          case WRONG_CLUSTER ->
              stopOrLog(
                  peer,
                  refused.reason(),
                  !belongs() && !hasCompany && !isOnlyVoter() && !isOutvoted,
                  "it belongs to another cluster than "
                      + Long.toHexString(context.identity.clusterId())
                      + "; check its members, token and directory. If it is new or has lost its disk, empty its directory and let it join. The text of the members must be the same on all founders, so spell each address in one way. Founders of a restore need the same backup and options"
                      + (belongs() || isOutvoted
                          ? ""
                          : ". It founds a group only when all founders accept it"));
          case ALREADY_CONNECTED ->
              stopOrLog(
                  peer,
                  refused.reason(),
                  false,
                  "another process with this member's id is connected to it. If this is a copy of a data directory, stop it; to test a backup, isolate it or run 'wal force-membership' first");
          case NOT_FOR_ME ->
              stopOrLog(
                  peer,
                  refused.reason(),
                  false,
                  "another member listens at its address; check the addresses");
          case NO_COMMON_VERSION ->
              stopOrLog(
                  peer,
                  refused.reason(),
                  false,
                  "the two speak no common version; upgrade the older one first");
          case NOT_ALLOWED -> stopOrLog(peer, refused.reason(), false, whyNotAllowed());
        };
    if (end != null) {
      context.state.fail("refused by member " + MemberId.text(peer), end);
    }
  }

  /** A peer gives the same refusal to a removed member and to a certificate for another host. */
  private String whyNotAllowed() {
    boolean isListed =
        groups.all().stream().anyMatch(group -> group.membership().contains(self.id()));
    return isListed || groups.size() == 0
        ? "it may not connect there; it may have been removed, and that member has logged the cause"
        : "it may not connect there, because it has been removed, or has not been added yet";
  }

  /**
   * Whether this founder begins with a backup, and the founders that have not refused it are still
   * a majority. It is no emptied directory, and one peer with another backup must not stop the
   * rest.
   */
  private boolean hasRestoredMajorityWithout(long peer) {
    LongPredicate accepts = id -> id != peer && refusals.get(id) != HandshakeRefusal.WRONG_CLUSTER;
    for (PeerGroup group : groups.all()) {
      if (!isFounder(group.membership())
          || group.status().snapshotIndex() == 0
          || !Quorum.of(group.membership()).isMetBy(accepts)) {
        return false;
      }
    }
    return groups.size() > 0;
  }

  /** The peer may hold a founding that this directory knows nothing of. */
  private void onEarlierFounding(long peer, RefusedHandshake refused) {
    if (!belongs()) {
      // Emptied founders would otherwise elect each other at a start at which the peer is down.
      context.directory.onRefusedUnbound();
    }
    // Any other cluster may only be a founder that was given a wrong token.
    // A peer that some group here has bound shares its history, and only lags.
    boolean isCertain =
        refused.isRecovered()
            || (refused.reason() == HandshakeRefusal.WRONG_INCARNATION
                && peers.bindingOf(peer) == null);
    for (PeerGroup group : groups.all()) {
      Membership membership = group.membership();
      if (isCertain
          && membership.isVoter(peer)
          && (refused.isRecovered() || membership.binds(self))
          && FoundingConflicts.isAccident(group, peer)) {
        peers.conflicts().supersede(group, peer);
      }
    }
  }

  private @Nullable PeerRefusalException stopOrLog(
      long peer, HandshakeRefusal reason, boolean isFinal, String why) {
    if (!isFinal && reason != refusals.put(peer, reason)) {
      LOG.warn("member {} was refused by member {}: {}", self, MemberId.text(peer), why);
    }
    return isFinal ? new PeerRefusalException(reason, why) : null;
  }

  private @Nullable PeerRefusalException onOlderCopy(long peer, Start seen) {
    if (context.directory.withdrawals().supersedesOtherStarts()) {
      // It refused a handshake from before this run resumed.
      return null;
    }
    long epoch = context.identity.bootEpoch();
    // Compared with this directory's own start of that number. One that is not on record, as those
    // of an earlier release are not, proves nothing.
    Start own =
        seen.epoch() < epoch
            ? new Start(seen.epoch(), bootMarks().getOrDefault(seen.epoch(), 0L))
            : new Start(epoch, context.identity.bootMark());
    if (!own.isOutdatedBy(seen)) {
      // The peer has missed some starts, or it refused a late handshake of an earlier run.
      synchronized (confirmed) {
        confirmed.put(peer, seen.mark());
        if (confirmed.size() > BootEpochs.MAX_REMEMBERED) {
          confirmed.remove(confirmed.keySet().iterator().next());
        }
      }
      return null;
    }
    String finding =
        seen.epoch() > epoch
            ? "this directory is an older copy: it was started "
                + epoch
                + " times, peers have seen start "
                + seen.epoch()
                + ", and what was voted and acknowledged since is missing here"
            : "this directory is one of two copies: peers have seen another start "
                + seen.epoch()
                + " of it, and what was voted and acknowledged there may be missing here";
    return context.directory.refuse(HandshakeRefusal.OLDER_COPY, finding, groups.memberships());
  }

  private @Nullable PeerRefusalException onWrongIncarnation(long peer, boolean isReplaceable) {
    HandshakeRefusal reason = HandshakeRefusal.WRONG_INCARNATION;
    String finding =
        "its id "
            + MemberId.text(self.id())
            + " belongs to another data directory than this one, which was emptied or replaced";
    boolean isBound = groups.all().stream().anyMatch(group -> group.membership().binds(self));
    // Only the groups' messages can show whether the peer lags, this directory was replaced, or a
    // group was founded twice.
    isDisputed |= isBound;
    if (context.directory.mayRepair() && isReplaceable) {
      if (isBound) {
        stopOrLog(peer, reason, false, DISPUTE);
      }
      return replace(finding, isBound);
    }
    if (isBound || belongs()) {
      return stopOrLog(peer, reason, false, finding + "; " + REMEDY);
    }
    // Two emptied founders could elect each other at a start at which no peer refuses them.
    // A joiner never campaigns, and may only have met a peer that lags.
    boolean isFounder = groups.all().stream().anyMatch(group -> isFounder(group.membership()));
    if (isFounder && !context.directory.state().isReplacement()) {
      PeerRefusalException stored =
          isReplaceable
              ? context.directory.refuse(reason, finding, groups.memberships())
              : context.directory.refuseUnrepairable(finding);
      if (context.options.repair()) {
        return stored;
      }
    }
    String why = context.options.repair() && !isReplaceable ? ". Repair needs feature level 1" : "";
    return new PeerRefusalException(reason, finding + "; " + REMEDY + why);
  }

  /** Turns an emptied directory into a replacement while the host runs. */
  private @Nullable PeerRefusalException replace(String finding, boolean isBound) {
    if (context.directory.state().isReplacement()) {
      return null;
    }
    List<Long> empty =
        groups.all().stream()
            .filter(group -> context.directory.holdsNothingOfItsOwn(group.status()))
            .map(PeerGroup::id)
            .toList();
    if (!isBound && empty.size() < groups.size()) {
      // Its entries may be those of a leader that emptied members have elected among themselves.
      return context.directory.refuse(
          HandshakeRefusal.WRONG_INCARNATION, finding, groups.memberships());
    }
    if (!empty.isEmpty()) {
      context.directory.replaceOrAbstain(empty);
    }
    return null;
  }

  private boolean isFounder(Membership membership) {
    return membership.id().index() == 0 && membership.contains(self.id());
  }

  /** Then this member is its cluster, and a refusal can only come from a mistyped address. */
  private boolean isOnlyVoter() {
    return groups.all().stream().anyMatch(group -> group.membership().isSoleVoter(self.id()));
  }

  /**
   * A member whose own configuration names its directory knows that it belongs there, and goes on:
   * it is the peer that is wrong or behind. Any other can never take part.
   */
  private boolean belongs() {
    return peers.isSelfBound();
  }
}
