// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.spi.MachineContext;
import java.lang.management.ManagementFactory;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of date fields that follow the JVM's locale, and of schema constants that follow its time
 * zone. It cannot refuse them, because a stored command must apply as it did before. Not
 * thread-safe.
 */
@NullMarked
final class H2LocaleCheck {
  private static final Logger LOG = LoggerFactory.getLogger(JdbcMachine.class);
  private static final int MAX_CACHED = 256;
  private static final String ADVICE =
      "H2 takes the first day of the week from the JVM's locale, so members can store different rows. Use ISO_DAY_OF_WEEK, ISO_WEEK or ISO_WEEK_YEAR, or compute the value in Java. While the log or the schema has the old SQL, start all members with the same -Duser.language and -Duser.country.";
  private static final Pattern TIME = Pattern.compile("['$][^'$]*\\d(-\\d+-|:)\\d|'\\d{8}");
  private static final String ZONE_ADVICE =
      "H2 reads a time constant of a schema step in the JVM's time zone, so members can store different rows. Start all members, and tests, with -Duser.timezone=UTC (for tests, in the argLine of Surefire). In a schema that is not deployed yet, you can instead give the constant the type of its column, with an offset if that has a time zone.";

  private final long group;
  private final DatabaseNotes notes;
  private final Map<String, String> fieldsByView = new HashMap<>();
  private final Set<String> checked = new HashSet<>();

  /** Checks the schema's steps, and the migrations that have run. */
  H2LocaleCheck(Schema schema, MachineContext context) {
    this.group = context.group();
    this.notes = DatabaseNotes.of(context);
    schema.statements().forEach(this::check);
    if (dependsOnZone(schema)) {
      warnOnce("the schema depends on the time zone", ZONE_ADVICE);
    }
  }

  /** Also tries the outermost zones, because tests often run in UTC while members do not. */
  private static boolean dependsOnZone(Schema schema) {
    if (schema.steps().stream().noneMatch(step -> TIME.matcher(step).find()) || isStartedInUtc()) {
      return false;
    }
    List<String> inUtc = dumpIn("'UTC'", schema);
    // Steps that differ from run to run prove nothing about the zone.
    return Stream.of("'+14:00'", "'-12:00'").anyMatch(zone -> !inUtc.equals(dumpIn(zone, schema)))
        && inUtc.equals(dumpIn("'UTC'", schema));
  }

  /** The system property proves nothing, because the JVM sets it too. */
  private static boolean isStartedInUtc() {
    return H2Dump.isJvmInUtc()
        && (ModuleLayer.boot().findModule("java.management").isEmpty()
            || ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .anyMatch(argument -> argument.startsWith("-Duser.timezone=")));
  }

  private static List<String> dumpIn(String zone, Schema schema) {
    try (Sql scratch = H2Dump.newDatabase()) {
      scratch.execute("SET TIME ZONE " + zone);
      schema.runFrom(0, scratch);
      return scratch.strings("SCRIPT NOPASSWORDS NOSETTINGS");
    } catch (SQLException e) {
      return List.of(); // a warning must not keep a member from starting
    }
  }

  private void warnOnce(String name, String advice) {
    if (notes.warnings.putIfAbsent(name, advice) == null) {
      LOG.warn("group {}: {}. {}", group, name, advice);
    }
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
    } else {
      warnOnce(name, ADVICE);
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
