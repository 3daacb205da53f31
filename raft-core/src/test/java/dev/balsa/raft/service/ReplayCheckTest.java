// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.ReopenTest.plain;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.replay.ReplayCheck;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica stops instead of storing a replay that differs from the first run. */
class ReplayCheckTest {
  private static final String DIFFERS = "gave another result or other writes";

  @TempDir Path directory;
  private Group group;

  /** Adds a number that it keeps in a field, and that a new object derives from the total. */
  private static final class Cached extends Total.Durable {
    private final boolean isShownInResult;
    private long next = -1;
    boolean failsCommit;
    boolean failsWrite;

    Cached(Path file, boolean isShownInResult) {
      super(file);
      this.isShownInResult = isShownInResult;
    }

    @Override
    protected Long apply(Long amount, long index) {
      if (amount < 0) {
        throw new IllegalStateException("a bug");
      }
      long before = super.apply(0L, index);
      next = (next < 0 ? before : next) + 1;
      if (!isShownInResult) {
        recordWriteForReplay("total", next);
      }
      if (failsWrite) {
        failsWrite = false;
        throw new IllegalStateException(Fragile.OnDisk.full());
      }
      super.apply(next - before, index);
      return isShownInResult ? next : 0;
    }

    @Override
    protected void commit(long index) {
      if (failsCommit) {
        failsCommit = false;
        throw new IllegalStateException(Fragile.OnDisk.full());
      }
      super.commit(index);
    }

    @Override
    protected long openDatabase(MachineContext context) throws IOException {
      if (!Files.exists(file)) {
        flush().toCompletableFuture().join();
      }
      return super.openDatabase(context);
    }

    @Override
    protected long reopenDatabaseAfterFailure() throws IOException {
      return super.openDatabase(null);
    }
  }

  private void start(Function<Long, Total> machines) {
    group =
        new Group(
            directory,
            machines,
            RaftHost.supportedFeatureLevel(),
            NodeOptions.builder().strict(true).build());
  }

  private void startCached(boolean isShownInResult) {
    start(id -> new Cached(directory.resolve("db" + id), isShownInResult));
  }

  private RaftNode<Applied<Long>> node(long id) {
    return group.nodes.get(id);
  }

  private void propose(long amount) {
    var _ = node(group.leader()).propose(plain(amount));
    group.run(Duration.ofSeconds(2));
  }

