// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LostSessionTableTest {
  private static final long RECOVERED = new Founding(1, 1).successor(2, 1).index();

  @TempDir private Path root;

  private record Context(long clusterId, long group, MemberId member, Path directory)
      implements MachineContext {}

  private Total.Durable open(long incarnation) throws IOException {
    Total.Durable machine = new Total.Durable(root.resolve("db"));
    machine.open(new Context(1, 1, new MemberId(1, incarnation), root.resolve("data")));
    return machine;
  }

  private void storeWithoutRows(long index) throws IOException {
    Files.write(
        root.resolve("db"), Total.Durable.CONTENTS.encode(new Total.Contents(index, 0, Map.of())));
  }

  @BeforeEach
  void applyTheFirstKeyAtIndexTwo() throws IOException {
    Log log = new Log(open(1));
    log.apply(new Operation.Plain(Log.amount(1)));
    log.apply(new Operation.Keyed("a", Log.amount(1)));
  }

  @Test
  void aDatabaseThatHadRowsDoesNotOpenWithoutThem() throws IOException {
    storeWithoutRows(2);
    assertThatThrownBy(() -> open(1))
        .hasMessageContainingAll("no rows at index 2", "replace this member");
  }

  @Test
  void aCheckpointWithoutRowsIsNotInstalledOverAnEmptiedDatabase() throws IOException {
    Total.Durable machine = open(1);
    storeWithoutRows(9);
    assertThatThrownBy(() -> machine.install(root, 9)).hasMessageContaining("no rows at index 9");
  }

  @Test
  void aCrashBeforeTheFirstRowWasFlushedIsNoLoss() throws IOException {
    storeWithoutRows(1);
    assertThat(open(1).committed.index()).isEqualTo(1);
  }

  @Test
  void aRestoredStateFromBeforeTheFirstRowInstallsAndReopens() throws IOException {
    Total.Durable machine = open(1);
    storeWithoutRows(RECOVERED);
    machine.install(root, RECOVERED);
    assertThat(open(1).committed.index()).isEqualTo(RECOVERED);
  }

  @Test
  void rowsThatSurvivedARecoveryAreStillRequired() throws IOException {
    Log log = new Log(open(1));
    log.apply(new Operation.Keyed("b", Log.amount(1)));
    log.index = RECOVERED;
    log.apply(new Operation.Plain(Log.amount(1)));
    storeWithoutRows(RECOVERED + 1);
    assertThatThrownBy(() -> open(1)).hasMessageContaining("no rows at index " + (RECOVERED + 1));
  }

  @Test
  void anotherLogProvesNothing() throws IOException {
    storeWithoutRows(5);
    assertThat(open(2).committed.index()).isEqualTo(5);
  }

  @Test
  void aLogThatPassesTheIndexWithoutRowsOverridesTheFile() throws IOException {
    Log log = new Log(open(1));
    log.index = 4;
    log.apply(new Operation.Plain(Log.amount(1)));
    storeWithoutRows(5);
    assertThat(open(1).committed.index()).isEqualTo(5);
  }
}
