// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards.Replica;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.TransientStorageException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this host's replicas follow the catalog. Each shard has at most one step in flight. The
 * next is derived from the catalog and the replica alone, so a restart continues where a crash left
 * off.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}, but for {@link #serving}, {@link #pending}
 * and {@link #problems}.
 */
@NullMarked
final class LocalReplicas<R, M extends StateMachine<Applied<R>>> implements Dispatcher.Follower {
  private static final Logger LOG = LoggerFactory.getLogger(Shards.class);
  private static final int MAX_STEPS = 512;

  /**
   * How long a step fails before that is reported, and the time between reports and between starts.
   */
  private static final long PATIENCE_MILLIS = 2_000;

  /** The first and the longest pause after a start that has failed for a cause that can pass. */
  private static final long MIN_RETRY_MILLIS = 250;

  private static final long MAX_RETRY_MILLIS = 16_000;

  private static final int MAX_PROBLEM_LENGTH = 500;

  /** A chain of causes can be a cycle. */
  private static final int MAX_CAUSES = 32;

  /** The replicas that take requests. For any thread. */
  final Map<Long, Replica<R, M>> serving = new ConcurrentHashMap<>();

  /** The shards that are placed here and whose replica has not started. For any thread. */
  final Set<Long> pending = new ConcurrentSkipListSet<>();

  /** The last failed start of each pending replica. */
  private final Map<Long, FailedStart> failedStarts = new ConcurrentHashMap<>();

  private final Cluster cluster;
  private final RaftHost host;
  private final LongFunction<M> machines;
  private final Consumer<Replica<R, M>> onStart;
  final Leftovers leftovers;

  /** By shard: the move for which this process has started an empty replica. */
  private final Map<Long, Long> joinedIn = new HashMap<>();

  /** By shard: the operation during which the placed replica turned out to have another history. */
  private final Map<Long, Long> rejectedIn = new HashMap<>();

  /** By shard: when its running replica was first seen to be obsolete. */
  private final Map<Long, Long> obsoleteSince = new HashMap<>();

  /** The end of the catalog's replay. */
  private final long storedCommit;

  private final Map<Long, Replica<R, M>> running = new ConcurrentHashMap<>();
  private final Map<Long, Failure> failures = new HashMap<>();

  /** By shard: the steps of {@link #whileStopped} that have not begun. */
  private final Map<Long, List<Supplier<CompletableFuture<?>>>> holds = new HashMap<>();

  private final Set<Long> due = new LinkedHashSet<>();
  private final Set<Long> unfinished = new TreeSet<>();
  private final Set<Long> inFlight = new TreeSet<>();
  private int version = 1;
  private int level;
  private Founding catalogFounding = Founding.NONE;
  private boolean isReading;
  private long searchedAt;

  /**
   * Whether the catalog has caught up since the start. Until then it replays old placements, and
   * following them would stop a replica that has since moved back, or found a shard twice.
   */
  private boolean isCurrent;

  /** The catalog index at which it caught up. */
  private long startIndex;

  private record Failure(String problem, long at, long reportAt, String reported) {}

  private record FailedStart(Throwable cause, long at, long pauseMillis) {}

  LocalReplicas(Cluster cluster, LongFunction<M> machines, Consumer<Replica<R, M>> onStart) {
    this.cluster = cluster;
    this.host = cluster.host();
    this.machines = machines;
    this.onStart = onStart;
    this.leftovers = new Leftovers(cluster);
    this.storedCommit = cluster.node().status().hardState().commit();
    this.searchedAt = cluster.dispatcher().millis();
  }

  @Override
  public int run(Set<Long> changedShards, boolean isPoll) {
    Founding founding = cluster.members().founding();
    if (founding.supersedes(catalogFounding)) {
      // A recovered catalog may lack shards, and hold verdicts that were overtaken.
      isCurrent = false;
    }
    catalogFounding = founding;
    if (!isCurrent && !isReading && isPoll) {
      isReading = true;
      cluster
          .dispatcher()
          .then(
              cluster.node().readIndex(),
              (index, failure) -> {
                isReading = false;
                isCurrent = failure == null;
                startIndex = isCurrent ? index : 0;
                due.addAll(leftovers.stored);
                due.addAll(unfinished);
              });
    }
    if (version != cluster.node().applicationVersion() || level < cluster.wantedLevel()) {
      level = Math.max(level, cluster.wantedLevel());
      version = cluster.node().applicationVersion();
      due.addAll(cluster.catalog().shardsOf(cluster.self()));
    }
    changedShards.forEach(this::updateServing);
    due.addAll(changedShards);
    if (isPoll) {
      due.addAll(unfinished);
      maybeFindChanged();
    }
    while (!due.isEmpty() && inFlight.size() < MAX_STEPS) {
      long id = due.iterator().next();
      due.remove(id);
      if (!inFlight.contains(id)) {
        advance(id, cluster.catalog().shards.get(id));
      }
    }
    return unfinished.size();
  }

  /** A replica signals neither its recovery nor, with the preset, a halt. */
  private void maybeFindChanged() {
    long now = cluster.dispatcher().millis();
    if (now - searchedAt >= PATIENCE_MILLIS) {
      searchedAt = now;
      running.forEach(
          (id, replica) -> {
            Founding recorded = cluster.catalog().inventory(id).configuration().founding();
            if (replica.node().haltedEntry().isPresent()
                || replica.node().isRestoring()
                || !withdrawalOf(replica).isEmpty()
                || replica.node().status().membership().founding().supersedes(recorded)) {
              due.add(id);
            }
          });
    }
  }

  private void updateServing(long id) {
    Placement shard = cluster.catalog().shards.get(id);
    Replica<R, M> replica = running.get(id);
    boolean isExpected = shard != null && isExpected(id, shard);
    if (replica == null && shard != null && shard.hosts().contains(cluster.self())) {
      pending.add(id);
    } else {
      pending.remove(id);
      failedStarts.remove(id);
    }
    if (replica != null
        && shard != null
        && isExpected
        && shard.owns(cluster.self(), replica.node().status().membership())
        && shard.phase() != Phase.CREATING
        && shard.servers().contains(cluster.self())
        && !cluster.isLost(id)
        && withdrawalOf(replica).isEmpty()
        && !new ShardSteps(cluster, shard, replica).isOutdated()) {
      serving.put(id, replica);
    } else {
      serving.remove(id);
    }
  }

  /** Whether what this host stores for the shard, if anything, may run as its replica. */
  private boolean isExpected(long id, Placement shard) {
    if (!shard.hosts().contains(cluster.self()) || shard.obsolete().containsKey(cluster.self())) {
      return false;
    }
    // A target must start empty: a leftover could lead by its old configuration, and end the move.
    boolean isReused =
        shard.phase() == Phase.JOINING
            && shard.move().to() == cluster.self()
            && joinedIn.getOrDefault(id, 0L) != shard.operation();
    return !leftovers.stored.contains(id)
        || (!isReused && rejectedIn.getOrDefault(id, 0L) != shard.operation());
  }

  /** Why this host's replica cannot serve; empty if it can, or is still starting. */
  String problemOf(long id) {
    Replica<R, M> replica = running.get(id);
    if (replica == null) {
      Failure failure = failures.get(id);
      return failure == null ? "" : failure.problem();
    }
    Placement shard = cluster.catalog().known(id);
    if (!(shard.phase() == Phase.CREATING && shard.isAdopted())
        && !shard.owns(cluster.self(), replica.node().status().membership())) {
      return "it stores another group with id " + id + "; place the shard on another host";
    }
    NodeState state = replica.node().state();
    return state == NodeState.FAILED || state == NodeState.STOPPED
        ? "the replica on host "
            + cluster.self()
            + " is "
            + state
            + (replica.node().haltedEntry().isPresent()
                ? "; it is halted at an entry that it cannot apply, see that host's log"
                : "; see that host's log, and restart it")
        : withdrawalOf(replica);
  }

  /** Why a replica that has data cannot rejoin its group; empty if nothing blocks it. */
  private String withdrawalOf(Replica<R, M> replica) {
    Status status = replica.node().status();
    if (status.leader() != 0 || status.last().index() == 0) {
      return "";
    }
    return replica.node().repairs().stream()
        .filter(
            repair ->
                repair.group() == status.group()
                    && repair.kind() == RepairStatus.Kind.STATE
                    && repair.phase() == RepairStatus.Phase.BLOCKED)
        .map(RepairStatus::description)
        .findFirst()
        .orElse("");
  }

  /** See {@link Shards#localProblems}. For any thread. */
  Map<Long, String> problems() {
    Map<Long, String> found = new TreeMap<>();
    failedStarts.forEach((id, failed) -> found.put(id, line("cannot start: ", failed.cause())));
    running.forEach(
        (id, replica) -> {
          NodeState state = replica.node().state();
          // A replica that is stopped in order to be deleted is no problem.
          if (state == NodeState.FAILED
              || (state == NodeState.STOPPED && serving.containsKey(id))) {
            found.put(
                id,
                replica
                    .node()
                    .haltedEntry()
                    .map(entry -> "is halted at index " + entry.index())
                    .orElse("is " + state + "; see this host's log"));
          } else if (!withdrawalOf(replica).isEmpty()) {
            found.put(id, "is withdrawn: " + withdrawalOf(replica));
          }
        });
    return Collections.unmodifiableMap(found);
  }

  /** See {@link Shards#restartReplica}. */
  void restart(long id, Dispatcher.Task<@Nullable Void> task) {
    requirePlaced(id);
    Replica<R, M> replica = running.get(id);
    if (leftovers.logs.containsKey(id)) {
      throw Catalog.invalid(Leftovers.problem("shard " + id + " on host " + cluster.self()));
    } else if (replica == null) {
      awaitStart(id, task);
    } else if (replica.node().state() == NodeState.RUNNING) {
      task.result.complete(null);
    } else {
      task.mayHaveEffect = true;
      // Not a step of the task: a caller that gives up must not leave the replica stopped.
      task.then(stop(id, replica), stopped -> awaitStart(id, task));
    }
  }

  private void forget(long id, Replica<R, M> stopped) {
    running.remove(id, stopped);
    updateServing(id);
    due.add(id);
  }

  private void awaitStart(long id, Dispatcher.Task<@Nullable Void> task) {
    failures.remove(id);
    FailedStart before =
        failedStarts.computeIfPresent(
            id, (key, last) -> new FailedStart(last.cause(), last.at(), 0));
    due.add(id);
    task.await(
        id,
        () -> !pending.contains(id) || !Objects.equals(failedStarts.get(id), before),
        () -> {
          requirePlaced(id);
          FailedStart failed = failedStarts.get(id);
          if (failed == null) {
            task.result.complete(null);
          } else {
            task.result.completeExceptionally(failed.cause());
          }
        });
  }

  /** See {@link Shards#replaceReplica}. */
  void replace(long id, Dispatcher.Task<@Nullable Void> task) {
    requirePlaced(id);
    Replica<R, M> replica = running.get(id);
    if (replica == null) {
      throw new ShardException(
          ShardException.Reason.INVALID,
          "the replica of shard %s has not started on host %s (%s); fix the cause, or move the replica to another host"
              .formatted(id, cluster.self(), problems().getOrDefault(id, "it is starting")));
    }
    task.mayHaveEffect = true;
    task.then(
        replica.node().replaceState(),
        recorded -> {
          if (host.find(id).isPresent()) {
            task.result.complete(null);
          } else {
            restart(id, task);
          }
        });
  }

  /** Stops this host's replica, and starts it again only when {@code work} has ended. */
  CompletableFuture<?> whileStopped(long id, Supplier<CompletableFuture<?>> work) {
    CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    CompletableFuture<?> done = stopped.thenCompose(any -> work.get());
    holds
        .computeIfAbsent(id, any -> new ArrayList<>())
        .add(
            () -> {
              stopped.complete(true);
              return done.handle((result, failure) -> true);
            });
    due.add(id);
    return done;
  }

  private CompletableFuture<?> hold(long id, List<Supplier<CompletableFuture<?>>> waiting) {
    Replica<R, M> replica = running.get(id);
    if (replica != null) {
      return stop(id, replica);
    }
    if (waiting.size() == 1) {
      holds.remove(id);
    }
    failedStarts.remove(id);
    rejectedIn.remove(id);
    leftovers.logs.remove(id);
    leftovers.stored.add(id);
    return waiting.remove(0).get();
  }

  private CompletableFuture<?> stop(long id, Replica<R, M> replica) {
    return replica
        .node()
        .stopGroup()
        .thenRunAsync(() -> forget(id, replica), cluster.dispatcher()::execute);
  }

  private void requirePlaced(long id) {
    Placement shard = cluster.catalog().live(id);
    if (!shard.hosts().contains(cluster.self())) {
      throw new ShardException(
          ShardException.Reason.NOT_HERE,
          "host %s has no replica of shard %s; use one of hosts %s"
              .formatted(cluster.self(), id, shard.hosts()),
          cluster.describeHosts(shard.hosts()));
    }
  }

  private boolean isSettled(long id, @Nullable Placement shard) {
    Replica<R, M> replica = running.get(id);
    if (leftovers.isListed(id) || holds.containsKey(id)) {
      return false;
    } else if (shard == null || !shard.hosts().contains(cluster.self())) {
      return !leftovers.stored.contains(id);
    } else if (replica == null) {
      return false;
    }
    Membership members = replica.node().status().membership();
    return shard.phase() == Phase.READY
        && shard.version() >= version
        && members.featureLevel() >= level
        && shard.replicas().stream().allMatch(members::contains)
        && new ShardSteps(cluster, shard, replica).isRecorded()
        && problemOf(id).isEmpty();
  }

  static String problemPrefix(long host) {
    return "host " + host + ": ";
  }

  private void advance(long id, @Nullable Placement shard) {
    updateServing(id);
    if (isSettled(id, shard)
        && (shard == null || !shard.problem().startsWith(problemPrefix(cluster.self())))) {
      unfinished.remove(id);
      failures.remove(id);
      return;
    }
    unfinished.add(id);
    boolean isStart = pending.contains(id) && shard != null && isExpected(id, shard);
    CompletableFuture<?> step;
    try {
      step = nextStep(id, shard);
    } catch (RuntimeException | LinkageError e) {
      step = CompletableFuture.failedFuture(e);
    }
    if (step != null) {
      inFlight.add(id);
      cluster
          .dispatcher()
          .then(
              step,
              (done, failure) -> {
                inFlight.remove(id);
                if (failure == null) {
                  failures.remove(id);
                  due.add(id);
                } else {
                  if (isStart && pending.contains(id)) {
                    onStartFailed(id, failure);
                  }
                  onFailure(id, shard, failure);
                }
              });
    }
  }

  /** Null if the next step is another host's, or has to wait. */
  private @Nullable CompletableFuture<?> nextStep(long id, @Nullable Placement shard) {
    Replica<R, M> replica = running.get(id);
    List<Supplier<CompletableFuture<?>>> waiting = holds.get(id);
    if (waiting != null) {
      return hold(id, waiting);
    }
    if (shard != null && isSettled(id, shard)) {
      return isCurrent
          ? cluster.report(new Change.Blocked(id, shard.operation(), shard.phase(), ""))
          : null;
    }
    if (shard == null || !isExpected(id, shard)) {
      return isCurrent ? retire(id, shard) : null;
    }
    if (isCurrent && leftovers.isListed(id)) {
      return leftovers.withdraw(id);
    }
    if (replica == null) {
      FailedStart failed = failedStarts.get(id);
      if (isCurrent
          && cluster.keepsInventory()
          && shard.phase() != Phase.CREATING
          && failed != null
          && hasCause(failed.cause(), CorruptDataException.class)
          && !cluster.catalog().inventory(id).empty().contains(cluster.self())) {
        return cluster.report(new Change.SetEmpty(id, cluster.self(), true));
      }
      // A stored replica need not wait for the catalog to have a quorum. But a replayed placement
      // must not start one that has moved away since. Nor may a restored catalog that has had no
      // leader here: the host may have been emptied and restored again, and its replica be stale.
      boolean isKnown =
          isCurrent
              || (leftovers.stored.contains(id)
                  && cluster.members().id().index() > 0
                  && cluster.node().status().appliedIndex() >= storedCommit);
      return isKnown && !isPausing(id) ? start(id, shard) : null;
    }
    if (!isCurrent) {
      return null;
    }
    ShardSteps steps = new ShardSteps(cluster, shard, replica);
    if (steps.hasOtherHistory()) {
      rejectedIn.put(id, shard.operation());
      return retire(id, shard);
    }
    String problem = problemOf(id);
    return problem.isEmpty()
        ? steps.next()
        : CompletableFuture.failedFuture(new IllegalStateException(problem));
  }

  /** Stops a replica that is not expected here, and passes it to {@link Leftovers}. */
  private @Nullable CompletableFuture<?> retire(long id, @Nullable Placement shard) {
    Replica<R, M> replica = running.get(id);
    if (replica == null) {
      if (host.find(id).isPresent()) {
        leftovers.stored.remove(id); // The program runs this group itself.
      }
      return leftovers.stored.contains(id)
          ? leftovers.next(id, startIndex)
          : leftovers.withdraw(id);
    }
    Status status = replica.node().status();
    long now = cluster.dispatcher().millis();
    // The entry that removes it may be on its way, and is a proof that outlasts compaction.
    if (shard != null
        && shard.phase() != Phase.DELETED
        && shard.obsolete().containsKey(cluster.self())
        && status.leader() != 0
        && (status.membership().isVoter(cluster.self())
            || status.durableIndex() < status.membership().id().index())
        && now - obsoleteSince.computeIfAbsent(id, any -> now) < PATIENCE_MILLIS) {
      return null;
    }
    obsoleteSince.remove(id);
    joinedIn.remove(id);
    return stop(id, replica);
  }

  private boolean isPausing(long id) {
    long now = cluster.dispatcher().millis();
    FailedStart start = failedStarts.get(id);
    if (start != null) {
      return now - start.at() < start.pauseMillis();
    }
    Failure last = failures.get(id);
    return last != null && now - last.at() < PATIENCE_MILLIS;
  }

  private void onStartFailed(long id, Throwable cause) {
    FailedStart last = failedStarts.get(id);
    long doubled = Math.max(MIN_RETRY_MILLIS, last == null ? 0 : 2 * last.pauseMillis());
    boolean canPass = hasCause(cause, TransientStorageException.class);
    long pause = canPass ? Math.min(doubled, MAX_RETRY_MILLIS) : PATIENCE_MILLIS;
    failedStarts.put(id, new FailedStart(cause, cluster.dispatcher().millis(), pause));
  }

  private static boolean hasCause(Throwable failure, Class<?> type) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .anyMatch(type::isInstance);
  }

  /** One bounded line of text, whatever the message holds. */
  private static String line(String prefix, Throwable cause) {
    String text =
        (prefix + Objects.requireNonNullElse(cause.getMessage(), cause.toString()))
            .replaceAll("\\p{Cc}", " ");
    return text.substring(0, Math.min(text.length(), MAX_PROBLEM_LENGTH))
        .replaceAll("\\p{Cs}", "?");
  }

  private CompletableFuture<?> start(long id, Placement shard) {
    leftovers.logs.remove(id);
    rejectedIn.remove(id);
    M machine = machines.apply(id);
    Members members = Cluster.sharedMembers(shard.replicas());
    CompletableFuture<RaftNode<Applied<R>>> started;
    if (shard.phase() == Phase.CREATING && !shard.isAdopted() && !leftovers.stored.contains(id)) {
      started =
          shard.operation() > startIndex
              ? host.createGroupAsync(id, machine, members)
              : host.groupAsync(id, machine, members);
    } else if (shard.phase() == Phase.JOINING && shard.move().to() == cluster.self()) {
      joinedIn.put(id, shard.operation());
      started = host.rejoinAsync(id, machine, members);
    } else if (host.isDeleted(id)) {
      // It was discarded, or the catalog was restored from before its deletion.
      started = host.rejoinAsync(id, machine, members);
    } else {
      // Also for a founder that was down or has lost its disk: the shard may hold data by now.
      started = host.joinAsync(id, machine, members);
    }
    return started.thenAcceptAsync(
        node -> {
          Replica<R, M> replica = new Replica<>(node, machine);
          running.put(id, replica);
          leftovers.stored.add(id);
          cluster.dispatcher().then(node.terminated(), (none, cause) -> due.add(id));
          updateServing(id);
          try {
            onStart.accept(replica);
          } catch (RuntimeException e) {
            LOG.error("shard {}: the onStart callback threw", id, e);
          }
        },
        cluster.dispatcher()::execute);
  }

  private void onFailure(long id, @Nullable Placement shard, Throwable cause) {
    String problem = line(problemPrefix(cluster.self()), cause);
    long now = cluster.dispatcher().millis();
    Failure last = failures.get(id);
    // Elections are paced, so many new shards take longer than one.
    long reportAt =
        last == null ? now + 2 * PATIENCE_MILLIS + 20L * unfinished.size() : last.reportAt();
    String reported =
        last == null || (shard != null && shard.problem().isEmpty()) ? "" : last.reported();
    if (now >= reportAt && !problem.equals(reported)) {
      reported = problem;
      reportAt = now + 5 * PATIENCE_MILLIS;
      if (shard == null) {
        LOG.warn("group {} is stored here, and is no shard: {}", id, problem);
      } else {
        LOG.warn("shard {} waits in phase {}: {}", id, shard.phase(), problem);
        var unused =
            cluster.report(new Change.Blocked(id, shard.operation(), shard.phase(), problem));
      }
    }
    failures.put(id, new Failure(problem, now, reportAt, reported));
  }
}
