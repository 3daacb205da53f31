// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.contract.ManualCluster;
import dev.balsa.contract.MoveContract;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import java.io.DataInputStream;
import java.sql.PreparedStatement;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The move from the heap, on SQLite and on H2. */
abstract class SqlMoveContract extends MoveContract {
  private final SqlDatabase database;

  /** What follows the columns in a CREATE TABLE. */
  private final String tableOptions;

  SqlMoveContract(SqlDatabase database, String tableOptions) {
    this.database = database;
    this.tableOptions = tableOptions;
  }

  class Names extends JdbcMachine<String, String> implements Features {
    Names(String... schema) {
      super(database, Codec.STRING, Codec.STRING, schema);
    }

    @Override
    protected String apply(String command, long index) {
      if (command.startsWith("-")) {
        update("DELETE FROM names WHERE name = ?", command.substring(1));
      } else {
        try {
          add(command.substring(1));
        } catch (RejectedException e) {
          throw onViolation(e);
        }
      }
      return String.join(",", query("SELECT name FROM names ORDER BY 1", row -> row.getString(1)));
    }

    RejectedException onViolation(RejectedException violation) {
      return duplicate();
    }

    boolean areStepsRecorded() {
      return !groupSettings().schemaSteps().isEmpty();
    }

    void add(String name) {
      update("INSERT INTO names (name) VALUES (?)", name);
    }
  }

  class Moved extends Names {
    Decoder decoder = NAMES;

    Moved(String... schema) {
      super(schema);
    }

    @Override
    protected void importState(DataInputStream state) throws Exception {
      decoder.read(state).forEach(this::add);
    }
  }

  class Older extends Names {
    private final Extras extras;

    Older(Extras extras, String... schema) {
      super(schema);
      this.extras = extras;
    }

    @Override
    protected void importDatabase(DataInputStream state, Map<byte[], byte[]> rows, long index)
        throws Exception {
      update("DELETE FROM names");
      NAMES.read(state).forEach(this::add);
      if (extras == Extras.SESSIONS_AND_INDEX) {
        rows.forEach(this::putSessionRow);
      }
      if (extras != Extras.NOTHING) {
        commit(index);
        flush().toCompletableFuture().get();
      }
    }
  }

  String table(String moreColumns) {
    return "CREATE TABLE names (name VARCHAR PRIMARY KEY" + moreColumns + ")" + tableOptions;
  }

  @Override
  protected Moved machine(Decoder decoder) {
    Moved machine = new Moved(table(""));
    machine.decoder = decoder;
    return machine;
  }

  @Override
  protected Older olderMachine(Extras extras) {
    return new Older(extras, table(""));
  }

  @Test
  void anImportThatReadsTheClockIsRefusedAndItsSchemaCanBeCorrected() throws Exception {
    found();
    assertRefused(
        new Moved(table(", added TIMESTAMP DEFAULT CURRENT_TIMESTAMP")),
        "take the time from the state");
    move(3, machine(NAMES));
    assertThat(namesOn(3)).isEqualTo("amy,max,zoe");
  }

  @Test
  void anImportThatCallsNowIsRefused() throws Exception {
    found();
    assertRefused(
        new Moved(table("")) {
          @Override
          protected void importState(DataInputStream state) throws Exception {
            super.importState(state);
            add(now().toString());
          }
        },
        "importState calls now()");
  }

  @Test
  void anImportMayUseTheConnectionOfSqlLibraries() throws Exception {
    found();
    move(
        3,
        new Moved(table("")) {
          @Override
          protected void importState(DataInputStream state) throws Exception {
            try (PreparedStatement insert =
                replicatedConnection().prepareStatement("INSERT INTO names VALUES (?)")) {
              for (String name : NAMES.read(state)) {
                insert.setString(1, name);
                insert.executeUpdate();
              }
            }
          }
        });
    assertThat(namesOn(3)).isEqualTo("amy,max,zoe");
  }

  /** Has a constraint that the heap machine lacks, and passes its violation on. */
  private Moved stricter() {
    return new Moved(table(", CONSTRAINT short CHECK (LENGTH(name) < 5)")) {
      @Override
      RejectedException onViolation(RejectedException violation) {
        return violation;
      }
    };
  }

  @Test
  void theDatabaseRejectsCommandsOnceAllMembersHaveMoved() throws Exception {
    found();
    for (long id = 3; id >= 1; id--) {
      move(id, stricter());
    }
    Moved last = stricter();
    move(3, last);
    cluster.runUntil(last::areStepsRecorded);
    assertThatThrownBy(() -> call(3, "long", "+alexander").value())
        .hasMessageContaining("CONSTRAINT_VIOLATED");
    assertThat(namesOn(3)).isEqualTo("amy,max,zoe");

    cluster.stop(3);
    cluster.start(3, new OnHeap());
    cluster.runUntil(cluster.node(3).host().terminated()::isDone);
    assertThatThrownBy(cluster.node(3).host().terminated()::join)
        .hasStackTraceContaining("start this member with the database again");
    cluster.reopenLog(3);
    cluster.start(3, stricter());
    assertThat(namesOn(3)).isEqualTo("amy,max,zoe");
  }

  @Test
  void aRejectionByTheDatabaseHaltsAMemberWhileOthersAreOnTheHeap() throws Exception {
    found();
    move(3, stricter());
    namesOn(3);
    long index = call(1, "long", "+alexander").index();
    cluster.runUntil(() -> cluster.node(3).haltedEntry().isPresent());
    HaltedEntry halt = cluster.node(3).haltedEntry().orElseThrow();
    assertThat(halt.index()).isEqualTo(index);
    assertThat(halt.toString()).contains("members on the heap");
    cluster.stop(3);
    cluster.start(3, new OnHeap());
    assertThat(namesOn(3)).isEqualTo("alexander,amy,max,zoe");
  }

  @Test
  void aSqlMigrationToAVersionThatTheHeapHasReachedIsRefused() throws Exception {
    class Migrated extends OnHeap {
      @Override
      public List<Migration> migrations() {
        return List.of(Migration.of(2, () -> {}));
      }
    }
    cluster = new ManualCluster<>(root, Migrated::new, options -> options.strict(true));
    call(3, "key", "+amy").value();
    cluster.await(cluster.node(3).takeSnapshot());
    assertThat(cluster.node(3).applicationVersion()).isEqualTo(2);
    Moved withSql =
        new Moved(table("")) {
          @Override
          public List<Migration> migrations() {
            return List.of(Migration.sql(2, "ALTER TABLE names ADD COLUMN age INTEGER"));
          }
        };
    assertThatThrownBy(() -> move(3, withSql)).hasMessageContaining("into the schema");
    cluster.reopenLog(3);
    cluster.start(3, new Moved(table(", age INTEGER")));
    assertThat(namesOn(3)).isEqualTo("amy");
  }
}
