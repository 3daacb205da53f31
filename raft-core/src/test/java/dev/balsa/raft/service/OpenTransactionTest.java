// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When the host commits a transaction that spans batches, and what follows if that fails. */
class OpenTransactionTest {
  @TempDir Path directory;
  private Group group;
  private long leader;
  private Runnable onLeaderReady = () -> {};

  /** It forgets a failed commit and the transaction, and does not commit before a checkpoint. */
  private static final class Spanning extends Total.Durable {
    IOException nextFailure;
    long heldBytes = 1;
    DatabaseNotes notes;

    Spanning(Path file) {
      super(file);
    }

    @Override
    protected long openDatabase(MachineContext context) throws IOException {
      notes = context == null ? notes : DatabaseNotes.of(context);
      return super.openDatabase(context);
    }

    @Override
    protected long openTransactionBytes() {
      return heldBytes;
    }

    @Override
    protected Long apply(Long amount, long index) {
      Long total = super.apply(amount, index);
      if (amount < 0) {
        throw new IllegalArgumentException("negative");
      }
      return total;
    }

    @Override
    protected void commit(long index) {
      IOException failure = nextFailure;
      nextFailure = null;
      if (failure != null) {
        var _ = reopenDatabaseAfterFailure();
        throw new UncheckedIOException(failure);
      }
      super.commit(index);
    }

    @Override
    protected long reopenDatabaseAfterFailure() {
      try {
        Files.write(file, CONTENTS.encode(committed));
        return openDatabase(null);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public CompletionStage<Long> flush() {
      try {
        commitOpenTransaction();
      } catch (Exception e) {
        return CompletableFuture.failedFuture(e);
      }
      return super.flush();
    }
  }

  @BeforeEach
  void answerACommandThatIsNotCommitted() {
    group =
        new Group(
            directory,
            id -> new Spanning(directory.resolve("db" + id)),
            RaftHost.supportedFeatureLevel(),
            NodeOptions.builder().strict(true).trailingEntries(0).build(),
            new NodeListener() {
              @Override
              public void onLeaderReady(long id, long term) {
                onLeaderReady.run();
              }
            });
    leader = group.leader();
    group.await(add(5));
    group.assertTotal(5);
    assertThat(group.await(add(10)).value()).isEqualTo(15);
    assertThat(machine().total()).isEqualTo(5);
  }

  private CompletableFuture<Applied<Long>> add(long amount) {
    return group.clientOf(leader).propose(amount);
  }

  private Spanning machine() {
    return (Spanning) group.machines.get(leader);
  }

  private RaftNode<Applied<Long>> node() {
    return group.nodes.get(leader);
  }

  @Test
  void manyNewKeysEndTheTransaction() {
    for (int key = 0; key < 8 * TickBudget.KEYS; key++) {
      assertThat(machine().total()).isEqualTo(5);
      group.await(group.clientOf(leader).proposeOnce("key " + key, 1L));
    }
    assertThat(machine().total()).isEqualTo(15 + 8 * TickBudget.KEYS);
  }

  @ParameterizedTest
  @CsvSource({"0,3,16", "8,3,5", "8,9,16", "99,13,16"})
  void onlyADatabaseThatAsksForItHoldsMoreThanTwoMebibytes(long asked, long held, long committed) {
    machine().notes.longTransactionBytes = asked << 20;
    machine().heldBytes = held << 20;
    group.await(add(1));
    assertThat(machine().total()).isEqualTo(committed);
  }

  @Test
  void anIdleMemberCommitsWithinTwoTicks() {
    machine().notes.longTransactionBytes = 8 << 20;
    group.await(add(1));
    assertThat(machine().total()).isEqualTo(5);
    group.run(Duration.ofMillis(200));
    assertThat(machine().total()).isEqualTo(16);
  }

  @Test
  void anIdleCommitOnAFullDiskIsReplayed() {
    machine().nextFailure = Fragile.OnDisk.full();
    group.runUntil(() -> machine().total() == 15 && !node().condition().isReopening());
    assertThat(machine().nextFailure).isNull();
    group.assertTotal(15);
  }

  @Test
  void aHaltKeepsTheAnsweredCommandsOfItsTransaction() {
    var _ = add(-1);
    group.runUntil(() -> group.machines.values().stream().allMatch(each -> each.total() == 15));
    group.run(Duration.ofSeconds(1));
    assertThat(group.nodes.values()).allMatch(node -> node.state() == NodeState.FAILED);
    assertThat(group.machines.values()).allMatch(each -> each.total() == 15);
  }

  @Test
  void aReplicaStopsWhenAFlushLosesItsTransaction() {
    machine().nextFailure = new IOException("read-only");
    assertThat(group.failureOf(node().takeSnapshot())).isNotNull();
    assertThat(group.failureOf(add(1))).isNotNull();
    assertThat(group.failureOf(node().terminated())).hasStackTraceContaining("read-only");

    group.crash(leader);
    group.start(leader);
    group.leader();
    group.assertTotal(15);
  }

  @Test
  void aCheckpointUnderLoadHoldsEveryAnsweredCommand() {
    var follower = group.nodes.get(group.follower());
    var replaced = follower.replaceState();
    long total = 15;
    while (!replaced.isDone() || !follower.repairs().isEmpty()) {
      assertThat(++total).isLessThan(5000);
      // The next command is under way before the leader is idle.
      for (var added = add(1); !added.isDone(); ) {
        if (!group.step()) {
          group.tickOnly();
        }
      }
      group.tickOnly();
    }
    assertThat(replaced).isCompleted();
    group.assertTotal(total);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noWaitingReadRunsAfterAFailedCommit(boolean isCorrupt) {
    long next = group.lastCommit() + 1;
    var reads =
        List.of(
            node().readAtLeast(next, machine()::total), node().readAtLeast(next, machine()::total));
    group.jump(Duration.ZERO);
    machine().nextFailure =
        isCorrupt ? new CorruptDataException("bad page", null) : new IOException("read-only");
    var _ = add(1);
    assertThat(reads)
        .allSatisfy(read -> assertThat(group.failureOf(read)).isInstanceOf(RefusedException.class));
  }

  @Test
  void aNewLeadersCallbackSeesEveryAnsweredCommand() {
    long next = group.follower();
    List<Long> seen = new ArrayList<>();
    onLeaderReady = () -> seen.add(group.machines.get(next).total());
    group.await(node().transferLeadership(next));
    group.runUntil(() -> !seen.isEmpty());
    assertThat(seen).containsExactly(15L);
  }
}
