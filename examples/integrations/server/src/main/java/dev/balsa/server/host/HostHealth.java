// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import dev.balsa.raft.diagnosis.Readiness;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.shard.Shards;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Whether the host serves, from local state alone.
 *
 * <p><b>Threads.</b> Safe for any thread; never blocks.
 */
@NullMarked
public final class HostHealth {
  private static final int MAX_LISTED = 10;

  /** Named as Boot's health statuses, whose classes differ between its versions. */
  public enum State {
    UP,
    OUT_OF_SERVICE,
    DOWN
  }

  public record Report(State state, Map<String, Object> details) {}

  private final RaftHost host;
  private final RaftNode<?> main;
  private final @Nullable Shards<?, ?, ?> shards;
  private final Readiness readiness;
  private final Duration maxLoopStall;

  /** The host is broken once a loop has been blocked for {@code maxLoopStall}, unless that is 0. */
  public HostHealth(
      RaftHost host,
      RaftNode<?> main,
      @Nullable Shards<?, ?, ?> shards,
      Duration patience,
      Duration maxLoopStall) {
    this.maxLoopStall = maxLoopStall;
    this.host = host;
    this.main = main;
    this.shards = shards;
    this.readiness = Readiness.ofHost(main, shards, patience);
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
  public boolean isBroken() {
    return (main.state() == NodeState.FAILED && main.haltedEntry().isEmpty())
        || (!maxLoopStall.isZero() && host.loopBlockedTime().compareTo(maxLoopStall) >= 0);
  }

  public boolean isReady() {
    return readiness.isReady();
  }

  public Report report() {
    List<RaftNode<?>> nodes = nodes();
    List<Long> failed = failed();
    List<Long> reopening = ids(nodes, node -> node.condition().isReopening());
    List<Long> corrupt = ids(nodes, node -> RunningNode.of(node).isCorrupt());
    Set<Long> pending = shards == null ? Set.of() : shards.pendingReplicas();
    Map<Long, String> problems = problems();
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("id", host.self().id());
    details.put("state", main.state().name());
    details.put("caughtUp", readiness.isCaughtUp());
    details.put("loopStalled", host.isLoopStalled());
    details.put("groups", nodes.size());
    details.put("serving", nodes.stream().filter(Readiness::serves).count());
    details.put("notServing", ids(nodes, node -> !Readiness.serves(node)));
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
}
