// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.raft.health.DatabaseNotes;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which reader keeps SQLite's WAL from being copied, and warns if it is another program.
 *
 * <p><b>Threads.</b> The rounds of {@link WalCopier} update it, and the writer reads it.
 */
@NullMarked
final class WalReaders {
  private static final Logger LOG = LoggerFactory.getLogger(Dialect.LOGGER);

  /** A reader that holds back less is not worth a warning. */
  private static final long HARMFUL_BYTES = 16 << 20;

  enum Holder {
    NONE,
    REPORT,
    CHECK_OR_BACKUP,
    ANOTHER_PROGRAM
  }

  /** What has kept the latest round from the end of the WAL. */
  volatile Holder holder = Holder.NONE;

  /** The length of the WAL when a reader last held it back; 0 if none has since its restart. */
  volatile long backlogPages;

  private final Sql writer;
  private final Path file;
  private final BooleanSupplier hasReports;
  private final DatabaseNotes notes;

  WalReaders(Sql writer, Path file, BooleanSupplier hasReports, DatabaseNotes notes) {
    this.writer = writer;
    this.file = file;
    this.hasReports = hasReports;
    this.notes = notes;
  }

  /** SQLite does not name a reader, so one that Balsa has not opened counts as another program. */
  Holder likelyHolder() {
    if (hasReports.getAsBoolean()) {
      return Holder.REPORT;
    }
    return writer.hasReaders() ? Holder.CHECK_OR_BACKUP : Holder.ANOTHER_PROGRAM;
  }

  /** Returns whether another program may still be reading. */
  boolean noteForeignReader(long heldBytes) {
    boolean isForeign = holder == Holder.ANOTHER_PROGRAM;
    boolean isHarmful = isForeign && heldBytes >= HARMFUL_BYTES;
    if (isHarmful && !notes.hasForeignReader) {
      LOG.warn(
          "another program or connection holds a read transaction on {}, so its WAL grows without bound; end that reader",
          file);
    }
    notes.hasForeignReader = isHarmful || (notes.hasForeignReader && heldBytes > 0);
    return isForeign || notes.hasForeignReader;
  }
}
