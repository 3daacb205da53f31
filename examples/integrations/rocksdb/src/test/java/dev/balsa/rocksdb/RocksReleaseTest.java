// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.kit.TestMachine;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rocksdb.RocksDBException;

/** Copies of earlier releases that share one RocksDB. */
@Tag("slow")
class RocksReleaseTest {
  /** Each value shows which release's code has written it. */
  static class Stamps extends RocksMachine<String, String> implements Timed, Versioned {
    private static final byte[] TIMER = "timer".getBytes(UTF_8);

    private final int release;
    private int closes;

    Stamps(int release) {
      super(Codec.STRING, Codec.STRING);
      this.release = release;
    }

    Stamps until(Stamps copy) {
      runUntil(release, copy);
      return this;
    }

    Stamps withoutCopy() {
      runsFrom(release);
      return this;
    }

    @Override
    public int supportedVersion() {
      return release;
    }

    @Override
    public List<Migration> migrations() {
      return release < 2 ? List.of() : List.of(Migration.of(2, () -> stamp("migration")));
    }

    @Override
    protected String aroundCommand(Callable<String> command) throws Exception {
      return super.aroundCommand(command) + " within " + release;
    }

    @Override
    protected String apply(String key, long index) throws RocksDBException {
      stamp(key);
      if (key.equals("reject")) {
        throw RejectedException.of("by-" + release, "after a write");
      }
      return rows().size() + " keys by " + release;
    }

    private void stamp(String key) throws RocksDBException {
      put(key.getBytes(UTF_8), String.valueOf(release).getBytes(UTF_8));
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return Optional.ofNullable(get(TIMER)).map(value -> Instant.EPOCH);
    }

    @Override
    public void onTime(Instant now) throws RocksDBException {
      delete(TIMER);
      stamp("fired");
    }

    List<String> rows() {
      return scan(new byte[0], 100).stream()
          .map(row -> new String(row.getKey(), UTF_8) + ":" + new String(row.getValue(), UTF_8))
          .toList();
    }

    @Override
    public void close() {
      closes++;
      super.close();
    }
  }

  private static Stamps chain() {
    return new Stamps(3).until(new Stamps(2).until(new Stamps(1)));
  }

  @Test
  void commandsTimersAndMigrationsRunInTheReleaseOfTheirVersion() {
    try (var log = new CapturedLog();
        var test = TestMachine.start(Codec.STRING, () -> new Stamps(1))) {
      test.apply("a");
      test.restart(RocksReleaseTest::chain);
      assertThat(test.apply("timer")).isEqualTo("2 keys by 1 within 1");
      assertThatThrownBy(() -> test.apply("reject")).hasMessageContaining("by-1");
      test.advance(Duration.ofSeconds(1));
      test.raiseVersion(3);
      assertThat(test.apply("b")).isEqualTo("4 keys by 3 within 3");
      assertThat(test.read(Stamps::rows)).containsExactly("a:1", "b:3", "fired:1", "migration:2");
      assertThat(log.text())
          .containsPattern("group 1: the migration to application version 2 took \\d+ ms");
    }
  }

  @Test
  void aNewGroupRunsTheMigrationOfADeletedReleaseInTheOldestCopy() {
    try (var test =
        TestMachine.start(Codec.STRING, () -> new Stamps(4).until(new Stamps(3).withoutCopy()))) {
      assertThat(test.read(Stamps::rows)).containsExactly("migration:3");
    }
  }

  @Test
  void oldRowsAreMigratedOnlyByTheReleaseOfTheMigration() {
    try (var test = TestMachine.start(Codec.STRING, () -> new Stamps(1))) {
      test.apply("a");
      test.restart(() -> new Stamps(3).withoutCopy());
      assertThatThrownBy(() -> test.raiseVersion(3))
          .hasMessageContaining("deploy one that has the copy of that release");

      // As if a leader with the copy had logged the raise.
      byte[] raise = TypedControl.find(test.node()).orElseThrow().versionEntry(3);
      var _ = RunningNode.of(test.node()).proposeChecked(CheckedEntry.of(raise));
      assertThatThrownBy(() -> test.apply("b"))
          .hasStackTraceContaining("start the build that the group ran at version 2");
      test.restart(RocksReleaseTest::chain);
      assertThat(test.read(Stamps::rows)).contains("a:1", "migration:2");
    }
  }

  @Test
  void closingTheOwnerClosesTheCopy() {
    Stamps copy = new Stamps(1);
    TestMachine.start(Codec.STRING, () -> new Stamps(2).until(copy)).close();
    assertThat(copy.closes).isEqualTo(1);
  }

  @Test
  void aMachineThatOverridesAHookOfItsDatabaseIsRefused() {
    Stamps opening =
        new Stamps(1) {
          @Override
          protected long openDatabase(MachineContext context) throws IOException, RocksDBException {
            return Math.max(0, super.openDatabase(context));
          }
        };
    Stamps committing =
        new Stamps(2) {
          @Override
          protected void commit(long index) throws RocksDBException {
            super.commit(Math.max(0, index));
          }
        };
    assertThatThrownBy(() -> new Stamps(2).until(opening))
        .hasMessageContaining("overrides openDatabase");
    assertThatThrownBy(() -> committing.until(new Stamps(1)))
        .hasMessageContaining("overrides commit");
  }
}
