// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.TypedSimulation;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rehearses the move of a counter per name from the heap to SQLite. */
@Tag("slow")
class SimulatedMoveTest {
  private static final String TABLE = "CREATE TABLE counts (name TEXT PRIMARY KEY, n INTEGER)";

  record State(SortedMap<String, Long> counts) {}

  static final class OnHeap extends TypedStateMachine<String, Long, State> {
    private SortedMap<String, Long> counts = new TreeMap<>();

    OnHeap() {
      super(Codec.STRING, Codec.LONG, Codec.of(State.class));
    }

    @Override
    protected Long apply(String name, long index) {
      return counts.merge(name, 1L, Long::sum);
    }

    @Override
    protected State state() {
      return new State(new TreeMap<>(counts));
    }

    @Override
    protected void restoreState(State state) {
      counts = state.counts();
    }
  }

  static class InSqlite extends JdbcMachine<String, Long> {
    InSqlite() {
      this(TABLE + " WITHOUT ROWID");
    }

    InSqlite(String table) {
      super(SqlDatabase.sqlite(), Codec.STRING, Codec.LONG, table);
    }

    @Override
    protected Long apply(String name, long index) {
      update("INSERT INTO counts VALUES (?, 1) ON CONFLICT DO UPDATE SET n = n + 1", name);
      return count(name);
    }

    long count(String name) {
      return query("SELECT total(n) FROM counts WHERE name = ?", row -> row.getLong(1), name)
          .get(0);
    }

    void insert(String name, long count) {
      update("INSERT INTO counts VALUES (?, ?)", name, count);
    }

    @Override
    protected void importState(DataInputStream state) throws IOException {
      try (state) {
        Codec.of(State.class).read(state).counts().forEach(this::insert);
      }
    }
  }

  /** Does the whole import itself, so that its hidden rowids are not refused. */
  static final class WithRowids extends InSqlite {
    WithRowids() {
      super(TABLE);
    }

    @Override
    protected void importDatabase(DataInputStream state, Map<byte[], byte[]> rows, long index)
        throws Exception {
      importState(state);
      rows.forEach(this::putSessionRow);
      commit(index);
      flush().toCompletableFuture().get();
    }
  }

  private static String anyName(Chance chance) {
    return "name" + chance.below(10);
  }

  static TypedSimulation<String, Long, InSqlite> moveTo(Supplier<InSqlite> machines) {
    return Simulation.of(machines, Codec.STRING, SimulatedMoveTest::anyName)
        .upgradeFrom(OnHeap::new)
        .query(machine -> machine.count("name0"))
        .clients(2)
        .duration(Duration.ofSeconds(4));
  }

  private static String violationOf(Supplier<InSqlite> machines) {
    return moveTo(machines).faults(Faults.none()).run(1).violation();
  }

  @Test
  void aCorrectMovePassesUnderFaults() {
    assertThat(moveTo(InSqlite::new).seeds(1).check().toString())
        .containsPattern("(?m)^Checked:.*the move to a database");
  }

  @Test
  void membersImportAtDifferentIndexes() {
    List<String> trace = new ArrayList<>();
    var result = moveTo(InSqlite::new).faults(Faults.none()).trace(trace::add).run(5);

    assertThat(result.violation()).isNull();
    assertThat(
            trace.stream()
                .filter(line -> line.contains(" import "))
                .map(line -> line.substring(line.indexOf("index"))))
        .hasSize(3)
        .doesNotHaveDuplicates();
  }

  @Test
  void anImportThatLosesDataIsReportedWithTheRows() {
    Supplier<InSqlite> forgetful =
        () ->
            new InSqlite() {
              @Override
              void insert(String name, long count) {
                super.insert(name, 0);
              }
            };
    assertThatThrownBy(moveTo(forgetful)::checkWithoutFaults)
        .hasMessageContainingAll("after 1 step", "has imported another state");
    assertThat(violationOf(forgetful))
        .contains("has imported another state", "only after the import: ", "counts|name=name");
  }

  @Test
  void aDifferentResultIsReported() {
    Supplier<InSqlite> offByOne =
        () ->
            new InSqlite() {
              @Override
              protected Long apply(String name, long index) {
                return super.apply(name, index) - 1;
              }
            };
    assertThat(violationOf(offByOne)).contains("gave 1", "with the old code", "0 on the new code");
  }

  @Test
  void hiddenRowidsThatDifferAreReported() {
    assertThat(violationOf(WithRowids::new)).contains("canonicalState() differs", "hidden rowids");
  }

  @Test
  void aRefusedImportIsReportedWithItsRemedy() {
    assertThat(violationOf(() -> new InSqlite(TABLE)))
        .contains("failed in the import of a snapshot", "WITHOUT ROWID");
  }

  @Test
  void aMoveBackToTheHeapIsRefused() {
    var simulation = Simulation.of(OnHeap::new, Codec.STRING, SimulatedMoveTest::anyName);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> simulation.upgradeFrom(InSqlite::new))
        .withMessageContaining("only the old machine has a database");
  }
}
