// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Migration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The machines of {@link FaultyCounters}, with a migration for each version from 2. The one for
 * version N copies the counter "local" to "migrated-N". A SQL machine refuses it if it has both.
 */
public final class MigratingCounters {
  private final int version;
  private final long editedShard;

  /**
   * Machines that support this version. In one SQLite shard, the first migration has another text.
   */
  public MigratingCounters(int version, long editedShard) {
    this.editedShard = editedShard;
    this.version = version;
  }

  public Counters of(long shard) {
    return switch ((int) (shard % 4)) {
      case 1 -> new Sql(SqlDatabase.sqlite(), shard == editedShard);
      case 2 -> new Sql(SqlDatabase.h2(), false);
      case 3 -> new Rocks();
      default -> new Memory();
    };
  }

  private List<Migration> all(IntFunction<Migration> migration) {
    return IntStream.rangeClosed(2, version).mapToObj(migration).toList();
  }

  private static Migration sql(int to) {
    return Migration.sql(
        to,
        "INSERT INTO counters SELECT 'migrated-%s', amount FROM counters WHERE name = 'local'"
            .formatted(to));
  }

  /** Adds instead of copying, so that a second run shows. */
  private static Migration method(Counters machine, int to) {
    String name = "migrated-" + to;
    return Migration.of(
        to, () -> machine.store(name, machine.value(name) + machine.value("local")));
  }

  private final class Sql extends FaultyCounters.Sql {
    private final boolean isEdited;

    Sql(SqlDatabase database, boolean isEdited) {
      super(database);
      this.isEdited = isEdited;
    }

    @Override
    public int supportedVersion() {
      return version;
    }

    @Override
    public List<Migration> migrations() {
      Migration edited = Migration.sql(2, "DELETE FROM counters WHERE name = 'edited'");
      return all(to -> isEdited && to == 2 ? edited : sql(to));
    }
  }

  private final class Rocks extends FaultyCounters.Rocks {
    @Override
    public int supportedVersion() {
      return version;
    }

    @Override
    public List<Migration> migrations() {
      return all(to -> method(this, to));
    }
  }

  private final class Memory extends FaultyCounters.Memory {
    @Override
    public int supportedVersion() {
      return version;
    }

    @Override
    public List<Migration> migrations() {
      return all(to -> method(this, to));
    }
  }
}
