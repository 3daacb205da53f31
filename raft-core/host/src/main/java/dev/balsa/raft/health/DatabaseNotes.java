// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import dev.balsa.raft.spi.MachineContext;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.NullMarked;

/** What only a database knows of itself. Safe for any thread. */
@NullMarked
public final class DatabaseNotes {
  /** The size that its write-ahead log can reach under ordinary commands. */
  public volatile long walBoundBytes;

  /** Whether a connection that Balsa did not open keeps its write-ahead log from being reused. */
  public volatile boolean hasForeignReader;

  /** Whether reads see its open transaction, and so need no commit. */
  public volatile boolean readsOpenTransaction;

  /** Its SQL engine and version, such as "SQLite 3.53.4"; empty without one. */
  public volatile String engine = "";

  /** Mistakes in the machine that the simulator should report: the advice for each one's name. */
  public final Map<String, String> warnings = new ConcurrentSkipListMap<>();

  /** The host's {@link MachineContext}. */
  public interface Source {
    DatabaseNotes databaseNotes();
  }

  /** With another context than the host's, the notes have no reader. */
  public static DatabaseNotes of(MachineContext context) {
    return context instanceof Source source ? source.databaseNotes() : new DatabaseNotes();
  }
}
