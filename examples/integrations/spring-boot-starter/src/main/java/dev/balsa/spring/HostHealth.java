// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.diagnosis.Diagnosis;
import dev.balsa.raft.diagnosis.HostReport;
import dev.balsa.raft.diagnosis.Problem;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Whether the host serves, from local state alone.
 *
 * <p><b>Threads.</b> Safe for any thread; never blocks.
 */
@NullMarked
final class HostHealth {
  private static final int MAX_LISTED = 10;
  private static final Duration INTERVAL = Duration.ofMillis(100);

  /** How long after the last group caught up the host waits for shards that have no leader. */
  static final Duration PATIENCE = Duration.ofMinutes(1);

  /** Named as Boot's health statuses, whose classes differ between its versions. */
  enum State {
    UP,
    OUT_OF_SERVICE,
    DOWN
  }

  record Report(State state, Map<String, Object> details) {}

  private final RaftHost host;
  private final RaftNode<?> main;
  private final @Nullable Shards<?, ?, ?> shards;
  private final Duration patience;
  private final Set<Long> current = ConcurrentHashMap.newKeySet();
  private volatile long progressNanos;
  private volatile boolean isCaughtUp;

  /** {@code main} is the only group, or the catalog of {@code shards}. */
  HostHealth(RaftHost host, RaftNode<?> main, @Nullable Shards<?, ?, ?> shards, Duration patience) {
    this.host = host;
    this.main = main;
    this.shards = shards;
    this.patience = patience;
    catchUp();
  }

  /** Reads once from each group, so that a rolling restart waits for this host's replay. */
  private void catchUp() {
    List<RaftNode<?>> behind =
        nodes().stream()
            .filter(node -> hasLeader(node) && !current.contains(node.group()))
            .toList();
    CompletableFuture<?> step =
        behind.isEmpty() && !current.isEmpty()
            ? hasAllShards()
                .thenCombine(hasIdleRestoredGroup(), (hasAll, isIdle) -> hasAll && !isIdle)
                .thenAccept(hasAll -> isCaughtUp = hasAll && failed().isEmpty())
            : CompletableFuture.allOf(
                behind.stream().map(this::read).toArray(CompletableFuture<?>[]::new));
    var unused =
        step.whenComplete(
            (done, failure) -> {
              if (!isCaughtUp) {
                var unusedNext = main.after(INTERVAL).thenRun(this::catchUp);
              }
            });
  }

  private CompletableFuture<Boolean> read(RaftNode<?> node) {
    return node.read(
        () -> {
          progressNanos = System.nanoTime();
          return hasItsVote(node) && current.add(node.group());
        });
  }

  /** A new or emptied replica serves reads before it votes. A rollout must wait for the vote. */
  private static boolean hasItsVote(RaftNode<?> node) {
    Membership members = node.status().membership();
    Member self = members.member(node.self().id());
    return self != null
        && self.memberId().matches(node.self())
        && (members.voters().contains(self.id()) || !self.autoPromote());
  }

  /** Replicas start in the background, so only the catalog knows which are still to come. */
  private CompletableFuture<Boolean> hasAllShards() {
    if (shards == null) {
      return CompletableFuture.completedFuture(true);
    }
    // Bounded, or one shard without a quorum would keep the host out of service. The wait for a
    // replica to start is not: the cause is on this host, and a rolling deploy has to stop here.
    if (System.nanoTime() - progressNanos >= patience.toNanos()) {
      return CompletableFuture.completedFuture(shards.pendingReplicas().isEmpty());
    }
    return shards.list().thenApply(all -> all.stream().noneMatch(this::isAwaited));
  }

  /**
   * A new catalog beside a restored group would serve without the backup's data, so the host waits
   * until that group is adopted or discarded. A restored group has no founding until it has run.
   */
  private CompletableFuture<Boolean> hasIdleRestoredGroup() {
    if (shards == null || isRestored(main.status().last())) {
      return CompletableFuture.completedFuture(false);
    }
    return host.storedGroups().stream()
        .filter(id -> id > 0 && id < Shards.CATALOG_GROUP && host.find(id).isEmpty())
        .findAny()
        .map(id -> host.inspect(id, Long.MAX_VALUE))
        .orElse(CompletableFuture.completedFuture(Optional.empty()))
        .thenApply(
            stored ->
                stored
                    .filter(log -> log.membership().founding().isNone() && isRestored(log.last()))
                    .isPresent());
  }

