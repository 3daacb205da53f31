// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import dev.balsa.raft.query.AdminSql;
import dev.balsa.raft.spi.MachineContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What only a database knows of itself. Safe for any thread. */
@NullMarked
public final class DatabaseNotes {
  /** The size that its write-ahead log can reach under ordinary commands. */
  public volatile long walBoundBytes;

  /** Whether a connection that Balsa did not open keeps its write-ahead log from being reused. */
  public volatile boolean hasForeignReader;

  /** Whether reads see its open transaction, and so need no commit. */
  public volatile boolean readsOpenTransaction;

  /**
   * The heap that its open transaction may hold, if it gains from a longer one than usual;
   * otherwise 0.
   */
  public volatile long longTransactionBytes;

  /** Its SQL engine and version, such as "SQLite 3.53.4"; empty without one. */
  public volatile String engine = "";

  /** Runs an operator's SQL; null unless the machine has begun to open a SQLite database. */
  public volatile AdminSql.@Nullable Source adminSql;

  /** Whether its schema may be in use elsewhere already, and then cannot be corrected. */
  public enum Origin {
    /** It has been opened before. */
    STORED,
    NEW_SERVICE,
    /** It is new, in a test or in development. */
    NEW_TRIAL,
    /** It is new, beside older groups or members. */
    NEW_REPLICA
  }

  /** Set before it is opened. */
  public volatile Origin origin = Origin.STORED;

  /** How its SQL engine converts values; empty without one. All members must have the same. */
  public volatile String conversions = "";

  /** Whether its rows can depend on the JVM's time zone. */
  public volatile boolean usesTimeZone;

  /** Whether its rows can depend on the first day of the week in the JVM's locale. */
  public volatile boolean usesWeek;

  /** The host's {@link MachineContext}. */
  public interface Source {
    DatabaseNotes databaseNotes();
  }

  /** With another context than the host's, the notes have no reader. */
  public static DatabaseNotes of(MachineContext context) {
    return context instanceof Source source ? source.databaseNotes() : new DatabaseNotes();
  }
}
