// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.recovery;

import static dev.balsa.raft.model.GatedFeature.RECOVERY_BRANCHES;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.quorum.Quorum;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Decides from the hosts' reports whether and how a group can be recovered.
 *
 * @param reports by ascending host id
 * @param checksQuorum whether a leader without a quorum steps down
 */
@NullMarked
record RecoveryPlanner(
    long group, Map<Long, ReplicaReport> reports, List<Long> unreachable, boolean checksQuorum) {
  /** Puts the new founding's entries after those of replicas that have not answered. */
  private static final long TERM_GAP = 1L << 20;

  /** {@code from} is the source, or 0 for the furthest. Throws {@link RefusedException}. */
  RecoveryPlan plan(long from) {
    List<ReplicaReport> current =
        reports.values().stream()
            .filter(each -> each.runs() && !each.founding().isNone())
            .filter(
                each ->
                    reports.values().stream()
                        .noneMatch(
                            other -> other.runs() && other.founding().supersedes(each.founding())))
            .toList();
    ReplicaReport source = source(from);
    if (from == 0 && foundingsOf(current) > 1) {
      throw refusal(
          "its replicas belong to different foundings (" + describe() + "); name the source");
    }
    List<ReplicaReport> related =
        current.stream().filter(each -> each.founding().id() == source.founding().id()).toList();
    // Beside a quorum, only the operator can choose between histories that contradict each other.
    // A corrupt entry is no contradiction: the quorum repairs it.
    boolean isChosen =
        from != 0
            && (foundingsOf(related) > 1
                || lacksStateForQuorum(source)
                || related.stream().anyMatch(each -> !each.votes() && !each.isCorrupt()));
    if (!isChosen && (hasQuorum(source) || related.stream().anyMatch(this::isLed))) {
      // Writes that it acknowledged from now on would be lost.
      throw refusal(
          "it has a quorum; replace a lost replica by a move or a change of membership",
          RefusedException.HAS_QUORUM);
    }
    Set<Long> voters = new TreeSet<>(Set.of(source.host().id()));
    List<Long> learners = new ArrayList<>();
    for (Member member : source.members().members()) {
      ReplicaReport report = reports.get(member.id());
      if (report != null
          && report.runs()
          && (source.members().isVoter(member.id()) || member.autoPromote())
          && (report.founding().isNone() || report.founding().id() == source.founding().id())) {
        voters.add(member.id());
      } else if (!voters.contains(member.id())) {
        learners.add(member.id());
      }
    }
    return new RecoveryPlan(
        group,
        source.host().id(),
        source.founding(),
        replicas(),
        unreachable,
        List.copyOf(voters),
        learners);
  }

  private static long foundingsOf(List<ReplicaReport> some) {
    return some.stream().map(ReplicaReport::founding).distinct().count();
  }

  private ReplicaReport source(long from) {
    return reports.values().stream()
        .filter(ReplicaReport::isUsable)
        .filter(each -> from == 0 ? !each.mustBeNamed() : each.host().id() == from)
        .sorted(Comparator.comparing(ReplicaReport::isCorrupt)) // an intact replica wins a tie
        .reduce((best, next) -> next.isFurtherThan(best) ? next : best)
        .orElseThrow(
            () ->
                refusal(
                    "%s a usable replica (%s); start a host that has one, name a halted or odd replica as the source, or else restore a backup"
                        .formatted(
                            from == 0
                                ? "no host has reported"
                                : "host " + from + " has not reported",
                            describe())));
  }

  private List<RecoveryPlan.Replica> replicas() {
    return reports.values().stream()
        .filter(each -> each.runs() || each.last().index() > 0)
        .map(
            each ->
                new RecoveryPlan.Replica(
                    each.host().id(),
                    each.founding(),
                    each.last(),
                    each.commit(),
                    each.problem(),
                    each.isCorrupt() ? each.highestIndex() - each.last().index() : 0))
        .toList();
  }

  private String describe() {
    List<String> parts = new ArrayList<>();
    for (RecoveryPlan.Replica each : replicas()) {
      String log =
          "founding %s, indexes %s to %s"
              .formatted(each.founding(), each.founding().index(), each.last().index());
      parts.add("host " + each.host() + ": " + (each.problem().isEmpty() ? log : each.problem()));
    }
    parts.add("unreachable hosts: " + unreachable);
    return String.join("; ", parts);
  }

  private boolean isLed(ReplicaReport replica) {
    ReplicaReport leader = reports.get(replica.leader());
    return replica.leader() != 0 && (checksQuorum || leader == null || hasQuorum(leader));
  }

  /** Voters without a state can elect a leader, which may be unable to catch up the others. */
  private boolean lacksStateForQuorum(ReplicaReport source) {
    return hasQuorum(source) && !hasQuorum(source, ReplicaReport::isUsable);
  }

  private boolean hasQuorum(ReplicaReport replica) {
    return hasQuorum(replica, any -> true);
  }

  private boolean hasQuorum(ReplicaReport replica, Predicate<ReplicaReport> counts) {
    Membership members = replica.members();
    LongPredicate votes =
        id -> {
          ReplicaReport voter = reports.get(id);
          return voter != null
              && voter.votes()
              && counts.test(voter)
              && voter.founding().equals(members.founding())
              && members.member(id).memberId().matches(voter.host());
        };
    return Quorum.of(members).isMetBy(votes);
  }

  /** Refuses a plan whose losses are no longer those that the operator has confirmed. */
  void requireCurrent(RecoveryPlan confirmed) {
    RecoveryPlan now = plan(confirmed.source());
    if (!logsOf(now).equals(logsOf(confirmed))
        || !confirmed.unreachable().containsAll(unreachable)
        || !now.voters().containsAll(confirmed.voters())) {
      throw refusal(
          "its replicas have changed since the plan was made ("
              + describe()
              + "); make a new plan");
    }
  }

  private static List<?> logsOf(RecoveryPlan plan) {
    return plan.replicas().stream()
        .filter(each -> each.last().index() > 0)
        .map(each -> List.of(each.host(), each.founding(), each.last()))
        .toList();
  }

  long nextTerm() {
    return reports.values().stream().mapToLong(ReplicaReport::term).max().orElseThrow() + TERM_GAP;
  }

  /** The source alone votes at first: the others lack the new founding's state. */
  Membership nextMembers(RecoveryPlan plan, long seed, LongUnaryOperator bootEpochs) {
    ReplicaReport source = source(plan.source());
    Membership old = source.members();
    Map<Long, Member> members = new TreeMap<>();
    for (Member each : old.members()) {
      boolean votes = plan.voters().contains(each.id());
      if (votes || plan.learners().contains(each.id())) {
        MemberId id =
            votes ? Objects.requireNonNull(reports.get(each.id())).host() : each.memberId();
        members.put(
            each.id(),
            new Member(
                id, false, each.priority(), votes && each.id() != plan.source(), each.context()));
      }
    }
    members.putIfAbsent(
        plan.source(),
        Member.of(plan.source(), Members.sharedAddress(plan.source()))
            .bound(source.host().incarnation()));
    IdSet learners =
        IdSet.of(
            members.keySet().stream()
                .mapToLong(id -> id)
                .filter(id -> id != plan.source())
                .toArray());
    long highest =
        reports.values().stream().mapToLong(ReplicaReport::highestIndex).max().orElseThrow();
    // Only foundings that the operator has seen in the plan, those of running replicas first.
    Founding[] ended =
        Stream.concat(
                Stream.of(plan.superseded()),
                reports.values().stream()
                    .sorted(Comparator.comparing(each -> !each.runs()))
                    .map(ReplicaReport::founding))
            .toArray(Founding[]::new);
    // With the lease settings, so that the first leader waits for the old founding's leases.
    return new Membership(
        EntryId.ZERO,
        List.copyOf(members.values()),
        IdSet.of(plan.source()),
        IdSet.EMPTY,
        learners,
        IdSet.EMPTY,
        false,
        old.featureLevel(),
        old.founding().successor(Math.max(highest, plan.superseded().index()), seed, ended),
        false,
        old.leaseReads(),
        old.origin(),
        !RECOVERY_BRANCHES.isOn(old.featureLevel())
            ? Membership.Branch.NONE
            : branch(source, plan, bootEpochs));
  }

  /** Lets a returning voter, and the diagnosis, see that it has gone on since the recovery. */
  private Membership.Branch branch(
      ReplicaReport source, RecoveryPlan plan, LongUnaryOperator bootEpochs) {
    Membership old = source.members();
    long[] absent =
        old.members().stream()
            .mapToLong(Member::id)
            .filter(id -> old.isVoter(id) || old.branch().absentVoters().contains(id))
            .filter(id -> !plan.voters().contains(id) && !isRival(id, source))
            .toArray();
    return new Membership.Branch(
        new EntryId(source.last().term(), source.keptIndex()),
        IdSet.of(absent),
        LongStream.of(absent).map(bootEpochs).boxed().toList());
  }

  /** Whether this host has another recovered founding, which the operator has decided against. */
  private boolean isRival(long host, ReplicaReport source) {
    ReplicaReport report = reports.get(host);
    return report != null
        && !report.founding().isNone()
        && !report.founding().equals(source.founding())
        && !source.founding().supersedes(report.founding());
  }

  private RefusedException refusal(String why) {
    return refusal(why, "");
  }

  private RefusedException refusal(String why, String code) {
    return new RefusedException(
        new Refusal(Refusal.Reason.INVALID_CHANGE, 0, "cannot recover group " + group + ": " + why),
        code);
  }
}