  private static boolean isRestored(EntryId last) {
    return Founding.generationOf(last.index()) > 0;
  }

  private boolean isAwaited(ShardInfo shard) {
    long self = host.self().id();
    return shard.phase() != ShardInfo.Phase.CREATING
        && (shard.replicas().contains(self)
            || (shard.phase() == ShardInfo.Phase.REMOVING && shard.to() == self))
        && !current.contains(shard.id());
  }

  /** The groups that have failed or halted, and the shards whose replica cannot start. */
  private List<Long> failed() {
    Set<Long> ids = new TreeSet<>(ids(nodes(), node -> node.state() == NodeState.FAILED));
    ids.addAll(problems().keySet());
    return ids.stream().limit(MAX_LISTED).toList();
  }

  private Map<Long, String> problems() {
    return shards == null ? Map.of() : shards.localProblems();
  }

  /**
   * Whether only a restart can help. One failed shard does not count: the others still serve. Nor
   * does a halted group, whose entry can be skipped only while this process runs.
   */
  boolean isBroken() {
    return main.state() == NodeState.FAILED && main.haltedEntry().isEmpty();
  }

  /** Any group suffices, or one shard's lost quorum would take all its hosts out of service. */
  boolean isReady() {
    return isCaughtUp
        && main.state() == NodeState.RUNNING
        && nodes().stream().anyMatch(HostHealth::serves);
  }

  Report report() {
    List<RaftNode<?>> nodes = nodes();
    List<Long> failed = failed();
    List<Long> reopening = ids(nodes, RaftNode::isReopening);
    List<Long> corrupt = ids(nodes, RaftNode::isCorrupt);
    Set<Long> pending = shards == null ? Set.of() : shards.pendingReplicas();
    Map<Long, String> problems = problems();
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("id", host.self().id());
    details.put("state", main.state().name());
    details.put("caughtUp", isCaughtUp);
    details.put("groups", nodes.size());
    details.put("serving", nodes.stream().filter(HostHealth::serves).count());
    details.put("notServing", ids(nodes, node -> !serves(node)));
    details.put("failed", failed);
    details.put("halted", ids(nodes, node -> node.haltedEntry().isPresent()));
    details.put("reopening", reopening);
    details.put("corrupt", corrupt);
    details.put("notStarted", pending.stream().sorted().limit(MAX_LISTED).toList());
    details.put(
        "problems",
        problems.entrySet().stream()
            .limit(MAX_LISTED)
            .map(problem -> "shard " + problem.getKey() + " " + problem.getValue())
            .toList());
    details.put("storageFull", main.status().storageFull());
    details.put("repairs", host.repairs().size());
    HostReport own = shards == null ? HostReport.of(main) : HostReport.of(shards);
    details.put(
        "diagnosis", Diagnosis.ofHost(own).problems().stream().map(Problem::toString).toList());
    if (isBroken() || !failed.isEmpty() || !reopening.isEmpty() || !corrupt.isEmpty()) {
      return new Report(State.DOWN, details);
    }
    // The catalog alone serves no client.
    boolean runsNone = !pending.isEmpty() && nodes.size() == 1;
    return new Report(isReady() && !runsNone ? State.UP : State.OUT_OF_SERVICE, details);
  }

  private List<RaftNode<?>> nodes() {
    return host.runningGroups().stream()
        .<RaftNode<?>>flatMap(id -> host.find(id).stream())
        .toList();
  }

  private static List<Long> ids(List<RaftNode<?>> nodes, Predicate<RaftNode<?>> filter) {
    return nodes.stream().filter(filter).limit(MAX_LISTED).map(RaftNode::group).toList();
  }

  private static boolean serves(RaftNode<?> node) {
    return node.condition().permits(Use.READY) && hasLeader(node);
  }

  private static boolean hasLeader(RaftNode<?> node) {
    Status status = node.status();
    return node.state() == NodeState.RUNNING
        && status.leader() != 0
        && status.membership().contains(node.self().id());
  }
}
