// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.health.DiskUse;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the diagnosis says of databases that cannot apply or catch up, or soon will not. */
class StorageStatusTest {
  private final IOException noSpace = new IOException("No space left on device");
  @TempDir Path directory;
  private Group group;

  @BeforeEach
  void start() {
    group =
        new Group(
            directory,
            id -> new Fragile.OnDisk(directory.resolve("db" + id), false),
            RaftHost.supportedFeatureLevel(),
            NodeOptions.builder().strict(true).trailingEntries(0).build());
    group.await(group.clientOf(group.leader()).propose(5L));
    assertSound(5);
  }

  private Fragile.OnDisk machine(long id) {
    return (Fragile.OnDisk) group.machines.get(id);
  }

  private Problem firstProblem() {
    group.run(Duration.ofSeconds(5));
    assertThat(Diagnosis.toleratedFailures(group.reports())).isZero();
    return group.problems().get(0);
  }

  private void assertSound(long total) {
    group.runUntil(() -> group.problems().isEmpty());
    group.assertTotal(total);
    assertThat(Diagnosis.toleratedFailures(group.reports())).isOne();
    assertThat(Diagnosis.notices(group.reports())).isEmpty();
  }

  @Test
  void aCommandThatFitsNowhereIsCriticalAndIsAppliedOnceItFits() {
    Group.IDS.forEach(
        id -> machine(id).applyFailure = new TransientStorageException("no write", noSpace));
    RaftNode<?> leader = group.nodes.get(group.leader());
    long index = leader.status().last().index() + 1;
    var _ = leader.propose(ReopenTest.plain(1));

    Problem problem = firstProblem();
    assertThat(problem.kind()).isEqualTo(ProblemKind.GROUP_BLOCKED);
    assertThat(problem.detail()).isEqualTo("no disk space to apply entry " + index);
    assertThat(problem.next().action()).isEqualTo(Step.Action.FREE_SPACE);
    assertThat(group.nodes.values()).allMatch(node -> node.haltedEntry().isEmpty());

    Group.IDS.forEach(id -> machine(id).applyFailure = null);
    assertSound(6);
  }

  @ParameterizedTest
  @CsvSource({"No space left on device,DISK_FULL", "Input/output error,DISK_FAILING"})
  void aMemberThatCannotInstallIsNotSound(String error, ProblemKind kind) {
    long id = group.follower();
    machine(id).installFailure = new TransientStorageException(error, null);
    group.await(group.nodes.get(id).restoreFromLeader());

    assertThat(firstProblem()).returns(kind, Problem::kind).returns(List.of(id), Problem::hosts);

    machine(id).installFailure = null;
    assertSound(5);
  }

  @Test
  void aLeaderWithoutSpaceForACheckpointIsNamedAndStillServes() {
    long id = group.follower();
    Group.IDS.forEach(each -> machine(each).checkpointFailure = noSpace);
    group.await(group.nodes.get(id).restoreFromLeader());

    Problem problem = firstProblem();
    assertThat(problem.kind()).isEqualTo(ProblemKind.DISK_FULL);
    assertThat(problem.hosts()).isNotEmpty().doesNotContain(id);
    assertThat(problem.detail()).contains("to make a checkpoint");
    group.await(group.clientOf(1, 2, 3).proposeOnce("key", 1L));

    Group.IDS.forEach(each -> machine(each).checkpointFailure = null);
    assertSound(6);
  }

  @Test
  void aHaltedMemberIsNotSound() {
    machine(group.follower()).applyFailure = new IOException("a bug");
    group.await(group.clientOf(group.leader()).propose(1L));

    assertThat(firstProblem().kind()).isEqualTo(ProblemKind.REPLICA_HALTED);
  }

  @Test
  void lowSpaceAndAForeignReaderAreOnlyNotices() throws IOException {
    MachineContext context = machine(2).context;
    Files.write(context.directory().resolve("state"), new byte[1000]);
    Files.write(context.directory().resolve("state-wal"), new byte[300]);
    DatabaseNotes.of(context).walBoundBytes = 1L << 60;
    DatabaseNotes.of(context).hasForeignReader = true;
    group.run(Duration.ofSeconds(2));

    assertThat(RunningNode.of(group.nodes.get(2L)).notes().disk().get())
        .returns(1000L, DiskUse::databases)
        .returns(300L, DiskUse::wals)
        .returns(2000 + (1L << 60) - 300, DiskUse::needed);
    assertThat(Diagnosis.notices(group.reports()))
        .satisfiesExactly(
            line -> assertThat(line).startsWith("host 2: ").contains("enlarge the volume"),
            line -> assertThat(line).contains("a read transaction on host 2"));
    assertThat(group.problems()).isEmpty();
  }
}
