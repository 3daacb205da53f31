// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.visits;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.visits.Visits.Command;
import dev.balsa.examples.visits.Visits.Forget;
import dev.balsa.examples.visits.Visits.Visit;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.kit.TestMachine;
import dev.balsa.remote.RemoteClient;
import dev.balsa.server.BalsaServer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the SQL example of docs/3-build/databases.md. */
@Tag("slow")
class VisitsPageTest {
  private static final Duration DAY = Duration.ofDays(1);

  private static final class NewVisits extends Visits implements Versioned {
    NewVisits() {
      runUntil(2, new Visits());
    }

    @Override
    public int supportedVersion() {
      return 2;
    }

    @Override
    public List<Migration> migrations() {
      return List.of(
          Migration.sql(
              2,
              "ALTER TABLE users ADD COLUMN login VARCHAR",
              "UPDATE users SET login = LOWER(name)",
              "CREATE UNIQUE INDEX one_login ON users (login)"));
    }

    @Override
    long count(Visit visit) {
      long count = super.count(visit);
      update("UPDATE users SET login = LOWER(name) WHERE name = ?", visit.user());
      return count;
    }
  }

  @Test
  void servesARemoteClient(@TempDir Path directory) throws Exception {
    var settings =
        Map.of(
            "id",
            1,
            "data-dir",
            directory,
            "members",
            "1=127.0.0.1:0",
            "remote.bind",
            "127.0.0.1:0",
            "wal.segment-bytes",
            "1MB",
            "node.request-timeout",
            DEADLINE_SECONDS + "s");
    try (var server =
            BalsaServer.of(Visits.PROTOCOL, new Visits(), Visits::visits).start(settings);
        var client =
            RemoteClient.builder(server.remoteAddress()).timeout(DEADLINE).build(Visits.PROTOCOL)) {
      awaitSettled(server.group().node());
      client.execute(new Visit("alice", DAY)).get();
      assertThat(client.execute(new Visit("alice", DAY)).get().value()).isEqualTo(2);
      assertThat(client.query("alice").get()).isEqualTo(2);
      client.execute(new Forget("alice")).get();
      assertThat(client.query("alice").get()).isZero();
    }
  }

  @Test
  void aStayEndsAndOneOutOfRangeIsRejected() {
    try (var visits = TestMachine.start(Visits.PROTOCOL.commands(), Visits::new)) {
      for (Duration stay : List.of(DAY.negated(), Duration.ofSeconds(Long.MAX_VALUE))) {
        assertThatThrownBy(() -> visits.apply(new Visit("alice", stay)))
            .isInstanceOfSatisfying(
                RejectedException.class, e -> assertThat(e.code()).isEqualTo("stay"));
      }
      visits.apply(new Visit("alice", DAY));
      Optional<Instant> during = visits.read(Visits::nextDeadline);
      visits.advance(DAY);
      Optional<Instant> after = visits.read(Visits::nextDeadline);
      assertThat(during).isPresent();
      assertThat(after).isEmpty();
    }
  }

  @Test
  void theMigrationBackfillsAndThenEnforcesItsKey() {
    try (var visits = TestMachine.start(Visits.PROTOCOL.commands(), Visits::new)) {
      visits.apply(new Visit("Alice", DAY));
      visits.restart(NewVisits::new);
      visits.raiseVersion(2);
      assertThatThrownBy(() -> visits.apply(new Visit("ALICE", DAY)))
          .hasMessageContaining("one_login");
    }
  }

  @Test
  void survivesFaults() {
    Simulation.of(Visits::new, Visits.PROTOCOL.commands(), VisitsPageTest::anyCommand)
        .query(visits -> visits.visits("user-0"))
        .failOnWarnings()
        .duration(Duration.ofSeconds(10))
        .seeds(1)
        .check();
  }

  private static Command anyCommand(Chance chance) {
    String user = "user-" + chance.below(3);
    return chance.oneIn(4)
        ? new Forget(user)
        : new Visit(user, Duration.ofMillis(chance.between(1, 500)));
  }
}
