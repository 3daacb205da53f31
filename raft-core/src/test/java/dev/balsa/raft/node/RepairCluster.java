// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A {@link TestCluster} with the repair option, and the steps that its tests share. */
final class RepairCluster {
  final TestCluster cluster;
  private final List<String> expected = new ArrayList<>();

  RepairCluster(int size, int groups, Consumer<NodeOptions.Builder> changes) {
    this.cluster =
        new TestCluster(
            size, groups, options -> changes.accept(options.repair(true).snapshotEvery(0)));
  }

  static RepairCluster of(int size) {
    return new RepairCluster(size, 1, options -> options.trailingEntries(0));
  }

  /** Commits commands in group 1, and returns the index of the last. */
  long write(int count) {
    cluster.leader();
    cluster.tick(3);
    for (int i = 0; i < count; i++) {
      String command = "c" + expected.size();
      expected.add(command);
      CompletableFuture<Integer> result = cluster.leader().node().propose(Tally.command(command));
      cluster.tickUntilDone(result);
      assertThat(result.join()).isEqualTo(expected.size());
    }
    cluster.tick(2);
    return cluster.leader().status().last().index();
  }

  void snapshot(TestMember member) {
    cluster.tickUntilDone(member.node().takeSnapshot());
  }

  void crashAll() {
    cluster.all().forEach(member -> cluster.crash(member.id));
  }

  void startAll() {
    cluster.all().forEach(member -> cluster.start(member.id));
  }

  void restart(TestMember member) {
    cluster.crash(member.id);
    cluster.start(member.id);
  }

  /** Waits until this member reports that its repair is blocked. */
  RepairStatus awaitBlocked(TestMember member) {
    cluster.tickUntil(() -> SleepingCluster.gauge(member, "repairs_blocked") == 1);
    return member.node().repairs().get(0);
  }

  /** All running members have every command and nothing to repair, and the group commits. */
  void awaitHealthy() {
    List<TestMember> running = SleepingCluster.running(cluster);
    cluster.tickUntil(
        () ->
            running.stream()
                .allMatch(
                    member ->
                        member.host.repairs().isEmpty()
                            && member.disk.corruptEntries(1).isEmpty()
                            && member.machine().commands().equals(expected)));
    write(1);
    assertThat(running).allMatch(member -> member.isRunning(1));
  }
}
