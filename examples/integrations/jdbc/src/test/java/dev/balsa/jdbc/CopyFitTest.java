// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.control.TypedControl;
import java.io.DataInputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The copies with which a machine does not start. */
@SuppressWarnings("SameNameButDifferent") // a copy keeps the names of its records
class CopyFitTest {
  private static final SqlDatabase SQLITE = SqlDatabase.sqlite();

  @TempDir Path directory;

  /** Neither timed nor versioned. */
  static class Plain<C> extends JdbcMachine<C, Long> {
    Plain(Codec<C> commands, String... schema) {
      super(SQLITE, commands, Codec.LONG, schema);
    }

    Plain<C> until(int version, JdbcMachine<?, ?> copy) {
      runUntil(version, copy);
      return this;
    }

    @Override
    protected Long apply(C command, long index) {
      return index;
    }
  }

  interface First {
    sealed interface Command {}

    record Add(String name) implements Command {}
  }

  interface Marked {
    sealed interface Command {}

    record Add(String renamed, @Since(2) int count) implements Command {}

    @Since(2)
    record Clear() implements Command {}
  }

  interface Unmarked {
    sealed interface Command {}

    record Add(String name) implements Command {}

    record Clear() implements Command {}
  }

  interface Retyped {
    sealed interface Command {}

    record Add(long name) implements Command {}
  }

  private void assertRefused(Supplier<JdbcMachine<?, ?>> machine, String... parts) {
    assertThatThrownBy(() -> machine.get().open(new Replica.Context(directory, true, List.of())))
        .hasMessageContainingAll(parts);
    assertThat(directory).isEmptyDirectory();
  }

  private static <C> Plain<C> afterFirst(Class<C> commands) {
    return new Plain<>(Codec.of(commands)).until(2, new Plain<>(Codec.of(First.Command.class)));
  }

  private static Stamps stamps(int release) {
    return new Stamps(SQLITE, release);
  }

  @Test
  void markedAdditionsFitAndRaiseTheSupportedVersion() {
    assertThat(TypedControl.find(afterFirst(Marked.Command.class)).orElseThrow().supportedVersion())
        .isEqualTo(2);
  }

  @Test
  void otherRecordsAreRefused() {
    assertRefused(() -> afterFirst(Unmarked.Command.class), "Command lacks Clear", "@Since(2)");
    assertRefused(() -> afterFirst(Retyped.Command.class), "changed a record", "Add.name");
    assertThatThrownBy(afterFirst(Unmarked.Command.class)::machineControl)
        .hasMessageContaining("Command lacks Clear");
  }

  @Test
  void anotherVersionIsRefusedAnywhereInTheChain() {
    assertRefused(() -> stamps(2).until(2, stamps(2)), "supports version 2, not 1");
    assertRefused(() -> stamps(3).until(3, stamps(1)), "supports version 1, not 2");
    assertRefused(
        () -> stamps(3).until(3, stamps(2).until(2, stamps(2))), "supports version 2, not 1");
    assertRefused(() -> stamps(2).until(1, stamps(1)), "at least 2", "got 1");
  }

  @Test
  void anotherDatabaseSchemaOrMigrationIsRefused() {
    assertRefused(
        () -> stamps(2).until(2, new Stamps(SqlDatabase.h2(), 1)), "another kind of database");
    assertRefused(
        () -> stamps(2).until(2, new Plain<>(Codec.STRING, Stamps.TABLE, "CREATE TABLE b (c)")),
        "schema step 2",
        "CREATE TABLE b (c)");
    Stamps edited =
        new Stamps(SQLITE, 3) {
          @Override
          public List<Migration> migrations() {
            return List.of(Migration.sql(3, "ALTER TABLE stamps ADD COLUMN other INT"));
          }
        };
    assertRefused(() -> stamps(4).until(4, edited), "migrations to version 3 differ");
  }

  @Test
  void aTimedCopyNeedsATimedOwner() {
    assertRefused(
        () -> new Plain<>(Codec.STRING, Stamps.TABLE).until(2, stamps(1)), "implements Timed");
  }

  @Test
  void aMachineThatMayKeepFieldsIsRefusedAsOwnerAndAsCopy() {
    class Importing extends Stamps {
      Importing(int release) {
        super(SQLITE, release);
      }

      @Override
      protected void importState(DataInputStream state) {}
    }
    assertRefused(() -> new Importing(2).until(2, stamps(1)), "overrides importState");
    assertRefused(() -> stamps(2).until(2, new Importing(1)), "overrides importState");
  }

  @Test
  void aCopyBelongsToOneOwnerAndIsNeverOpened() {
    Stamps copy = stamps(1);
    Stamps owner = stamps(2).until(2, copy);
    assertRefused(() -> stamps(2).until(2, copy), "already in use");
    assertRefused(() -> copy, "was passed to runUntil");
    assertRefused(() -> owner.until(3, stamps(2)), "has already called runUntil");

    Stamps started = stamps(1);
    var _ = started.machineControl();
    assertRefused(() -> stamps(2).until(2, started), "already in use");
    assertRefused(() -> started.until(2, stamps(1)), "only in the constructor");
  }
}
