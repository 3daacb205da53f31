// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.spi.MachineContext;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of date fields that follow the JVM's locale, and that strict mode lets pass. It cannot
 * refuse them, because a stored command must apply as it did before. Not thread-safe.
 */
@NullMarked
final class H2LocaleCheck {
  private static final Logger LOG = LoggerFactory.getLogger(JdbcMachine.class);
  private static final int MAX_CACHED = 256;
  private static final String ADVICE =
      "H2 takes the first day of the week from the JVM's locale, so members can store different rows. Use ISO_DAY_OF_WEEK, ISO_WEEK or ISO_WEEK_YEAR, or compute the value in Java. While the log or the schema has the old SQL, start all members with the same -Duser.language and -Duser.country.";

  private final long group;
  private final DatabaseNotes notes;
  private final Map<String, String> fieldsByView = new HashMap<>();
  private final Set<String> checked = new HashSet<>();

  /** Checks the schema's steps, and the migrations that have run. */
  H2LocaleCheck(Schema schema, MachineContext context) {
    this.group = context.group();
    this.notes = DatabaseNotes.of(context);
    schema.statements().forEach(this::check);
  }

  private void check(SqlText statement) {
    String view = Schema.created(statement, "VIEW");
    fieldsByView.remove(view); // it is being replaced
    String field = fieldIn(statement);
    if (field == null) {
      return;
    }
    String name = "the SQL uses " + field;
    if (!view.isEmpty()) {
      fieldsByView.put(view, field); // harmless while only queries read it
    } else if (notes.warnings.putIfAbsent(name, ADVICE) == null) {
      LOG.warn("group {}: {}. {}", group, name, ADVICE);
    }
  }

  /** Checks a statement that may change the state, unless it has been checked lately. */
  void checkOnce(SqlText statement) {
    if (checked.size() >= MAX_CACHED) {
      checked.clear();
    }
    if (checked.add(statement.source)) {
      check(statement);
    }
  }

  private @Nullable String fieldIn(SqlText statement) {
    for (Map.Entry<String, String> view : fieldsByView.entrySet()) {
      if (statement.mentions(view.getKey()) && !statement.has(0, "DROP")) {
        return view.getValue();
      }
    }
    return H2Functions.unrefusedLocalField(statement);
  }
}
