// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.Deployment.IDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Deployment.Release;
import dev.balsa.raft.service.Deployment.Service;
import dev.balsa.raft.service.control.TypedControl;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Migrations that are methods. The SQL machines have tests of their own. */
class MigrationTest {
  sealed interface Command {}

  record Old() implements Command {}

  @Since(2)
  record New() implements Command {}

  private static final Release FIRST = Release.of(Command.class).strict();
  private static final Release SECOND = FIRST.version(2);

  private final Deployment group = new Deployment();

  private void useMigrations(int... versions) {
    group.migrations =
        service ->
            IntStream.of(versions)
                .mapToObj(
                    version ->
                        Migration.of(version, () -> service.applied.add("to " + service.version())))
                .toList();
  }

  private void startOldGroup() {
    IDS.forEach(id -> group.start(id, FIRST));
    group.propose(group.leader(), new Old());
  }

  private void deploy(Release release) {
    IDS.forEach(id -> group.deploy(id, release));
  }

  private CompletableFuture<Void> raise(int version) {
    return group.nodes.get(1L).raiseApplicationVersion(version);
  }

  private void assertApplied(Object... expected) {
    group.run(1_000);
    assertThat(group.machines.values())
        .allSatisfy(machine -> assertThat(machine.applied).containsExactly(expected));
  }

  @Test
  void aRaiseRunsEachMigrationOnceInOrderBetweenTheSameCommands() {
    startOldGroup();
    useMigrations(4, 2);
    deploy(FIRST.version(4));
    assertApplied(new Old());

    group.await(raise(4));
    group.await(raise(4));
    group.propose(2, new New());
    assertApplied(new Old(), "to 2", "to 4", new New());
  }

  @Test
  void aNewGroupMigratesBeforeItsFirstCommand() {
    useMigrations(2, 3);
    IDS.forEach(id -> group.start(id, FIRST.version(3)));
    long follower = group.nodes.keySet().iterator().next();
    group.propose(follower, new New());
    assertApplied("to 2", "to 3", new New());
    assertThat(GroupSettings.of(group.nodes.get(follower)).isStrict()).isTrue();
  }

  @Test
  void aNewGroupStopsAtTheHighestVersionOfAllItsFounders() {
    useMigrations(2, 3);
    group.start(1, FIRST.version(3));
    group.start(2, FIRST.version(3));
    useMigrations(2);
    group.start(3, SECOND);
    group.propose(1, new Old());
    assertApplied("to 2", new Old());
  }

  @Test
  void aNewGroupTakesNoCommandWhileMigrationsDifferAlsoAfterARestart() {
    useMigrations(2);
    group.start(1, SECOND);
    group.start(2, SECOND);
    group.start(3, SECOND.strict(7L));
    group.leader();
    assertThat(group.failureOf(group.client(group.leader()).propose(new Old()))).isNotNull();

    IDS.forEach(id -> group.await(group.nodes.get(id).takeSnapshot()));
    IDS.forEach(group::crash);
    IDS.forEach(id -> group.start(id, SECOND));
    group.propose(group.leader(), new Old());
    assertApplied("to 2", new Old());
  }

  @Test
  void thePollRefusesAMemberWithOtherMigrations() {
    startOldGroup();
    deploy(SECOND);
    useMigrations(2);
    group.deploy(3, SECOND);

    assertThat(RaftException.from(group.failureOf(raise(2))))
        .hasMessageContaining("member 3 has other migrations")
        .returns(RefusedException.MIGRATIONS_DIFFER, RaftException::code);
    assertThat(group.onEach(RaftNode::applicationVersion)).containsOnly(1);
  }

  @Test
  void aStartIsRefusedWithAMigrationThatTheGroupHasPassed() {
    startOldGroup();
    deploy(SECOND);
    group.await(raise(2));
    group.run(1_000);

    useMigrations(2);
    assertThatThrownBy(() -> group.deploy(1, SECOND))
        .hasMessageContaining("the group reached version 2 without it");
  }

  @Test
  void aStartIsRefusedWithMigrationsThatCannotRun() {
    useMigrations(2, 2);
    assertThatThrownBy(() -> group.start(1, SECOND)).hasMessageContaining("versions are [2, 2]");
    useMigrations(3);
    assertThatThrownBy(() -> new Service(SECOND, group.migrations))
        .hasMessageContaining("supportedVersion()=2");
    assertThatThrownBy(() -> new Service(SECOND, any -> List.of(Migration.sql(2, "DROP TABLE t"))))
        .hasMessageContaining("use Migration.of");
  }

  @Test
  void aFailedMethodHaltsAndSkippingItRefusesTheRaise() {
    startOldGroup();
    group.migrations =
        service ->
            List.of(
                Migration.of(
                    2,
                    () -> {
                      throw new IllegalStateException("a bug");
                    }));
    deploy(SECOND);
    byte[] delayedCopy = TypedControl.find(group.nodes.get(1L)).orElseThrow().versionEntry(2);
    assertThat(group.failureOf(raise(2))).hasMessageContainingAll("skip that entry", "a bug");
    group.runUntil(() -> !group.onEach(node -> node.haltedEntry().isPresent()).contains(false));
    var halted = group.nodes.get(1L).haltedEntry().orElseThrow();
    assertThat(halted.command()).isEqualTo("the migration to application version 2");

    group.await(group.nodes.get(1L).skipEntry(halted.index(), Set.of()));
    group.run(3_000);
    group.await(group.nodes.get(group.leader()).propose(delayedCopy));
    assertThat(group.onEach(RaftNode::state)).containsOnly(NodeState.RUNNING);
    assertThat(group.onEach(RaftNode::applicationVersion)).containsOnly(1);

    IDS.forEach(id -> group.await(group.nodes.get(id).takeSnapshot()));
    useMigrations(2);
    deploy(SECOND);
    group.await(raise(2));
    assertApplied("to 2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLongMigrationOnTheLeaderStartsNoElectionAndNoTransfer(boolean appliesOnLoop) {
    group.appliesOnLoop = appliesOnLoop;
    startOldGroup();
    group.migrations =
        service ->
            List.of(
                Migration.of(
                    2,
                    () -> {
                      if (service.equals(group.machines.get(group.leader()))) {
                        group.run(60_000);
                      }
                    }));
    deploy(SECOND);
    long leader = group.leader();
    long term = group.nodes.get(leader).readyTerm();
    long start = group.millis;

    group.await(group.nodes.get(leader).raiseApplicationVersion(2));
    group.run(30_000);
    assertThat(group.millis - start).isGreaterThanOrEqualTo(90_000);
    assertThat(group.onEach(node -> node.status().hardState().term())).containsOnly(term);
  }
}
