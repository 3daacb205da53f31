// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.durable.FileTally;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The machine directories of groups that are created and deleted at run time. */
class DurableGroupsTest {
  private static final Members ALONE = Members.of("1=m1");

  @TempDir Path machines;
  private final TestMember member = new TestMember(1, TestCluster.disk(1, 1));

  private void start() throws IOException {
    member.disk = member.disk.reopen();
    member.host =
        RaftHost.manualBuilder(() -> 0)
            .storage(member.disk)
            .transport(new SilentTransport(Long.MAX_VALUE))
            .machineDirectory(machines)
            .build();
    member.host.start();
  }

  private <T> CompletableFuture<T> settle(CompletableFuture<T> future) {
    for (int turn = 0; member.turn() > 0; turn++) {
      assertThat(turn).isLessThan(1_000);
    }
    return future;
  }

  @Test
  void theDirectoryGoesAfterTheTombstoneAndAlsoAfterACrash() throws IOException {
    start();
    assertThat(settle(member.host.groupAsync(2, new FileTally(), ALONE))).isCompleted();
    assertThat(settle(member.host.groupAsync(3, new FileTally(), ALONE))).isCompleted();
    CompletableFuture<Void> deletion = member.host.forceDeleteGroup(2);
    for (int turn = 0; !member.host.isDeleted(2); turn++) {
      assertThat(turn).isLessThan(1_000);
      member.turn(member.host.agents().get(turn % member.host.agents().size()).name());
    }
    assertThat(deletion).isNotDone();
    assertThat(machines.resolve("group-2")).exists();

    start();
    assertThat(settle(deletion)).as("that of the crashed host").isNotDone();
    assertThat(machines.resolve("group-2")).doesNotExist();
    assertThat(machines.resolve("group-3")).exists();
    assertThat(settle(member.host.forceDeleteGroup(3))).isCompleted();
    assertThat(machines).isEmptyDirectory();
  }

  @Test
  void aRefusedMachineIsClosedUnlessAGroupUsesIt() throws IOException {
    start();
    FileTally used = new FileTally();
    FileTally refused = new FileTally();
    assertThat(settle(member.host.groupAsync(2, used, ALONE))).isCompleted();
    assertThat(settle(member.host.groupAsync(2, refused, ALONE))).isCompletedExceptionally();
    assertThat(refused.calls).containsExactly("close");

    assertThat(settle(member.host.groupAsync(2, used, ALONE))).isCompletedExceptionally();
    assertThat(used.calls).doesNotContain("close");
  }

  @Test
  void aRepeatedStartDoesNotCloseTheMachineThatTheFirstHasOpened() throws IOException {
    start();
    FileTally machine = new FileTally();
    CompletableFuture<?> first = member.host.groupAsync(2, machine, ALONE);
    for (int turn = 0; machine.calls.isEmpty(); turn++) {
      assertThat(turn).isLessThan(1_000);
      member.turn(member.host.agents().get(turn % member.host.agents().size()).name());
    }
    assertThat(member.host.runningGroups()).isEmpty();
    assertThat(settle(member.host.groupAsync(2, machine, ALONE))).isCompletedExceptionally();
    assertThat(first).isCompleted();
    assertThat(machine.calls).doesNotContain("close");
  }

  @Test
  void aFailedCreationRemovesOnlyADirectoryThatItMade() throws IOException {
    start();
    Files.createDirectories(machines.resolve("group-3"));
    for (long id : List.of(2L, 3L)) {
      assertThat(settle(member.host.joinAsync(id, new FileTally(), Members.none())))
          .isCompletedExceptionally();
    }
    assertThat(machines.resolve("group-2")).doesNotExist();
    assertThat(machines.resolve("group-3")).exists();
  }

  private Path identityOf(long group) {
    return machines.resolve("group-" + group).resolve("identity");
  }

  /** Leaves a tombstone for group 2, and a database with this identity in its place. */
  private void deleteAndPlant(UnaryOperator<String> identity) throws IOException {
    start();
    assertThat(settle(member.host.groupAsync(2, new FileTally(), ALONE))).isCompleted();
    String own = Files.readString(identityOf(2));
    assertThat(settle(member.host.forceDeleteGroup(2))).isCompleted();
    Files.createDirectories(identityOf(2).resolveSibling("data"));
    if (identity.apply(own) != null) {
      Files.writeString(identityOf(2), identity.apply(own));
    }
  }

  @Test
  void aHostDoesNotStartOnAnotherMembersDatabaseOfAGroupThatItDeleted() throws IOException {
    deleteAndPlant(own -> own.replace("member 1", "member 2"));
    assertThatThrownBy(this::start)
        .hasMessageContainingAll("member 2", "machineDirectory", "Nothing was changed");
    assertThat(identityOf(2).resolveSibling("data")).exists();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeftoverOfAnotherIncarnationOrWithoutAnOwnerIsKept(boolean hasOwner) throws IOException {
    deleteAndPlant(own -> hasOwner ? own.strip() + "f" : null);
    start();
    assertThat(settle(member.host.forceDeleteGroup(2))).isCompleted();
    assertThat(identityOf(2).resolveSibling("data")).exists();
  }

  @Test
  void anotherClustersDatabaseIsNotDeletedOnRequest() throws IOException {
    start();
    assertThat(settle(member.host.groupAsync(2, new FileTally(), ALONE))).isCompleted();
    assertThat(settle(member.host.stopGroup(2))).isCompleted();
    Files.writeString(identityOf(2), "another cluster");
    assertThat(settle(member.host.forceDeleteGroup(2))).isCompletedExceptionally();
    assertThat(member.host.isDeleted(2)).isFalse();
    assertThat(identityOf(2)).hasContent("another cluster");
  }
}
