// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.placement.Zones;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a host that has been silent for {@code replaceAfter}. The catalog's leader moves its
 * replicas by ordinary moves, and gives its vote in the catalog to another host. Nothing is stored,
 * so no further step begins once the host answers.
 *
 * <p>Targets are chosen as for a drain, but their replica of the catalog must be healthy. A move
 * makes progress while its target receives or applies anything, which a target reports only if it
 * has the option too. The time allowed without progress starts at {@code replaceAfter} and doubles
 * with each attempt for that shard, so that a database that opens slowly is moved in the end.
 *
 * <p>The leader cancels neither a move of a drain nor one that it has seen an operator start. The
 * catalog does not record who started a move, so a new leader treats an earlier move as a
 * replacement if its source has been silent for {@code replaceAfter}.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}.
 */
@NullMarked
final class HostReplacement implements Dispatcher.Follower {
  private static final Logger LOG = LoggerFactory.getLogger(ShardConstants.LOGGER_NAME);
  private static final int MAX_SHARDS_NAMED = 10;

  private final Cluster cluster;
  private final Catalog catalog;
  private final HostSteps steps;
  private final long limitMillis;
  private final Silence silence;
  private final MoveWatch moves;

  /** By shard: the targets of its cancelled moves. */
  private final Map<Long, List<Long>> failedTargets = new TreeMap<>();

  /** By host: how long it had been silent when other silent hosts last held up its replacement. */
  private final Map<Long, Long> heldUntilMillis = new TreeMap<>();

  /** The silent hosts whose replacement has been logged and counted. */
  private final Set<Long> begun = new TreeSet<>();

  /** The hosts that answered the last survey, and whose replica of the catalog was healthy. */
  private final Set<Long> healthy = new TreeSet<>();

  private volatile List<String> notices = List.of();
  private boolean isSurveying;
  private boolean isProposing;
  private boolean isSwapping;

  HostReplacement(Cluster cluster, HostSteps steps) {
    this.cluster = cluster;
    this.catalog = cluster.catalog();
    this.steps = steps;
    this.limitMillis = cluster.host().options().replaceAfter().toMillis();
    this.silence = new Silence(cluster);
    this.moves = new MoveWatch(cluster, silence, limitMillis);
    Runnable remove = RunningNode.of(cluster.node()).calls().addNotices(() -> notices);
    var _ = cluster.node().terminated().whenComplete((done, failure) -> remove.run());
  }

  @Override
  public int run(Set<Long> changedShards, boolean isPoll) {
    if (limitMillis == 0) {
      // Nothing else reads this set, which would keep the id of every shard that has ever moved.
      catalog.advanced.clear();
      return 0;
    } else if (!isPoll) {
      return 0;
    }
    moves.update(silence.update());
    List<Long> silent = silence.hosts();
    begun.retainAll(silent);
    heldUntilMillis.keySet().retainAll(silent);
    failedTargets
        .keySet()
        .removeIf(id -> silent.stream().noneMatch(host -> catalog.shardsOf(host).contains(id)));
    if (silence.isConfirmed()) {
      catalog.moving.forEach(this::maybeCancel);
    }
    boolean isDue = silent.stream().anyMatch(host -> millisUntilDue(host) <= 0 && isInUse(host));
    if (!silence.isConfirmed() || !isDue) {
      advance();
    } else if (!isSurveying) {
      survey(silent);
    }
    return 0;
  }

  private void survey(List<Long> silent) {
    Set<Long> asked = new TreeSet<>(cluster.hostIds());
    silent.forEach(asked::remove);
    isSurveying = true;
    cluster
        .dispatcher()
        .then(
            ReplicaHealth.of(cluster, ShardConstants.CATALOG_GROUP, asked),
            (health, failure) -> {
              isSurveying = false;
              healthy.clear();
              asked.stream()
                  .filter(id -> failure == null && health.isHealthy(id))
                  .forEach(healthy::add);
              advance();
            });
  }

