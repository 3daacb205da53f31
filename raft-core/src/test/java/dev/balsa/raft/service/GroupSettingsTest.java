// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.Deployment.IDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Deployment.Release;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GroupSettingsTest {
  private static final Release PLAIN = Release.of(String.class);
  private static final Release STRICT = PLAIN.strict(7L);
  private static final int NEWEST = RaftHost.supportedFeatureLevel();
  private static final GroupSettings LEVEL_ONLY =
      new GroupSettings(false, false, List.of(), NEWEST);
  private static final GroupSettings ADOPTED =
      new GroupSettings(true, true, List.of(7L), NEWEST, true);

  @Test
  void aGroupWithNothingToStateLogsOnlyItsLevel() {
    Deployment group = Deployment.of(PLAIN);
    assertThat(group.propose(1, "a")).isEqualTo("false []");
    assertThat(group.onEach(GroupSettings::of)).containsOnly(LEVEL_ONLY);
  }

  @Test
  void theFirstCommandsOfANewClusterRunUnderTheSettings() {
    Deployment group = new Deployment();
    IDS.forEach(id -> group.start(id, STRICT));
    var early = IDS.stream().map(id -> group.client(id).propose("a")).toList();
    early.forEach(call -> assertThat(group.await(call).value()).isEqualTo("true [7]"));
  }

  @Test
  void aGroupCreatedWhileAHostIsDownIsStrictFromItsFirstCommand() {
    Deployment group = new Deployment();
    IDS.forEach(id -> group.start(id, STRICT, false));
    group.run(5_000);
    group.crash(3);
    group.startGroup(1, STRICT);
    group.startGroup(2, STRICT);
    var early = List.of(group.client(1).propose("a"), group.client(2).propose("b"));
    early.forEach(call -> assertThat(group.await(call).value()).isEqualTo("true [7]"));
  }

  /** Member 3 is down since the first commit. */
  private static Deployment withoutAFounder() {
    Deployment group = new Deployment();
    IDS.forEach(id -> group.start(id, STRICT));
    while (group.nodes.get(1L).status().hardState().commit() == 0) {
      group.run(1);
    }
    IDS.forEach(group::crash);
    group.start(1, STRICT);
    group.start(2, STRICT);
    group.run(30_000);
    return group;
  }

  @Test
  void aStrictFoundingServesWithoutAFounderThatItHasLost() {
    Deployment group = withoutAFounder();
    assertThat(group.propose(group.leader(), "a")).isEqualTo("true [7]");
  }

  @Test
  void rowsKeepAGroupOutsideStrictModeUntilTheLogCanKeepTheirConversions() {
    Deployment group = new Deployment();
    group.level = 8;
    IDS.forEach(id -> group.start(id, PLAIN));
    group.propose(1, "a");
    group.level = NEWEST;
    try (CapturedLog log = new CapturedLog()) {
      IDS.forEach(id -> group.deploy(id, STRICT));
      assertThat(log.text()).contains("stays outside strict mode", "raise-level");
    }
    assertThat(group.propose(1, "b")).isEqualTo("false [7]");

    group.await(group.nodes.get(group.leader()).raiseFeatureLevel());
    group.run(1_500);
    assertThat(group.onEach(GroupSettings::of)).containsOnly(ADOPTED);
    IDS.forEach(id -> group.await(group.nodes.get(id).takeSnapshot()));
    IDS.forEach(id -> group.deploy(id, STRICT));
    assertThat(group.onEach(GroupSettings::of)).containsOnly(ADOPTED);
  }

  @Test
  void aNewClusterIsStrictByDefault() {
    Deployment group = new Deployment();
    group.usesDefaultMode = true;
    IDS.forEach(id -> group.start(id, PLAIN));
    assertThat(group.propose(1, "a")).isEqualTo("true []");
  }

  /** A member that has yet to replay its log cannot be distinguished from a new one. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOlderClusterKeepsItsModeByDefault(boolean restartsAllAtOnce) {
    Deployment group = Deployment.of(PLAIN);
    group.propose(1, "a");
    group.usesDefaultMode = true;
    if (restartsAllAtOnce) {
      IDS.forEach(group::crash);
      IDS.forEach(id -> group.start(id, PLAIN));
    } else {
      IDS.forEach(id -> group.deploy(id, PLAIN));
    }
    assertThat(group.propose(1, "b")).isEqualTo("false []");
    group.run(70_000);
    assertThat(group.onEach(GroupSettings::of)).containsOnly(LEVEL_ONLY);
  }

  @Test
  void aRestoredGroupKeepsItsModeByDefault() {
    Deployment group = new Deployment();
    group.usesDefaultMode = true;
    IDS.forEach(id -> group.start(id, PLAIN));
    group.machines.values().forEach(machine -> machine.control.settings.onState());
    assertThat(group.propose(1, "a")).isEqualTo("false []");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aRollingDeployIsLoggedOnlyAfterItsLastMember(int offsetFromLeader) {
    Deployment group = Deployment.of(PLAIN);
    group.propose(1, "a");
    long first = (group.leader() + offsetFromLeader - 1) % 3 + 1;
    long second = first % 3 + 1;
    long last = second % 3 + 1;
    group.deploy(first, STRICT);
    group.deploy(second, STRICT);
    group.crash(last);
    group.run(70_000);
    assertThat(group.propose(first, "b")).isEqualTo("false []");
    group.start(last, STRICT);
    group.run(1_500);
    assertThat(group.onEach(GroupSettings::of)).containsOnly(ADOPTED);

    IDS.forEach(id -> group.deploy(id, new Release(PLAIN.commands(), 1, false, List.of(7L, 8L))));
    assertThat(group.propose(1, "c")).isEqualTo("true [7, 8]");
  }

  @Test
  void aCanaryThatLeadsNeitherWakesTheGroupNorDelaysCommands() {
    Deployment group = Deployment.of(PLAIN);
    group.propose(1, "a");
    group.deploy(3, STRICT);
    if (group.leader() != 3) {
      group.await(group.nodes.get(group.leader()).transferLeadership(3));
    }
    long before = group.millis;
    assertThat(group.propose(3, "b")).isEqualTo("false []");
    assertThat(group.millis).isEqualTo(before);

    group.run(20_000);
    var metrics = group.hosts.get(3L).metrics();
    long wakeUps = metrics.groupWakeUps.value();
    group.run(70_000);
    assertThat(metrics.groupWakeUps.value()).isEqualTo(wakeUps);
    group.propose(3, "c");
    assertThat(metrics.groupWakeUps.value()).isEqualTo(wakeUps + 1);
  }

  @Test
  void theFirstCommandsWaitForTheSettingsOverASlowLink() {
    Deployment group = new Deployment();
    group.slowDown(400);
    IDS.forEach(id -> group.start(id, STRICT));
    assertThat(group.propose(group.leader(), "a")).isEqualTo("true [7]");
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 400})
  void aGroupCreatedWhileAHostIsDownIsStrictOverASlowLink(int oneWayMillis) {
    Deployment group = new Deployment();
    IDS.forEach(id -> group.start(id, STRICT, false));
    group.run(5_000);
    group.crash(3);
    group.slowDown(oneWayMillis);
    group.startGroup(1, STRICT);
    group.startGroup(2, STRICT);
    assertThat(group.propose(group.leader(), "a")).isEqualTo("true [7]");
  }

  @Test
  void aGroupCreatedDuringASchemaChangeRecordsTheStepsThatAllMembersHave() {
    Deployment group = new Deployment();
    IDS.forEach(id -> group.start(id, id == 1 ? PLAIN.strict(7L, 8L) : STRICT));
    assertThat(group.propose(1, "a")).isEqualTo("true [7]");
  }

  @Test
  void afterAllMembersRestartWithANewStepTheFirstCommandsRunUnderIt() {
    Deployment group = Deployment.of(STRICT);
    group.propose(1, "a");
    IDS.forEach(group::crash);
    IDS.forEach(id -> group.start(id, PLAIN.strict(7L, 8L)));
    var early = IDS.stream().map(id -> group.client(id).propose("b")).toList();
    early.forEach(call -> assertThat(group.await(call).value()).isEqualTo("true [7, 8]"));
  }

  @Test
  void aGroupThatIsFoundedOnRestoredDataIsStrictFromItsFirstCommand() {
    Deployment group = new Deployment();
    IDS.forEach(id -> group.start(id, STRICT));
    group.machines.values().forEach(machine -> machine.control.settings.onState());
    var early = IDS.stream().map(id -> group.client(id).propose("a")).toList();
    early.forEach(call -> assertThat(group.await(call).value()).isEqualTo("true [7]"));
  }

  @Test
  void aNewGroupInAJointConfigurationNeedsTheStatementsOfBothHalves() {
    Deployment group = new Deployment();
    group.network.intercept(
        (message, delivery) -> {
          if (!(message instanceof MemberQuery)) {
            delivery.run();
          }
        });
    IDS.forEach(id -> group.start(id, STRICT));
    group.demoteFollowers();
    group.run(5_000);
    assertThat(group.onEach(GroupSettings::of)).containsOnly(LEVEL_ONLY);

    group.network.intercept((message, delivery) -> delivery.run());
    group.run(70_000);
    assertThat(group.onEach(GroupSettings::of))
        .containsOnly(new GroupSettings(true, true, List.of(7L), NEWEST));
  }
}
