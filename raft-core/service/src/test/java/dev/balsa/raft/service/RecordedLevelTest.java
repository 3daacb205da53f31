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

  private final Deployment group = new Deployment();

  RecordedLevelTest() {
    group.usesLevel = true;
  }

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
    upgradeFromLevelThree();
    long leader = group.leader();
    group.slowDown(100);
    var raise = group.nodes.get(leader).raiseFeatureLevel();
    group.runUntil(() -> group.nodes.get(leader).status().membership().featureLevel() == NEWEST);
    group.propose((leader + offsetFromLeader - 1) % 3 + 1, "after");
    group.await(raise);
    assertLevelsOfCommands(0, NEWEST);

    IDS.forEach(id -> group.deploy(id, PLAIN));
    assertLevelsOfCommands(0, NEWEST);
  }

  @Test
  void aGroupAtLevelFourRecordsItAndThenEachRaise() {
    upgradeFromLevelThree();
    group.await(group.nodes.get(group.leader()).raiseFeatureLevelTo(4));
    group.propose(1, "at four");
    group.await(group.nodes.get(group.leader()).raiseFeatureLevel());
    group.propose(1, "at the newest");
    assertLevelsOfCommands(0, 4, NEWEST);

    IDS.forEach(id -> group.deploy(id, PLAIN));
    assertLevelsOfCommands(0, 4, NEWEST);
  }

  @Test
  void aMachineThatDoesNotAskForTheLevelGetsItFromLevelSeven() {
    group.usesLevel = false;
    upgradeFromLevelThree();
    for (int level : new int[] {6, 7}) {
      group.await(group.nodes.get(group.leader()).raiseFeatureLevelTo(level));
      group.propose(1, "at " + level);
    }
    assertLevelsOfCommands(0, 0, 7);
  }

  @Test
  void anIdleGroupLogsTheLevelOnceAndItsSnapshotsKeepIt() {
    upgradeFromLevelThree();
    group.await(group.nodes.get(group.leader()).raiseFeatureLevel());
    group.run(1_000);
    long raised = group.nodes.get(1L).status().membership().id().index();
    assertThat(group.onEach(node -> node.status().last().index())).containsOnly(raised + 1);

    IDS.forEach(id -> group.await(group.nodes.get(id).takeSnapshot()));
    IDS.forEach(group::crash);
    IDS.forEach(id -> group.start(id, PLAIN));
    assertThat(group.onEach(node -> GroupSettings.of(node).featureLevel())).containsOnly(NEWEST);
  }

  private void upgradeFromLevelThree() {
    group.level = 3;
    IDS.forEach(id -> group.start(id, PLAIN));
    group.run(5_000);
    group.level = NEWEST;
    IDS.forEach(id -> group.deploy(id, PLAIN));
    group.propose(1, "before");
    group.run(1_000);
    assertThat(group.onEach(GroupSettings::of)).containsOnly(GroupSettings.NONE);
  }

  private void assertLevelsOfCommands(Integer... levels) {
    group.run(1_000);
    group.machines.values().forEach(machine -> assertThat(machine.levels).containsExactly(levels));
  }
}