  private void advance() {
    List<String> lines = new ArrayList<>();
    for (long host : silence.isConfirmed() ? silence.hosts() : List.<Long>of()) {
      lines.add(
          "host %s has been silent for %s s; %s"
              .formatted(host, silence.millisOf(host) / 1000, advance(host)));
    }
    notices = lines;
  }

  /** Takes the next steps for a silent host, if any are possible, and returns its state. */
  private String advance(long host) {
    if (!isInUse(host)) {
      return cluster.requireHost(host).autoPromote()
          ? "it was being repaired, so its vote in the catalog is not replaced; start it, or remove it, which gives that vote to another host"
          : "it has no replica and no vote left to replace; start it, or remove it";
    }
    List<Long> together = silence.hosts().stream().filter(id -> fellSilentWith(host, id)).toList();
    if (!together.isEmpty()) {
      // The hosts of a zone return one by one, and the last must not be replaced at once.
      heldUntilMillis.put(host, silence.millisOf(host));
      return "it is not replaced, because hosts %s fell silent at about the same time; start them, or drain and remove those that are gone"
          .formatted(together);
    } else if (millisUntilDue(host) > 0) {
      return "its replacement is due in %s s".formatted((millisUntilDue(host) + 999) / 1000);
    } else if (catalog.draining.stream()
        .anyMatch(id -> moves.activeFrom(id) > 0 || steps.nextMove(id) != null)) {
      return "its replacement waits for the drain of hosts " + catalog.draining;
    }
    for (long other : silence.hosts()) {
      if (other != host && moves.activeFrom(other) > 0) {
        return "its replacement waits for that of host " + other;
      }
    }
    Optional<Long> spare = spareFor(host);
    spare.ifPresent(to -> swapVote(host, to));
    long active = moves.activeFrom(host);
    Optional<Change.Move> move = active < HostSteps.MAX_MOVES ? nextMove(host) : Optional.empty();
    move.ifPresent(this::start);
    return spare.isPresent() || move.isPresent() || active > 0
        ? "it is being replaced, and has %s replicas left".formatted(catalog.shardsOf(host).size())
        : obstaclesOf(host);
  }

  private long millisUntilDue(long host) {
    return limitMillis + heldUntilMillis.getOrDefault(host, 0L) - silence.millisOf(host);
  }

  private boolean isInUse(long host) {
    return !catalog.shardsOf(host).isEmpty() || cluster.members().isVoter(host);
  }

  /**
   * Several hosts at once suggest a partition or a lost zone, where copying would add to the harm.
   * A host that may have died long ago, and for which nothing can be done, blocks no other.
   */
  private boolean fellSilentWith(long host, long other) {
    return other != host
        && Math.abs(silence.millisOf(host) - silence.millisOf(other)) < limitMillis
        && (silence.hasKnownStart(other)
            || spareFor(other).isPresent()
            || nextMove(other).isPresent());
  }

  private String obstaclesOf(long host) {
    Map<String, List<Long>> byCause = new TreeMap<>();
    for (long id : catalog.shardsOf(host)) {
      String cause =
          canMove(id, host)
              ? "have no possible target (add a host, in the same zone if there are zones, or discard an unexpected replica)"
              : "have no quorum, or another operation is in progress (see 'shards')";
      byCause.computeIfAbsent(cause, any -> new ArrayList<>()).add(id);
    }
    List<String> parts = new ArrayList<>();
    byCause.forEach(
        (cause, ids) -> {
          List<Long> named = ids.stream().limit(MAX_SHARDS_NAMED).toList();
          parts.add("shards " + named + (named.equals(ids) ? " " : " and others ") + cause);
        });
    if (cluster.members().isVoter(host)) {
      parts.add("no host can take its vote in the catalog (add one)");
    }
    return "it cannot be replaced, because " + String.join(", and ", parts);
  }

  private boolean canMove(long id, long host) {
    Placement shard = catalog.known(id);
    return shard.phase() == Phase.READY
        && !cluster.isLost(id)
        && cluster.hasQuorum(id, shard.replicas())
        && steps.votersOf(id, shard).contains(host);
  }

