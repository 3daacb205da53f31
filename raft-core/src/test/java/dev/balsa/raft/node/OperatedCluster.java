// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.Founding;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Three members that have written "a", and what an operator can do to their directories. */
final class OperatedCluster {
  final TestCluster cluster;
  private long incarnations = 9_000;

  OperatedCluster(int groups, boolean repair) {
    this(groups, options -> options.repair(repair));
  }

  OperatedCluster(int groups, Consumer<NodeOptions.Builder> options) {
    cluster = new TestCluster(3, groups, options);
    cluster.tick(40);
    write("a");
  }

  /** With repair, and founded at this feature level. */
  OperatedCluster(int groups, int featureLevel) {
    cluster = new TestCluster(3, groups, options -> options.repair(true));
    cluster.restartAllWith(featureLevel);
    cluster.tick(40);
    cluster.all().forEach(member -> restart(member.id));
    write("a");
  }

  void write(String command) {
    CompletableFuture<Integer> result = cluster.leader().node().propose(Tally.command(command));
    cluster.tickUntilDone(result);
    result.join();
    cluster.tick(2);
  }

  TestMember member(long id) {
    return cluster.member(id);
  }

  /** Stops the member, and returns its directory. */
  MemoryLogEngine stop(long id) {
    cluster.crash(id);
    return member(id).disk;
  }

  MemoryLogEngine emptyDisk(long id) {
    return TestCluster.disk(id, ++incarnations);
  }

  /** Starts the member, or starts it again, on this directory. */
  void start(long id, MemoryLogEngine disk) {
    member(id).transport.close();
    member(id).disk = disk;
    member(id).fatal = null;
    cluster.start(id);
  }

  void restart(long id) {
    start(id, stop(id));
  }

  void stopAll() {
    cluster.all().forEach(member -> stop(member.id));
  }

  Founding foundingOf(long id) {
    return member(id).status().membership().founding();
  }
}
