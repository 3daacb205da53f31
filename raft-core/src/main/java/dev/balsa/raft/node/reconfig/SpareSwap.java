// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.request.MembershipRequest;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.placement.Zones;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the leader's own requests to swap a voter that has been silent for {@link
 * NodeOptions#replaceAfter} for a learner. One joint change promotes and demotes, so the number of
 * voters stays. It passes the same checks as a user's, by which a majority of the old voters must
 * answer. They are a majority of the new voters too, even if the spare dies.
 *
 * <p>A swap begins up to two election timeouts after that time has passed. It must not make the
 * group less safe against the loss of a zone. For example, with voters in zones A, B and C, a spare
 * in A cannot replace the voter in C, because the loss of A would then stop the group.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #outlook}. Times are in ticks.
 */
@NullMarked
public final class SpareSwap {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private record Attempt(MembershipRequest request, long voter, long spare) {}

  private final CheckedRequest.Scope scope;
  private final NodeOptions options;
  private final VoterSilence silence;

  /** The learners that have failed a swap's checks since a voter fell silent, and when. */
  private final Map<Long, Long> failedAt = new TreeMap<>();

  private BooleanSupplier hasCatalog = () -> false;
  private LongPredicate mayBeOdd = id -> false;
  private long nextCheck;
  private @Nullable Attempt last;
  private volatile String outlook = "";

  SpareSwap(CheckedRequest.Scope scope) {
    this.scope = scope;
    this.options = scope.context().options;
    this.silence = new VoterSilence(scope.context().transport);
    this.nextCheck = options.replaceAfter().isZero() ? GroupPart.NEVER : 0;
  }

  /** Rules out a host with shards, and the learners whose state may differ from the group's. */
  public void avoid(BooleanSupplier hasCatalog, LongPredicate mayBeOdd) {
    this.hasCatalog = hasCatalog;
    this.mayBeOdd = mayBeOdd;
  }

  /** When a leader will replace each silent voter, or why it cannot; otherwise empty. */
  public String outlook() {
    return outlook;
  }

  long dueTick() {
    return nextCheck;
  }

  /** The swap to start now, or null. */
  @Nullable MembershipRequest poll(long now, boolean isBusy) {
    if (now < nextCheck) {
      return null;
    }
    Status status = scope.core().status();
    Membership members = status.membership();
    // With shards, a learner is the target of a move, and the catalog's leader replaces hosts.
    // An adopted shard keeps its own addresses, so only the catalog on this host reveals it.
    if (Addresses.isShared(members)
        || (status.group() <= GroupHealth.CATALOG_GROUP && hasCatalog.getAsBoolean())) {
      nextCheck = GroupPart.NEVER;
      outlook = "";
      return null;
    }
    nextCheck = now + options.electionTicks() / 2;
    silence.sample(status, now);
    MembershipRequest request = null;
    List<String> lines = new ArrayList<>();
    for (long voter : members.voters().toArray()) {
      if (!VoterSilence.isUnheard(status, voter)) {
        continue;
      }
      Member spare = bestSpare(status, voter);
      String obstacle = spare == null ? whyNoSpare(status, voter) : obstacle(voter, spare, isBusy);
      String host = "host " + MemberId.text(voter);
      if (spare == null || obstacle != null) {
        lines.add(host + " cannot be replaced now: " + obstacle);
        continue;
      }
      long leftMillis = options.replaceAfter().toMillis() - silentMillis(voter);
      lines.add(
          "%s is due to be replaced by host %s in %s s"
              .formatted(host, MemberId.text(spare.id()), Math.max(0, leftMillis + 999) / 1000));
      if (leftMillis <= 0 && request == null && !hasJustFailed(spare.id(), now)) {
        request = AutoPromotion.ownRequest(swap(voter, spare), options, now);
        last = new Attempt(request, voter, spare.id());
      }
    }
    if (lines.isEmpty()) {
      failedAt.clear();
    }
    outlook = String.join("; ", lines);
    return request;
  }

  private long silentMillis(long voter) {
    return options.tick().multipliedBy(silence.ticksOf(voter)).toMillis();
  }