  private Optional<Change.Move> nextMove(long host) {
    return catalog.shardsOf(host).stream()
        .filter(id -> canMove(id, host))
        .flatMap(id -> targetFor(id, host).map(to -> new Change.Move(id, host, to)).stream())
        .findFirst();
  }

  private Optional<Long> targetFor(long id, long host) {
    Placement shard = catalog.known(id);
    // A host that has yet to delete an earlier replica could not start the new one.
    Stream<Long> targets = cluster.targetsFor(id).filter(to -> !shard.obsolete().containsKey(to));
    return best(
        targets, steps.votersOf(id, shard), host, failedTargets.getOrDefault(id, List.of()));
  }

  private Optional<Long> spareFor(long host) {
    Membership members = cluster.members();
    Stream<Long> learners =
        cluster.hostIds().stream()
            .filter(id -> !members.isVoter(id) && !members.member(id).autoPromote())
            .filter(id -> !catalog.draining.contains(id));
    return members.isVoter(host)
        ? best(learners, cluster.voters(), host, List.of())
        : Optional.empty();
  }

  /**
   * Unlike a drain, which an operator has chosen, this never gives up safety against a zone's loss.
   */
  private Optional<Long> best(Stream<Long> hosts, List<Long> voters, long from, List<Long> failed) {
    Zones zones = Zones.of(cluster.members());
    return hosts
        .filter(to -> healthy.contains(to) && cluster.followsCatalog(to))
        .filter(to -> zones.keepsSafety(voters, Zones.moved(voters, from, to)))
        .min(
            Comparator.<Long>comparingInt(to -> Collections.frequency(failed, to))
                .thenComparing(steps.bestTargetFirst(zones, voters, from)));
  }

  /** One joint change, so that the number of voters never falls. */
  private void swapVote(long host, long spare) {
    if (isSwapping || !Cluster.isCommitted(cluster.node().status())) {
      return;
    }
    isSwapping = true;
    MembershipChange change = MembershipChange.none().expecting(cluster.members().id());
    cluster
        .dispatcher()
        .then(
            cluster.node().changeMembership(change.promote(spare).demote(host)),
            (next, failure) -> {
              isSwapping = false;
              if (failure == null) {
                onStep(host, "host " + spare + " has taken its vote in the catalog");
              }
            });
  }

  private void start(Change.Move move) {
    propose(
        move,
        operation -> {
          moves.onStarted(move.shard(), operation);
          onStep(move.from(), "shard " + move.shard() + " moves to host " + move.to());
        });
  }

  private void maybeCancel(long id) {
    Status status = cluster.node().status();
    // A cancellation names no operation. If an entry that is not applied yet had ended this move,
    // it could hit the operator's next one.
    if (moves.hasStalled(id, failedTargets.getOrDefault(id, List.of()).size())
        && status.appliedIndex() == status.last().index()) {
      long target = catalog.known(id).move().to();
      propose(
          new Change.CancelMove(id),
          operation -> {
            failedTargets.computeIfAbsent(id, any -> new ArrayList<>()).add(target);
            LOG.warn("shard {}: cancels the move to host {}, which makes no progress", id, target);
          });
    }
  }

  /** Never forwarded or retried, so that a later leader does not carry out an outdated decision. */
  private void propose(Change change, LongConsumer onApplied) {
    if (isProposing) {
      return;
    }
    isProposing = true;
    cluster
        .dispatcher()
        .then(
            cluster.client().proposeAsLeader(RunningNode.of(cluster.node()).servingTerm(), change),
            (applied, failure) -> {
              isProposing = false;
              if (failure == null && applied.value().refusal().isEmpty()) {
                onApplied.accept(applied.value().operation());
              }
            });
  }

  private void onStep(long host, String step) {
    if (begun.add(host)) {
      RunningNode.of(cluster.node()).context().metrics.hostsReplaced.add(1);
      long millis = silence.millisOf(host);
      LOG.warn("host {}: replaces host {}, silent for {} ms", cluster.self(), host, millis);
    }
    LOG.info("replacing host {}: {}", host, step);
  }
}
