// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.examples.locks.Locks.Release;
import dev.balsa.examples.locks.Locks.Renew;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the machine of docs/3-build/heap-to-database.md. */
@Tag("slow")
class MovePageTest {
  @TempDir Path root;

  private <M extends TypedMachine<Command, Long>> BalsaServer<Command, Long, M> start(
      M machine, String directory, String... more) throws IOException {
    List<String> settings = new ArrayList<>(List.of(more));
    settings.add("--id=1");
    settings.add("--data-dir=" + root.resolve(directory));
    settings.add("--members=1=127.0.0.1:0");
    settings.add("--wal.segment-bytes=1MB");
    settings.add("--node.request-timeout=" + DEADLINE_SECONDS + "s");
    var server = BalsaServer.of(machine).start(settings.toArray(String[]::new));
    awaitSettled(server.group().node());
    return server;
  }

  @Test
  void theRehearsalPasses() {
    var rehearsal =
        Simulation.of(MovedLocks::new, Locks.PROTOCOL.commands(), LocksTest::anyCommand)
            .upgradeFrom(Locks::new);
    rehearsal.seeds(1).clients(2).duration(Duration.ofSeconds(4));
    assertThat(rehearsal.check().toString()).containsPattern("Checked:.*the move to a database");
  }

  @Test
  void theTicketsAndKeysSurviveTheMoveAndARestoreOfAnEarlierBackup() throws Exception {
    Acquire zoe = new Acquire("zoe", "printer", 3600);
    Path backup = root.resolve("before-move.tar");
    long first;
    long second;
    try (var server = start(new Locks(), "data")) {
      first = server.group().proposeOnce("key", zoe).get().value();
      second = server.group().execute(new Acquire("max", "printer", 3600)).get().value();
      server.group().node().backup(BackupWriter.to(backup));
      server.group().node().takeSnapshot().get();
    }
    try (var moved = start(new MovedLocks(), "data");
        var restored =
            start(
                new MovedLocks(),
                "restored",
                "--restore-from=" + backup,
                "--cluster-token=restore-1")) {
      for (var group : List.of(moved.group(), restored.group())) {
        assertThat(group.proposeOnce("key", zoe).get().value()).isEqualTo(first);
        assertThat(group.execute(new Renew("max")).get().value()).isEqualTo(second);
        assertThat(group.execute(new Release("zoe")).get().value()).isEqualTo(first);
        assertThat(group.read(locks -> locks.holder("printer")).get()).isEqualTo(second);
      }
    }
  }
}
