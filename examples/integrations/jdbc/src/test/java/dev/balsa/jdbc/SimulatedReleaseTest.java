// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.TypedSimulation;
import java.net.URI;
import java.time.Duration;
import java.time.LocalDate;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Mistakes in a release that the quick search must find, and correct ones that it must pass. */
@Tag("slow")
class SimulatedReleaseTest {
  private static final String COLUMN = "ALTER TABLE notes ADD COLUMN seen INTEGER";

  static class Notes extends JdbcMachine<String, Long> implements Versioned {
    private final List<String> migration;

    Notes(String... migration) {
      super(
          SqlDatabase.sqlite(),
          Codec.STRING,
          Codec.LONG,
          "CREATE TABLE notes (id INTEGER PRIMARY KEY, body TEXT)");
      this.migration = List.of(migration);
    }

    @Override
    public int supportedVersion() {
      return 1 + migration.size();
    }

    @Override
    public List<Migration> migrations() {
      return IntStream.range(0, migration.size())
          .mapToObj(i -> Migration.sql(i + 2, migration.get(i)))
          .toList();
    }

    @Override
    protected Long apply(String body, long index) {
      return (long) update("INSERT INTO notes (id, body) VALUES (?, ?)", index, body);
    }

    List<Long> after(Object value) {
      return query("SELECT id FROM notes WHERE body > ? ORDER BY id", row -> row.getLong(1), value);
    }
  }

  /** Runs a further statement in each command from this version on. */
  private static Supplier<Notes> release(int since, String statement, String... migrations) {
    return () ->
        new Notes(migrations) {
          @Override
          protected Long apply(String body, long index) {
            if (version() >= since) {
              update(statement);
            }
            return super.apply(body, index);
          }
        };
  }

  private static TypedSimulation<String, Long, Notes> simulation(Supplier<Notes> machines) {
    return Simulation.of(machines, Codec.STRING, chance -> "n" + chance.below(5))
        .failOnWarnings()
        .faults(Faults.none())
        .seeds(1)
        .clients(1)
        .duration(Duration.ofSeconds(2));
  }

  @Test
  void aMissingGuardFailsOnlyWhileTheOldVersionIsDeployed() {
    var unguarded = release(1, "UPDATE notes SET seen = 1", COLUMN, "CREATE TABLE later (n)");

    assertThatThrownBy(simulation(unguarded).fromVersion(1)::checkWithoutFaults)
        .hasMessageContainingAll("no such column", "still at version 1", "fromVersion instead");
    assertThat(simulation(unguarded).fromVersion(1).run(1).violation()).contains("no such column");
    assertThat(simulation(unguarded).fromVersion(2).check().toString())
        .containsPattern("\nChecked: .*the raise");
    assertThat(simulation(unguarded).check().toString())
        .containsPattern("\nNot checked: .*the raise");
  }

  @Test
  void aMigrationThatDrawnRowsRefuseCanBeAllowed() {
    var simulation =
        simulation(() -> new Notes("CREATE UNIQUE INDEX u ON notes (body)"))
            .fromVersion(1)
            .clients(16);
    String name = "the migration to version 2 is refused";

    assertThatThrownBy(simulation::checkWithoutFaults).hasMessageContaining(name);
    assertThat(simulation.allow(name).check().toString())
        .containsPattern("\nNot checked: .*the raise");
  }

  @Test
  void otherRowsBeforeTheRaiseAreFound() {
    String change = "UPDATE notes SET body = upper(body)";

    assertThatThrownBy(
            simulation(release(1, change, COLUMN)).upgradeFrom(Notes::new)::checkWithoutFaults)
        .hasMessageContainingAll("after 2 steps", "different states");
    simulation(release(2, change, COLUMN))
        .fromVersion(1)
        .upgradeFrom(Notes::new)
        .checkWithoutFaults();
  }

  @Test
  void answersAreComparedOnRequest() {
    var simulation =
        simulation(Notes::new)
            .queries(
                (notes, from) ->
                    notes.after(from).stream().sorted(Comparator.reverseOrder()).toList(),
                Codec.STRING);

    assertThatThrownBy(
            simulation.upgradeFrom(Notes::new, Notes::after, Codec.STRING)::checkWithoutFaults)
        .hasMessageContainingAll("query 1", "with the old code");
  }

  @Test
  void aValueThatTheDatabaseCannotHoldIsNoBugButAnUnknownTypeIs() {
    simulation(Notes::new).queries(Notes::after, Codec.of(LocalDate.class)).checkWithoutFaults();

    assertThatThrownBy(
            simulation(Notes::new).queries(Notes::after, Codec.of(URI.class))::checkWithoutFaults)
        .hasMessageContaining("cannot bind");
  }

  @Test
  void nothingIsCalledCheckedOnAnEmptyState() {
    Supplier<Notes> idle =
        () ->
            new Notes() {
              @Override
              protected Long apply(String body, long index) {
                return 0L;
              }
            };

    assertThat(simulation(idle).allow("no command changes the state").check().toString())
        .doesNotContain("Checked:");
  }

  @Test
  void anIndexThatIgnoresCaseMeetsTwoSpellings() {
    Supplier<Notes> unique =
        () ->
            new Notes("CREATE UNIQUE INDEX u ON notes (lower(body)) WHERE lower(body) = 'bob'") {
              @Override
              protected Long apply(String body, long index) {
                update("DELETE FROM notes WHERE body = ?", body);
                return super.apply(body, index);
              }
            };

    assertThatThrownBy(Simulation.of(unique, Codec.STRING).fromVersion(1)::checkWithoutFaults)
        .hasMessageContainingAll("BOB", "refused")
        .hasMessageNotContaining("ask version()");
  }
}
