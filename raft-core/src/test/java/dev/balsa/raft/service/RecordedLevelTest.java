// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.Deployment.IDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Deployment.Release;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordedLevelTest {
  private static final Release PLAIN = Release.of(String.class);
  private static final int NEWEST = RaftHost.supportedFeatureLevel();
  private static final int LOWEST = 8;

  private final Deployment group = new Deployment();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFirstCommandsOfANewGroupSeeTheLevel(boolean hasPreset) {
    Release release = new Release(PLAIN.commands(), 1, hasPreset, List.of(7L));
    IDS.forEach(id -> group.start(id, release));
    IDS.stream().map(id -> group.client(id).propose("a")).toList().forEach(group::await);
    assertLevelsOfCommands(NEWEST, NEWEST, NEWEST);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void theFirstCommandAfterTheRaiseSeesItAlsoOnReplay(int offsetFromLeader) {
    upgradeFrom(LOWEST);
    long leader = group.leader();
    group.slowDown(100);
    var raise = group.nodes.get(leader).raiseFeatureLevel();
    group.runUntil(() -> group.nodes.get(leader).status().membership().featureLevel() == NEWEST);
    group.propose((leader + offsetFromLeader - 1) % 3 + 1, "after");
    group.await(raise);
    assertLevelsOfCommands(LOWEST, NEWEST);

    IDS.forEach(id -> group.deploy(id, PLAIN));
    assertLevelsOfCommands(LOWEST, NEWEST);
  }

  @Test
  void anIdleGroupLogsTheLevelOnceAndItsSnapshotsKeepIt() {
    upgradeFrom(LOWEST);
    group.await(group.nodes.get(group.leader()).raiseFeatureLevel());
    group.run(1_000);
    long raised = group.nodes.get(1L).status().membership().id().index();
    assertThat(group.onEach(node -> node.status().last().index())).containsOnly(raised + 1);

    IDS.forEach(id -> group.await(group.nodes.get(id).takeSnapshot()));
    IDS.forEach(group::crash);
    IDS.forEach(id -> group.start(id, PLAIN));
    assertThat(group.onEach(node -> GroupSettings.of(node).featureLevel())).containsOnly(NEWEST);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void oldCommandsKeepTheirLevelAndTheFirstNewOneSeesTheLowest(int offsetFromLeader) {
    group.level = 0;
    IDS.forEach(id -> group.start(id, PLAIN));
    group.propose(1, "old");
    IDS.forEach(group::crash);

    group.level = NEWEST;
    IDS.forEach(id -> group.start(id, PLAIN));
    group.slowDown(100);
    long leader = group.leader();
    group.propose((leader + offsetFromLeader - 1) % 3 + 1, "new");
    assertLevelsOfCommands(0, LOWEST);
    assertThat(group.onEach(node -> node.status().membership().featureLevel()))
        .containsOnly(LOWEST);

    IDS.forEach(id -> group.deploy(id, PLAIN));
    assertLevelsOfCommands(0, LOWEST);
  }

  private void upgradeFrom(int level) {
    group.level = level;
    IDS.forEach(id -> group.start(id, PLAIN));
    group.run(5_000);
    group.level = NEWEST;
    IDS.forEach(id -> group.deploy(id, PLAIN));
    group.propose(1, "before");
    group.run(1_000);
  }

  private void assertLevelsOfCommands(Integer... levels) {
    group.run(1_000);
    group.machines.values().forEach(machine -> assertThat(machine.levels).containsExactly(levels));
  }
}
