// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Quorums;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.trace.TraceEvent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * Checks and counts what leaders do because of {@code replaceAfter}. The workloads know what their
 * operator has asked for, and report all other changes here when a leader appends them.
 */
@NullMarked
public final class ReplacementChecker {
  private static final String SWAPS = "automatic-swap";
  private static final String MOVES = "automatic-move";

  private record Link(long group, long from, long to) {}

  private final Cluster<?> cluster;
  private final List<List<Long>> demoted = new ArrayList<>();
  private final Map<String, Long> counts = new TreeMap<>();

  /** The true time at which a core last received a message from a peer. */
  private final Map<Link, Long> received = new LinkedHashMap<>();

  /** The same for an answer to a query, which the host takes itself, also for a sleeping group. */
  private final Map<Link, Long> answered = new LinkedHashMap<>();

  private final Map<Link, Long> silenceEnded = new LinkedHashMap<>();

  ReplacementChecker(Cluster<?> cluster) {
    this.cluster = cluster;
  }

  /** How many swaps and moves leaders have begun, by their names in the report. */
  public Map<String, Long> counts() {
    return counts;
  }

  void onTrace(long host, Watch watch, TraceEvent event) {
    // The network replays messages of earlier terms, also those of a host that is dead.
    if (event instanceof TraceEvent.Received got
        && cluster.has(Feature.REPLACE_AFTER)
        && got.message().term() >= watch.view().term()) {
      Link link = new Link(watch.group(), got.message().from(), host);
      if (isSilent(link)) {
        silenceEnded.put(link, cluster.scheduler().now());
      }
      received.put(link, cluster.scheduler().now());
    }
  }

  /** This host has received a peer's answer to a query of this group. */
  public void onAnswer(long host, long group, long from) {
    if (cluster.has(Feature.REPLACE_AFTER)) {
      answered.put(new Link(group, from, host), cluster.scheduler().now());
    }
  }

  /** This leader appends a configuration that no operator has asked for. */
  public void onChange(long leader, long group, Membership before, Membership next) {
    // Leaving a joint configuration only completes what was checked when it began.
    if (!cluster.has(Feature.REPLACE_AFTER) || before.isJoint()) {
      return;
    }
    String what =
        "m%s changes the voters of group %s from %s to %s"
            .formatted(leader, group, before.voters(), next.voters());
    // A catalog grows to three voters by itself.
    int mostSeats = Math.max(seats(before).size(), group == Shards.CATALOG_GROUP ? 3 : 0);
    require(seats(next).size() <= mostSeats, what + ", and makes a further member a voter");
    List<Long> replaced = seats(before).stream().filter(id -> !seats(next).contains(id)).toList();
    if (replaced.isEmpty()) {
      return;
    }
    demoted.add(List.of(group, replaced.get(0)));
    count(SWAPS, leader, what);
    require(
        next.isJoint()
            && replaced.size() == 1
            && seats(next).size() == seats(before).size()
            && next.voters().size() == before.voters().size()
            && next.members().size() == before.members().size()
            && before.members().stream().allMatch(each -> next.contains(each.id())),
        what + ", which is not one voter's swap with a learner");
    requireSilent(new Link(group, replaced.get(0), leader), what);
    LongPredicate answers = id -> id == leader || answers(new Link(group, id, leader));
    require(
        Quorums.isQuorum(next, answers.and(before::isVoter)),
        what + ", in which the voters that answer are no quorum without the spare");
    require(
        Arrays.stream(next.voters().toArray()).allMatch(answers.or(before::isVoter)),
        what + ", although the spare is silent");
    requireZoneSafety(before, before.voters(), next.voters(), what);
  }

  /**
   * The catalog's leader begins to move a replica, and no operator has asked for it.
   *
   * @param hosts the catalog's members, which have the zones
   * @param voters the shard's
   */
  public void onMove(long leader, Membership hosts, IdSet voters, long from, long to) {
    String what = "m%s moves a replica of %s from m%s to m%s".formatted(leader, voters, from, to);
    count(MOVES, leader, what);
    requireSilent(new Link(Shards.CATALOG_GROUP, from, leader), what);
    if (voters.contains(from) && !voters.contains(to)) {
      long[] next = Arrays.stream(voters.toArray()).map(id -> id == from ? to : id).toArray();
      requireZoneSafety(hosts, voters, IdSet.of(next), what);
    }
  }

  /** The voters, and the learners that are owed a vote, such as one that is being repaired. */
  private static List<Long> seats(Membership members) {
    return members.members().stream()
        .filter(each -> members.voters().contains(each.id()) || each.autoPromote())
        .map(Member::id)
        .toList();
  }

  /** Whether a leader has ever begun to swap this member for a spare. */
  public boolean wasReplaced(long group, long member) {
    return demoted.contains(List.of(group, member));
  }

  private void requireZoneSafety(Membership hosts, IdSet before, IdSet next, String what) {
    require(
        criticalZones(hosts, next) <= criticalZones(hosts, before),
        what + ", after which the loss of a further zone would stop the group");
  }

  /** How many zones these voters cannot do without. */
  private static long criticalZones(Membership hosts, IdSet voters) {
    LongFunction<Optional<String>> zoneOf =
        id -> hosts.contains(id) ? hosts.member(id).zone() : Optional.empty();
    return Arrays.stream(voters.toArray())
        .mapToObj(zoneOf)
        .filter(Optional::isPresent)
        .distinct()
        .filter(zone -> !Quorums.isMajority(voters, id -> !zoneOf.apply(id).equals(zone)))
        .count();
  }

  private void requireSilent(Link link, String what) {
    // The host may answer between the leader's decision and its append.
    long since = cluster.scheduler().now() - cluster.options().requestTimeout().toNanos();
    require(
        link.from() != link.to()
            && (isSilent(link) || silenceEnded.getOrDefault(link, Long.MIN_VALUE) > since),
        "%s, although m%s answered %s ms ago"
            .formatted(what, link.from(), silenceNanos(link) / 1_000_000));
  }

  private boolean answers(Link link) {
    long answeredAgo = cluster.scheduler().now() - answered.getOrDefault(link, 0L);
    return Math.min(silenceNanos(link), answeredAgo) < limitNanos();
  }

  /** The leader's clock may run fast, by less than a quarter. */
  private boolean isSilent(Link link) {
    return silenceNanos(link) >= limitNanos() * 3 / 4;
  }

  private long silenceNanos(Link link) {
    return cluster.scheduler().now() - received.getOrDefault(link, 0L);
  }

  private long limitNanos() {
    return cluster.options().replaceAfter().toNanos();
  }

  private void count(String kind, long leader, String what) {
    counts.merge(kind, 1L, Long::sum);
    cluster.trace().note(kind, leader, what);
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      cluster.violated(Property.REPLACEMENT, otherwise);
    }
  }
}
