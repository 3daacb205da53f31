// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.contract.LogEngineContract;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.wal.LazyEngine.Deferred;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The contract fails an engine that needs a clean close, with only create and reopen supplied. */
class ContractFindsLossTest {
  private static final String ENTRIES_TEST = "entriesSurviveACrash";

  @TempDir Path parent;

  @ParameterizedTest
  @CsvSource({
    "BOOTSTRAP, bootstrapSurvivesACrash",
    "ENTRIES, entriesSurviveACrash",
    "SUBMISSION, aSubmittedBatchSurvivesACrash",
    "HARD_STATE, termAndVoteSurviveACrash",
    "TRUNCATION, truncationSurvivesACrash",
    "COMPACTION, compactionSurvivesACrashAfterTheNextSyncedWrite",
    "RESET, resetSurvivesACrash",
    "CREATED_SNAPSHOT, aCreatedSnapshotSurvivesACrash",
    "RECEIVED_SNAPSHOT, aReceivedSnapshotSurvivesACrash",
    "DELETION, deletionSurvivesACrash",
    "DIRECTORY_STATE, directoryStateSurvivesACrash"
  })
  void aWriteThatWaitsForCloseFails(Deferred deferred, String test) throws Throwable {
    // The control: after a clean close, this engine has lost nothing.
    new OnSimulatedDisk(deferred) {
      @Override
      protected LogEngine reopenAfterCrash(LogEngine running) throws IOException {
        return reopen(running);
      }
    }.run(test);

    assertFindsLoss(new OnFiles(parent, deferred), test);
    assertFindsLoss(new OnSimulatedDisk(deferred), test);
  }

  @Test
  void reopenMayCastItsArgument() throws Throwable {
    class Casting extends OnFiles {
      Casting(Deferred deferred) throws IOException {
        super(parent, deferred);
      }

      @Override
      protected LogEngine reopen(LogEngine running) throws IOException {
        return super.reopen(LazyEngine.class.cast(running));
      }
    }
    new Casting(Deferred.NOTHING).run(ENTRIES_TEST);
    assertFindsLoss(new Casting(Deferred.ENTRIES), ENTRIES_TEST);
  }

  @Test
  void aCrashThatCannotBeSimulatedFailsWithTheRemedy() {
    Suite closesAnotherReference =
        new OnSimulatedDisk(Deferred.ENTRIES) {
          @Override
          protected LogEngine reopen(LogEngine running) throws IOException {
            return super.reopen(opened);
          }
        };
    Suite locksFilesOutsideTempDirFields =
        new Suite(Deferred.NOTHING) {
          @Override
          WalConfig config() {
            return WalConfig.of(parent.resolve("wal"));
          }
        };
    for (Suite suite : List.of(closesAnotherReference, locksFilesOutsideTempDirFields)) {
      assertThatThrownBy(() -> suite.run(ENTRIES_TEST))
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("override reopenAfterCrash");
    }
  }

  private static void assertFindsLoss(Suite suite, String test) {
    assertThatThrownBy(() -> suite.run(test))
        .isInstanceOf(AssertionError.class)
        .hasMessageNotContaining("reopenAfterCrash");
  }

  private abstract static class Suite extends LogEngineContract {
    private final Deferred deferred;
    LogEngine opened;

    Suite(Deferred deferred) {
      this.deferred = deferred;
    }

    abstract WalConfig config();

    @Override
    protected LogEngine create() throws IOException {
      WalConfig config = config().withSegmentBytes(64 << 10);
      opened = new LazyEngine(Wal.openOrFormat(config, 5, 1, new Random(1)), deferred);
      return opened;
    }

    @Override
    protected LogEngine reopen(LogEngine running) throws IOException {
      running.close();
      return create();
    }

    /** Runs one test of the contract, as JUnit does. */
    void run(String test) throws Throwable {
      call("start");
      try {
        call(test);
      } finally {
        call("stop");
      }
    }

    private void call(String name) throws Throwable {
      Method method = LogEngineContract.class.getDeclaredMethod(name);
      method.setAccessible(true);
      try {
        method.invoke(this);
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
    }
  }

  private static class OnFiles extends Suite {
    @TempDir Path directory;

    OnFiles(Path parent, Deferred deferred) throws IOException {
      super(deferred);
      directory = Files.createTempDirectory(parent, "suite");
    }

    @Override
    WalConfig config() {
      return WalConfig.of(directory.resolve("wal"));
    }
  }

  private static class OnSimulatedDisk extends Suite {
    private final SimulatedFileSystem disk = new SimulatedFileSystem();

    OnSimulatedDisk(Deferred deferred) {
      super(deferred);
    }

    @Override
    WalConfig config() {
      return WalConfig.of(Path.of("/data/wal"), disk);
    }

    @Override
    protected LogEngine reopen(LogEngine running) throws IOException {
      running.close();
      disk.crash(CrashMode.LOSE_ALL, new Random(1));
      return create();
    }
  }
}
