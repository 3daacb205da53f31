// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static dev.balsa.rocksdb.ScriptMachine.keyed;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Env;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileManager;

/** A transaction that spans batches. */
class RocksTransactionTest {
  private static final long LIMIT = 10_000;

  @TempDir private Path root;

  /** Has committed a=1 at index 2, and leaves later batches open. */
  private ScriptMachine open(ScriptMachine machine) throws IOException {
    machine.openIn(root.resolve("db"), false);
    machine.applyAll(List.of(ScriptMachine.SETTINGS, keyed("first", "put,a,1")));
    machine.transactions().commitAbove(LIMIT);
    return machine;
  }

  private ScriptMachine open() throws IOException {
    return open(new ScriptMachine(options -> {}));
  }

  private static void apply(ScriptMachine machine, String script) {
    machine.applyAll(List.of(keyed("key " + machine.index, script)));
  }

  @Test
  void readsSeeOpenBatchesButNotARejectedCommand() throws Exception {
    try (ScriptMachine machine = open()) {
      apply(machine, "put,b,2;delete,a");
      apply(machine, "put,a,3;put,b,4;delete,b;put,c,5;reject");

      assertThat(machine.transactions().uncommittedBytes()).isPositive();
      assertThat(machine.run("get,a;get,b;get,c;scan,")).isEqualTo("[none, 2, none, b=2]");
    }
  }

  @Test
  void atLevel9ARetryFindsItsKeyInTheOpenBatchesAndInTheDatabase() throws Exception {
    try (ScriptMachine machine = open()) {
      machine.applyAll(List.of(new byte[] {1, 17, 0, 0, 0, 9}));
      machine.flush().toCompletableFuture().join();
      List<byte[]> retries = List.of(keyed("first", "put,a,1"), keyed("second", "put,a,2"));
      assertThat(machine.applyAll(retries)).map(Applied::isDuplicate).containsExactly(true, false);
      assertThat(machine.applyAll(retries)).allMatch(Applied::isDuplicate);

      machine.flush().toCompletableFuture().join();
      machine.reopenAfterFailure();
      assertThat(TypedControl.find(machine).orElseThrow().keepsKeysInDatabase()).isTrue();
      assertThat(machine.applyAll(retries)).allMatch(Applied::isDuplicate);
    }
  }

  @Test
  void aSubclassMayRejectACommandAfterApplyHasReturned() throws Exception {
    ScriptMachine checking =
        new ScriptMachine(options -> {}) {
          @Override
          protected String aroundCommand(Callable<String> command) throws Exception {
            String result = super.aroundCommand(command);
            if (get("forbidden".getBytes(UTF_8)) != null) {
              throw RejectedException.of("invariant", "the key is forbidden");
            }
            return result;
          }
        };
    try (ScriptMachine machine = open(checking)) {
      apply(machine, "put,b,2");
      apply(machine, "put,b,3;put,b,4;put,forbidden,1");

      assertThat(machine.run("scan,")).isEqualTo("[a=1, b=2]");
    }
  }

  @Test
  void aFailedBatchIsNeverFlushedAndReopeningDropsTheWholeTransaction() throws Exception {
    try (ScriptMachine machine = open()) {
      apply(machine, "put,a,2");
      assertThatThrownBy(() -> machine.applyAll(List.of(keyed("b", "put,b,1"), new byte[0])))
          .hasMessageContaining("not decode");

      assertThat(machine.flush()).isCompletedWithValue(2L);
      assertThat(machine.reopenAfterFailure()).isEqualTo(2);
      assertThat(machine.run("scan,")).isEqualTo("[a=1]");
    }
  }

  @Test
  void flushesCheckpointsViewsAndDescriptionsIncludeOpenBatches() throws Exception {
    try (ScriptMachine machine = open();
        ScriptMachine other = new ScriptMachine(options -> {}).openIn(root.resolve("o"), false)) {
      apply(machine, "put,a,2");
      assertThat(machine.flush()).isCompletedWithValue(3L);

      apply(machine, "put,a,3");
      machine.checkpoint(root.resolve("checkpoint"));
      other.install(root.resolve("checkpoint"), 4);
      other.index = 4;
      assertThat(other.run("get,a")).isEqualTo("[3]");

      apply(machine, "put,a,4");
      apply(other, "put,a,4");
      assertThat(ScriptMachine.bytesOf(machine.canonicalState()))
          .isEqualTo(ScriptMachine.bytesOf(other.canonicalState()));

      apply(machine, "put,a,5");
      apply(other, "put,a,5");
      assertThat(machine.describeState()).isEqualTo(other.describeState());
    }
  }

  @Test
  void onlyTheLatestValuesCountAndTheLimitCommits() throws Exception {
    String value = "x".repeat(4000);
    try (ScriptMachine machine = open()) {
      for (int i = 0; i < 4; i++) {
        apply(machine, "put,a," + value);
      }
      apply(machine, "put,b," + value + ";reject");
      assertThat(machine.transactions().uncommittedBytes()).isBetween(4000L, 7999L);

      apply(machine, "put,b," + value + ";put,c," + value);
      assertThat(machine.transactions().uncommittedBytes()).isZero();
      assertThat(machine.reopenAfterFailure()).isEqualTo(machine.index);
    }
  }