  private static MembershipChange swap(long voter, Member spare) {
    return MembershipChange.none().promote(spare.id()).demote(voter);
  }

  /** A check holds up transfers of leadership, so failing ones must leave gaps. */
  private boolean hasJustFailed(long spare, long now) {
    return failedAt.containsKey(spare) && now - failedAt.get(spare) < 2L * options.electionTicks();
  }

  private @Nullable String obstacle(long voter, Member spare, boolean isBusy) {
    if (!scope.lag().isApplying()) {
      return "the leader is halted or being repaired";
    } else if (isBusy) {
      return "a change of members is in progress";
    }
    Refusal refusal = scope.core().checkMembership(swap(voter, spare));
    return refusal == null ? null : "the leader refuses changes with " + refusal.reason();
  }

  /** One that has failed comes last, so that it blocks no other. Then the voter's zone is best. */
  private @Nullable Member bestSpare(Status status, long voter) {
    Member old = status.membership().member(voter);
    return learners(status)
        .filter(each -> flawOf(status, voter, each) == null)
        .min(
            Comparator.comparing((Member each) -> failedAt.getOrDefault(each.id(), -1L))
                .thenComparing(each -> !each.zone().equals(old.zone())))
        .orElse(null);
  }

  private String whyNoSpare(Status status, long voter) {
    return learners(status)
        .map(each -> "learner " + MemberId.text(each.id()) + " " + flawOf(status, voter, each))
        .reduce((first, second) -> first + ", " + second)
        .orElse("there is no learner to act as a spare");
  }

  private static Stream<Member> learners(Status status) {
    Membership members = status.membership();
    return members.members().stream()
        .filter(each -> members.learners().contains(each.id()) && each.id() != status.self().id());
  }

  /** Why this learner cannot take the voter's place, or null. */
  private @Nullable String flawOf(Status status, long voter, Member learner) {
    long id = learner.id();
    if (learner.autoPromote()) {
      // It is owed a vote of its own, so the group would end up one voter short.
      return "is joining or being repaired";
    } else if (VoterSilence.isUnheard(status, id)) {
      return "does not answer";
    } else if (mayBeOdd.test(id)) {
      return "may have a different state";
    } else if (!scope.core().isCaughtUp(id) || !AutoPromotion.keepsPace(scope.lag(), id)) {
      return "has not caught up or has a full disk";
    }
    return zoneFlawOf(status.membership(), status.membership().member(voter), learner);
  }

  private static @Nullable String zoneFlawOf(Membership members, Member voter, Member learner) {
    if (learner.zone().equals(voter.zone())) {
      return null;
    }
    List<Long> voters = LongStream.of(members.voters().toArray()).boxed().toList();
    if (voters.stream().noneMatch(id -> members.member(id).zone().equals(learner.zone()))) {
      // It may be a distant read replica, for which commits must not wait.
      return "is in a zone without a voter";
    }
    // No swap is ever undone, so a zone's short outage would cost the group its spread for good.
    return Zones.of(members).keepsSafety(voters, Zones.moved(voters, voter.id(), learner.id()))
        ? null
        : "would put too many voters into one zone";
  }

  boolean isOwn(MembershipRequest request) {
    return last != null && request.equals(last.request);
  }

  /** Whether this is a swap whose voter has answered, or whose spare has turned out to be odd. */
  boolean isObsolete(MembershipRequest request) {
    return last != null
        && isOwn(request)
        && (!VoterSilence.isUnheard(scope.core().status(), last.voter)
            || mayBeOdd.test(last.spare));
  }

  /** The request has passed its checks and is appended, or it is refused. */
  void onChecked(MembershipRequest request, long now) {
    if (last == null || !isOwn(request)) {
      return;
    } else if (request.entry == null) {
      failedAt.put(last.spare, now);
      return;
    }
    Status status = scope.core().status();
    scope.context().metrics.hostsReplaced.add(1);
    LOG.warn(
        "member {}: group {}: replaces voter {}, silent for {} ms, by the spare {}; the old voter stays a learner until it is removed",
        MemberId.text(status.self().id()),
        status.group(),
        MemberId.text(last.voter),
        silentMillis(last.voter),
        MemberId.text(last.spare));
  }
}
