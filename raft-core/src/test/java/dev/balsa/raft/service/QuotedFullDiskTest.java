// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An exception from apply has the text of a full disk, which may or may not be true. */
class QuotedFullDiskTest {
  private final IOException quote = new IOException("cannot parse \"No space left on device\"");
  @TempDir Path directory;
  private Group group;
  private Fragile.OnDisk machine;
  private RaftNode<Applied<Long>> follower;

  @BeforeEach
  void start() {
    group =
        new Group(
            directory,
            id -> new Fragile.OnDisk(directory.resolve("db" + id), false),
            RaftHost.supportedFeatureLevel(),
            NodeOptions.builder().strict(true).build());
    add(5);
    group.assertTotal(5);
    machine = (Fragile.OnDisk) group.machines.get(group.follower());
    follower = group.nodes.get(group.follower());
  }

  private void add(long amount) {
    group.await(group.clientOf(group.leader()).propose(amount));
  }

  private void assertRetriesAndResumes() {
    group.runUntil(() -> machine.reopens > 4 || follower.haltedEntry().isPresent());
    assertThat(follower.haltedEntry()).isEmpty();
    machine.applyFailure = null;
    group.runUntil(() -> !follower.condition().isReopening());
    group.assertTotal(6);
  }

  @Test
  void haltsAtTheThirdFailureWhileTheDiskHasSpaceAndCanBeSkipped() {
    group.machines.values().forEach(each -> ((Fragile.OnDisk) each).applyFailure = quote);
    RaftNode<?> leader = group.nodes.get(group.leader());
    long index = leader.status().last().index() + 1;
    var _ = leader.propose(ReopenTest.plain(1));

    group.runUntil(() -> group.nodes.values().stream().allMatch(n -> n.haltedEntry().isPresent()));
    group.run(Duration.ofSeconds(3));
    assertThat(machine.reopens).isEqualTo(3);
    assertThat(follower.haltedEntry().orElseThrow().index()).isEqualTo(index);
    assertThat(machine.context.directory().resolve(".balsa-probe")).doesNotExist();

    group.await(follower.skipEntry(index, Set.of()));
    group.await(group.clientOf(1, 2, 3).propose(10L));
    group.assertTotal(15);
  }

  @Test
  void aTypedErrorIsAlwaysRetried() {
    machine.applyFailure = new TransientStorageException("cannot write", quote);
    add(1);
    assertRetriesAndResumes();
  }

  @Test
  void isRetriedWhileTheProbeFails() throws IOException {
    Files.createDirectory(machine.context.directory().resolve(".balsa-probe"));
    machine.applyFailure = quote;
    add(1);
    assertRetriesAndResumes();
  }

  @Test
  void aFailedProbeStartsTheCountAgain() throws IOException {
    machine.applyFailure = quote;
    add(1);
    group.runUntil(() -> machine.reopens == 1);
    Path obstacle = Files.createDirectory(machine.context.directory().resolve(".balsa-probe"));
    group.runUntil(() -> machine.reopens == 2);
    Files.delete(obstacle);
    group.runUntil(() -> machine.reopens == 4);

    assertThat(follower.haltedEntry()).isEmpty();
    group.runUntil(() -> follower.haltedEntry().isPresent());
  }

  @Test
  void anEntryThatWasAppliedBeforeIsAlwaysRetried() {
    add(1);
    group.assertTotal(6);
    machine.applyFailure = quote;
    machine.context.reportFailure(Fragile.OnDisk.full()); // loses the entry, which is not flushed
    assertRetriesAndResumes();
  }
}