  @Test
  void aCommandThatOutgrowsTheHeapLimitIsUndoneOrStoredWhole() throws Exception {
    List<Long> heapBytes = new ArrayList<>();
    class Large extends ScriptMachine {
      Large() {
        super(options -> {});
      }

      @Override
      protected String apply(String script, long index) throws RocksDBException {
        String[] halves = script.split(";grow;", -1);
        if (halves.length == 2) {
          run(halves[0]);
          put(new byte[] {'z'}, new byte[PendingWrites.MAX_HEAP_BYTES]);
          heapBytes.add(openTransactionBytes());
        }
        return run(halves[halves.length - 1]);
      }
    }
    try (ScriptMachine machine = open(new Large())) {
      apply(machine, "put,k1,1;put,k2,2;put,k3,3;delete,a");
      var results =
          machine.applyAll(
              List.of(
                  keyed("1", "put,a,9;put,k1,9;delete,k2;put,k0,9;grow;put,k3,9;reject"),
                  keyed("2", "get,a;get,z;scan,k;put,k4,4;delete,k1"),
                  keyed("3", "put,k2,9;reject"),
                  keyed("4", "reject"),
                  keyed("5", "scan,k")));
      assertThat(results.get(1).value()).isEqualTo("[none, none, k1=1, k2=2, k3=3]");
      assertThat(results.get(4).value()).isEqualTo("[k2=2, k3=3, k4=4]");

      results = machine.applyAll(List.of(keyed("6", "delete,k2;put,k3,6;grow;scan,k;get,k4")));
      assertThat(results.get(0).value()).isEqualTo("[k3=6, k4=4, 4]");

      assertThat(heapBytes).containsExactly(Long.MAX_VALUE, Long.MAX_VALUE);
      assertThat(machine.reopenAfterFailure()).isEqualTo(machine.index);
      assertThat(machine.run("get,a;scan,k")).isEqualTo("[none, k3=6, k4=4]");
      assertThat(machine.get(new byte[] {'z'}).length).isEqualTo(PendingWrites.MAX_HEAP_BYTES);
    }
  }

  @Test
  void aReadThatOutlastsALargeTransactionSeesTheDatabase() throws Exception {
    RocksDB.loadLibrary();
    byte[] key = {'d', 'k'};
    try (RocksDB db = RocksDB.open(root.toString())) {
      PendingWrites writes = new PendingWrites();
      writes.put(key, new byte[] {7});
      writes.put(new byte[] {'z'}, new byte[PendingWrites.MAX_HEAP_BYTES]);
      writes.writeTo(db);
      writes.release();

      assertThat(writes.get(db, key)).containsExactly(7);
      assertThat(writes.scan(db::newIterator, key, new byte[] {'e'}, 5, () -> {})).hasSize(1);
    }
  }

  @Test
  void aFullDiskFailsTheCommitAndTheBatchesAfterIt() throws Exception {
    RocksDB.loadLibrary();
    try (SstFileManager space = new SstFileManager(Env.getDefault());
        ScriptMachine machine = open(new ScriptMachine(o -> o.setSstFileManager(space)))) {
      space.setMaxAllowedSpaceUsage(1);
      assertThatThrownBy(() -> machine.checkpoint(root.resolve("checkpoint")))
          .isInstanceOf(TransientStorageException.class);
      apply(machine, "put,a,2");

      assertThatThrownBy(() -> machine.flush().toCompletableFuture().join())
          .hasCauseInstanceOf(TransientStorageException.class);
      assertThatThrownBy(() -> machine.applyAll(List.of(ScriptMachine.SETTINGS)))
          .hasCauseInstanceOf(RocksDBException.class);
      space.setMaxAllowedSpaceUsage(0);
      assertThat(machine.reopenAfterFailure()).isEqualTo(2);
    }
  }

  @Test
  void anOverrideOfCommitIsCalledForEachBatch() throws Exception {
    List<Long> commits = new ArrayList<>();
    class Observed extends ScriptMachine {
      Observed() {
        super(options -> {});
      }

      @Override
      protected void commit(long last) throws RocksDBException {
        super.commit(last);
        commits.add(last);
      }
    }
    try (ScriptMachine machine = open(new Observed() {})) {
      apply(machine, "put,a,2");
      apply(machine, "put,a,3");
    }
    assertThat(commits).containsExactly(2L, 3L, 4L);
  }

  @Test
  void theCallerMayChangeItsArrays() throws Exception {
    try (ScriptMachine machine = open()) {
      byte[] key = {'k'};
      byte[] value = {'v'};
      machine.put(key, value);
      value[0] = 'x';
      machine.get(key)[0] = 'y';
      machine.scan(key, 1).get(0).getValue()[0] = 'z';
      key[0] = 'l';

      assertThat(machine.run("get,k")).isEqualTo("[v]");
    }
  }

  @Test
  @Tag("slow")
  void anotherThreadSeesEveryAppliedCommandAcrossCommits() throws Exception {
    int commands = 3000;
    AtomicInteger applied = new AtomicInteger(-1);
    try (ScriptMachine machine = open()) {
      machine.transactions().commitAbove(1000);
      CompletableFuture<?> reader =
          CompletableFuture.runAsync(
              () -> {
                for (int last = -1; last < commands - 1; last = applied.get()) {
                  byte[] key = ("k" + last + ".").getBytes(UTF_8);
                  assertThat(machine.scan(key, 1)).hasSize(last < 0 ? 0 : 1);
                  assertThat(machine.get(key) != null).isEqualTo(last >= 0);
                }
              });
      try {
        for (int i = 0; i < commands; i++) {
          apply(machine, "put,k" + i + ".,v");
          applied.set(i);
        }
      } finally {
        applied.set(commands);
        reader.join();
      }
    }
  }
}