  private void skip() {
    group.await(node(1).skipEntry(node(1).haltedEntry().orElseThrow().index(), Set.of()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void skipDoesNotRenumberAnsweredCommands(boolean isShownInResult) {
    startCached(isShownInResult);
    propose(1);
    propose(1);
    propose(-1);

    skip();

    group.run(Duration.ofSeconds(2));
    for (long id : Group.IDS) {
      assertThat(node(id).haltedEntry().orElseThrow().failure()).contains(DIFFERS);
      assertThat(group.machines.get(id).total()).isZero();
    }
    group.restartAll();
    group.assertTotal(2);
  }

  @Test
  void replicaThatNeededNoReplayServesWithTheVotesOfTheOthers() {
    startCached(true);
    long id = group.follower();
    propose(1);
    group.await(node(id).takeSnapshot());
    propose(-1);

    skip();

    group.runUntil(() -> node(id).readyTerm() > 0);
    assertThat(group.await(group.clientOf(id).propose(1L)).value()).isEqualTo(2);
    assertThat(node(id % 3 + 1).state()).isEqualTo(NodeState.FAILED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void passingFaultStopsOnlyTheReplicaThatReplays(boolean isInCommit) {
    startCached(false);
    long id = group.follower();
    Cached machine = (Cached) group.machines.get(id);
    machine.failsCommit = isInCommit;
    machine.failsWrite = !isInCommit;

    propose(1);

    assertThat(group.failureOf(node(id).terminated())).hasMessageContaining(DIFFERS);
    assertThat(machine.committed.total()).isZero();
    assertThat(node(group.leader()).state()).isEqualTo(NodeState.RUNNING);
    group.crash(id);
    group.start(id);
    group.assertTotal(1);
  }

  /** Once gives a wrong result, because its storage fails during the command. */
  private static final class Faulty extends Total.Durable {
    private final boolean reports;
    private MachineContext context;
    private boolean hasFailed;
    boolean fails;

    Faulty(Path file, boolean reports) {
      super(file);
      this.reports = reports;
    }

    @Override
    protected Long apply(Long amount, long index) {
      if (!fails) {
        return super.apply(amount, index);
      }
      fails = false;
      hasFailed = !reports;
      if (reports) {
        context.reportFailure(Fragile.OnDisk.full());
      }
      return -1L;
    }

    @Override
    protected boolean hasDatabaseFailed() {
      return hasFailed;
    }

    @Override
    protected void commit(long index) {
      if (hasFailed) {
        throw new IllegalStateException(Fragile.OnDisk.full());
      }
      super.commit(index);
    }

    @Override
    protected long openDatabase(MachineContext context) throws IOException {
      this.context = context;
      flush().toCompletableFuture().join();
      return 0;
    }

    @Override
    protected long reopenDatabaseAfterFailure() throws IOException {
      hasFailed = false;
      return super.openDatabase(context);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void resultThatAStorageFaultHasSpoiledIsNotCompared(boolean reports) {
    start(id -> new Faulty(directory.resolve("db" + id), reports));
    propose(1);
    ((Faulty) group.machines.get(group.follower())).fails = true;

    propose(10);

    group.assertTotal(11);
  }

  @Test
  void inMemoryFieldThatASnapshotLacksIsFound() {
    start(
        id ->
            new Fragile.InMemory(false) {
              private long calls;

              @Override
              protected Long apply(Long amount, long index) {
                super.apply(amount, index);
                return ++calls;
              }
            });
    group.await(group.clientOf(1).proposeOnce("key", 1L));
    propose(-1);

    skip();

    assertThat(group.failureOf(node(1).terminated())).hasMessageContaining(DIFFERS);
  }

  private static void run(ReplayCheck check, long index, Object... writes) {
    check.beginEntry();
    for (Object write : writes) {
      check.onWrite(new Object[] {write});
    }
    check.endEntry(index);
  }

  @Test
  void orderOfWritesAndIdentityOfValuesDoNotCount() {
    ReplayCheck check = new ReplayCheck();
    check.keep(0, 0);
    run(check, 7, "a", new byte[] {1}, new Object(), Map.of());

    run(check, 7, new Object(), Map.of(), new byte[] {1}, "a");

    assertThatThrownBy(() -> run(check, 7, "a", new byte[] {2}, new Object(), Map.of()))
        .hasMessageContaining("index 7 " + DIFFERS);
  }

  @Test
  void onlyTheKeptEntriesAreCompared() {
    ReplayCheck check = new ReplayCheck();
    check.keep(0, 0);
    for (long index = 1; index <= 5; index++) {
      run(check, index, "first");
    }

    check.keep(2, 4);
    check.keep(3, 4); // the entries since the snapshot before the last one stay

    for (long index : new long[] {1, 2, 4, 5}) {
      run(check, index, "second");
    }
    assertThatThrownBy(() -> run(check, 3, "second")).hasMessageContaining(DIFFERS);
  }

  @Test
  void oldestEntriesAreForgottenAtTheBound() {
    ReplayCheck check = new ReplayCheck();
    check.keep(0, 0);
    long last = ReplayCheck.MAX_ENTRIES + 1;
    for (long index = 1; index <= last; index++) {
      run(check, index);
    }

    run(check, 1, "other");

    assertThatThrownBy(() -> run(check, last - 1000, "other")).hasMessageContaining(DIFFERS);
    run(check, 1L << 46); // the first index after a recovery
  }
}
