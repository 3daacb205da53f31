// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random crashes, partitions, snapshots and corruption on three hosts. No entry is corrupt on two
 * members and only member 1 loses snapshots, so the data always survives somewhere.
 */
@Tag("slow")
class RandomRepairTest {
  private final List<String> acknowledged = new ArrayList<>();
  private TestCluster cluster;

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("repair.seeds", 10));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void allMembersEndWithEveryAcknowledgedCommand(int seed) {
    Random random = new Random(seed);
    RepairCluster members =
        new RepairCluster(
            3,
            1 + seed % 2,
            options -> options.trailingEntries(seed % 3 * 4L).entryCacheBytes(seed % 5 * 200L));
    cluster = members.cluster;
    cluster.leader();
    cluster.tick(3);
    for (int step = 0; step < 150; step++) {
      act(random, cluster.member(1 + random.nextInt(3)), "c" + step);
      cluster.tick(random.nextInt(6));
    }
    cluster.network.healAll();
    cluster.all().stream()
        .filter(member -> member.host == null)
        .forEach(member -> cluster.start(member.id));
    // Whatever has not been found yet is found by this start.
    cluster.all().forEach(members::restart);

    cluster.tickUntil(() -> cluster.all().stream().allMatch(this::hasCaughtUp));
    List<String> commands = cluster.member(1).machine().commands();
    assertThat(commands).containsAll(acknowledged).doesNotHaveDuplicates();
    assertThat(cluster.all())
        .allSatisfy(
            member -> {
              assertThat(member.machine().commands()).isEqualTo(commands);
              assertThat(member.fatal).isNull();
              assertThat(member.failedGroups).isEmpty();
            });
  }

  private boolean hasCaughtUp(TestMember member) {
    TestMember leader = cluster.leaderOrNull();
    return leader != null
        && member.host.repairs().isEmpty()
        && member.status().appliedIndex() == leader.status().last().index();
  }

  private void act(Random random, TestMember member, String command) {
    if (member.host == null) {
      cluster.start(member.id);
      return;
    }
    switch (random.nextInt(12)) {
      case 0, 1 -> cluster.crash(member.id);
      case 2 -> cluster.cutOff(member.id);
      case 3, 4 -> cluster.network.healAll();
      case 5 -> {
        // An empty state has no snapshot that Tally could restore.
        if (!member.machine().commands().isEmpty()) {
          assertThat(member.node().takeSnapshot()).isNotCancelled();
        }
      }
      case 6 -> cluster.member(1).disk.snapshots().corruptAll();
      case 7, 8 -> corruptAnEntry(random, member);
      default -> {
        CompletableFuture<?> _ =
            member.node().propose(Tally.command(command)).thenRun(() -> acknowledged.add(command));
      }
    }
  }

  private void corruptAnEntry(Random random, TestMember member) {
    long everywhere =
        cluster.all().stream().mapToLong(at -> at.status().appliedIndex()).min().orElseThrow();
    long index = everywhere - random.nextInt(6);
    if (index % 3 == member.id % 3 && index >= member.status().firstIndex()) {
      member.disk.corrupt(1, index);
    }
  }
}
