// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.StateCheck.Verdict;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqliteMoveTest extends SqlMoveContract {
  private static final String WITH_ID = "CREATE TABLE names (id INTEGER PRIMARY KEY, name TEXT)";

  SqliteMoveTest() {
    super(SqlDatabase.sqlite(), " WITHOUT ROWID");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "CREATE TABLE names (name TEXT) | names has hidden rowids",
        "CREATE TABLE names (name TEXT PRIMARY KEY) | append WITHOUT ROWID",
        "CREATE TABLE names (id INT PRIMARY KEY, name TEXT) | names has hidden rowids",
        "CREATE TABLE names (id INTEGER PRIMARY KEY DESC, name TEXT) | names has hidden rowids",
        "CREATE TABLE names (id INTEGER PRIMARY KEY AUTOINCREMENT, name) | remove AUTOINCREMENT",
        "CREATE TABLE names (id INTEGER PRIMARY KEY, name TEXT) | has chosen the ids of names.id",
        "CREATE VIRTUAL TABLE names USING fts5(name) | names is a virtual table"
      })
  void idsThatWouldDifferRefuseImportStateAndWarnImportDatabase(String table, String finding)
      throws Exception {
    found();
    assertRefused(new Moved(table), finding);
    move(3, machine(NAMES)); // the remedy changes the schema
    assertThat(namesOn(3)).isEqualTo("amy,max,zoe");
    try (CapturedLog log = new CapturedLog()) {
      move(2, new Older(Extras.SESSIONS_AND_INDEX, table));
      assertThat(log.text()).contains("WARN", finding);
    }
    assertThat(namesOn(2)).isEqualTo("amy,max,zoe");
  }

  @Test
  void aTableThatOnlyApplyFillsIsCheckedBeforeTheImportRuns() throws Exception {
    found();
    Moved machine = new Moved(table(""), "CREATE TABLE audit (line TEXT)");
    machine.decoder =
        state -> {
          throw new AssertionError("the import has run");
        };
    assertRefused(machine, "audit has hidden rowids");
  }

  @Test
  void aTriggerThatWritesIsRefused() throws Exception {
    found();
    Moved counting =
        new Moved(
            table(""),
            "CREATE TABLE seen (name TEXT PRIMARY KEY) WITHOUT ROWID",
            "CREATE TRIGGER note AFTER INSERT ON names BEGIN INSERT INTO seen VALUES (NEW.name); END");
    assertThatThrownBy(() -> move(3, counting))
        .hasStackTraceContaining("a trigger on NAMES would also fire in the import");
  }

  @Test
  void idsThatTheImportGivesAreEqual() throws Exception {
    found();
    for (long id = 3; id >= 1; id--) {
      move(
          id,
          new Moved(WITH_ID) {
            @Override
            void add(String name) {
              // The id of amy is -1, which a trigger also sees for a missing id.
              update("INSERT INTO names VALUES (?, ?)", name.charAt(0) - 'b', name);
            }
          });
      assertThat(namesOn(id)).isEqualTo("amy,max,zoe");
    }
    assertThat(check().verdict()).isEqualTo(Verdict.EQUAL);
  }

  @Test
  void aChosenIdIsFoundAlthoughTheTransactionWasRepeated() throws Exception {
    found();
    assertRefused(
        new Moved(WITH_ID) {
          @Override
          protected void importState(DataInputStream state) throws Exception {
            super.importState(state);
            queryFirst("SELECT last_insert_rowid()", row -> row.getLong(1));
          }
        },
        "has chosen the ids");
  }

  @Test
  void anImportDatabaseWithoutTheIndexIsRefusedAlsoIfThereAreNoSessions() throws Exception {
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    new OnHeap().snapshot().writeTo(snapshot);
    try (Older machine = olderMachine(Extras.NOTHING)) {
      Path directory = Files.createDirectory(root.resolve("data"));
      machine.open(new Replica.Context(directory, false, new ArrayList<>()));
      InputStream in = new ByteArrayInputStream(snapshot.toByteArray());
      assertThatThrownBy(() -> machine.importSnapshot(in, 7)).hasMessageContaining("importState");
    }
  }
}
