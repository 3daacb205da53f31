// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Whether the host serves, from local state alone.
 *
 * <p><b>Threads.</b> Safe for any thread; never blocks.
 */
@NullMarked
final class HostHealth {
  private static final int MAX_LISTED = 10;
  private static final Duration INTERVAL = Duration.ofMillis(100);

  /** Named as Boot's health statuses, whose classes differ between its versions. */
  enum State {
    UP,
    OUT_OF_SERVICE,
    DOWN
  }

  record Report(State state, Map<String, Object> details) {}

  private final RaftHost host;
  private final RaftNode<?> main;
  private volatile boolean isCaughtUp;

  /** {@code main} is the only group, or the catalog. */
  HostHealth(RaftHost host, RaftNode<?> main) {
    this.host = host;
    this.main = main;
    catchUp(ConcurrentHashMap.newKeySet());
  }

  /**
   * Reads once from each group that has a leader, so that a rolling restart waits for this host's
   * replay.
   */
  private void catchUp(Set<Long> current) {
    List<RaftNode<?>> behind =
        nodes().stream().filter(node -> serves(node) && !current.contains(node.group())).toList();
    if (behind.isEmpty() && !current.isEmpty()) {
      isCaughtUp = true;
      return;
    }
    var unused =
        CompletableFuture.allOf(
                behind.stream()
                    .map(node -> node.read(() -> current.add(node.group())))
                    .toArray(CompletableFuture<?>[]::new))
            .whenComplete(
                (done, failure) -> {
                  var unusedNext = main.after(INTERVAL).thenRun(() -> catchUp(current));
                });
  }

  /** Whether only a restart can help. One failed shard does not count: the others still serve. */
  boolean isBroken() {
    return main.state() == NodeState.FAILED;
  }

  /** Any group suffices, or one shard's lost quorum would take all its hosts out of service. */
  boolean isReady() {
    return isCaughtUp
        && main.state() == NodeState.RUNNING
        && nodes().stream().anyMatch(HostHealth::serves);
  }

  Report report() {
    List<RaftNode<?>> nodes = nodes();
    List<Long> failed = ids(nodes, node -> node.state() == NodeState.FAILED);
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("id", host.self().id());
    details.put("state", main.state().name());
    details.put("caughtUp", isCaughtUp);
    details.put("groups", nodes.size());
    details.put("serving", nodes.stream().filter(HostHealth::serves).count());
    details.put("notServing", ids(nodes, node -> !serves(node)));
    details.put("failed", failed);
    details.put("storageFull", main.status().storageFull());
    details.put("repairs", host.repairs().size());
    if (isBroken() || !failed.isEmpty()) {
      return new Report(State.DOWN, details);
    }
    return new Report(isReady() ? State.UP : State.OUT_OF_SERVICE, details);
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
    Status status = node.status();
    return node.state() == NodeState.RUNNING
        && status.leader() != 0
        && status.membership().contains(node.self().id());
  }
}
