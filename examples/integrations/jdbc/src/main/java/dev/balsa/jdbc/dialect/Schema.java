// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import dev.balsa.raft.digest.Sha256;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The statements that build the tables. The database records those that it has run: steps under
 * positive numbers, and the statements of migrations under negative ones. Immutable.
 *
 * @param migrated the definitions as they are after the migrations; empty if none has run
 */
@NullMarked
public record Schema(Dialect database, List<String> steps, List<String> migrated) {
  public Schema(Dialect database, List<String> steps) {
    this(database, steps, List.of());
  }

  /** The steps that the database has run, which may be more or fewer than those of the code. */
  public static Schema storedIn(Dialect database, Sql sql) throws SQLException {
    boolean isNew = database.tables(sql).stream().noneMatch("balsa_schema"::equalsIgnoreCase);
    if (isNew) {
      return new Schema(database, List.of());
    }
    List<String> steps = sql.strings("SELECT ddl FROM balsa_schema WHERE step > 0 ORDER BY step");
    List<String> later =
        sql.strings("SELECT ddl FROM balsa_schema WHERE step < 0 ORDER BY step DESC");
    if (later.isEmpty()) {
      return new Schema(database, steps);
    }
    // SQLite's own definitions also follow renames. H2's have generated names, which can differ.
    return new Schema(
        database,
        steps,
        database.isH2()
            ? Stream.concat(steps.stream(), later.stream()).toList()
            : sql.strings("SELECT sql FROM sqlite_master WHERE sql IS NOT NULL ORDER BY rowid"));
  }

  public static void recordMigrated(List<SqlText> statements, Sql sql) throws SQLException {
    long last =
        sql.query("SELECT COUNT(*) FROM balsa_schema WHERE step < 0", row -> row.getLong(1)).get(0);
    for (SqlText statement : statements) {
      last++;
      sql.update("INSERT INTO balsa_schema VALUES (?, ?)", -last, statement.toString());
    }
  }

  private List<String> definitions() {
    return migrated.isEmpty() ? steps : migrated;
  }

  public void requireCompatibleWith(Schema stored) throws SQLException {
    for (int i = 0; i < Math.min(stored.steps.size(), steps.size()); i++) {
      // An edited step would run only on new members, which would then differ from the others.
      if (!withoutSpace(stored.steps.get(i)).equals(withoutSpace(steps.get(i)))) {
        throw new SQLException(
            describeEdit(i, steps.get(i), "the database has run", stored.steps.get(i)));
      }
    }
    // A new member would run it before the migrations, and this one after them.
    if (!stored.migrated.isEmpty() && steps.size() > stored.steps.size()) {
      throw new SQLException(
          "schema step %s was appended after the database ran a migration; move \"%s\" into a migration to a new version"
              .formatted(stored.steps.size() + 1, steps.get(stored.steps.size())));
    }
  }

  /** Refuses a copy of the previous release whose commands were written for other tables. */
  public void requireStepsOf(Schema copy, Class<?> machine) {
    for (int i = 0; i < Math.max(steps.size(), copy.steps.size()); i++) {
      String own = i < steps.size() ? steps.get(i) : "";
      String old = i < copy.steps.size() ? copy.steps.get(i) : "";
      if (!withoutSpace(own).equals(withoutSpace(old))) {
        throw new IllegalArgumentException(
            describeEdit(i, own, "in the copy " + machine.getName() + " it is", old));
      }
    }
  }

  /** A step can be a whole file, so this quotes only its first statement that differs. */
  private String describeEdit(int step, String own, String source, String old) {
    List<SqlText> now = database.parse(own).statements();
    List<SqlText> before = database.parse(old).statements();
    String advice = "restore that step, and make the change in a migration";
    int count = Math.max(now.size(), before.size());
    for (int i = 0; count > 1 && i < count; i++) {
      String edited = i < now.size() ? now.get(i).toString() : "";
      String original = i < before.size() ? before.get(i).toString() : "";
      if (!withoutSpace(edited).equals(withoutSpace(original))) {
        return "statement %s of schema step %s is \"%s\", but %s \"%s\"; %s"
            .formatted(i + 1, step + 1, edited, source, original, advice);
      }
    }
    return "schema step %s is \"%s\", but %s \"%s\"; %s"
        .formatted(step + 1, own, source, old, advice);
  }

  /** A new member would run the step first, and then could not replay the refused migration. */
  public void requireNoRefusal(int done, boolean hasRefusedMigration) throws SQLException {
    if (hasRefusedMigration) {
      throw new SQLException(
          "schema step %s was appended after the group refused a migration, which stays in its log; move \"%s\" into a migration"
              .formatted(done + 1, steps.get(done)));
    }
  }

  /** The tokens of all statements, without comments and white space. Must never change. */
  public static String canonical(Dialect database, List<String> texts) {
    StringBuilder tokens = new StringBuilder();
    for (String text : texts) {
      for (SqlText statement : database.parse(text).statements()) {
        for (int i = 0; i < statement.size(); i++) {
          tokens.append(statement.slice(i, i + 1)).append(' ');
        }
        tokens.append(';');
      }
    }
    return tokens.toString();
  }

  /** Runs the steps after the first {@code done}. */
  public void runFrom(int done, Sql sql) throws SQLException {
    sql.execute("CREATE TABLE IF NOT EXISTS balsa_state (applied_index BIGINT, owner VARCHAR)");
    sql.execute(
        "INSERT INTO balsa_state SELECT 0, '' WHERE NOT EXISTS (SELECT 1 FROM balsa_state)");
    sql.execute(
        "CREATE TABLE IF NOT EXISTS balsa_sessions (id VARBINARY PRIMARY KEY, content VARBINARY)");
    sql.execute("CREATE TABLE IF NOT EXISTS balsa_schema (step INTEGER PRIMARY KEY, ddl VARCHAR)");
    boolean isLoadedInUtc = done > 0 && database.isInForeignZone(sql);
    for (int i = done; i < steps.size(); i++) {
      try {
        String step = SqlScripts.ofStep(database, steps.get(i));
        if (isLoadedInUtc) {
          database.runInLocalZone(sql, step);
        } else {
          sql.execute(step);
        }
      } catch (SQLException e) {
        throw new SQLException(
            "schema step %s failed: %s: %s".formatted(i + 1, steps.get(i), e.getMessage()), e);
      }
      sql.update("INSERT INTO balsa_schema VALUES (?, ?)", i + 1, steps.get(i));
    }
  }

  public Schema prefix(int count) {
    return count >= steps.size() ? this : new Schema(database, steps.subList(0, count));
  }

  /** A step may hold several statements. */
  public List<SqlText> statementsOf(int step) {
    return database.parse(steps.get(step)).statements();
  }

  public List<SqlText> statements() {
    return definitions().stream()
        .flatMap(step -> database.parse(step).statements().stream())
        .toList();
  }

  public boolean mentions(String name) {
    return !name.isEmpty()
        && definitions().stream().anyMatch(step -> database.parse(step).mentions(name));
  }

  /**
   * The name of the object if the statement creates one of this kind, such as TABLE; or else empty.
   */
  public static String created(SqlText statement, String kind) {
    int i = 1;
    while (statement.isAny(
        i,
        "OR",
        "REPLACE",
        "FORCE",
        "UNIQUE",
        "VIRTUAL",
        "MEMORY",
        "CACHED",
        "HASH",
        "SPATIAL",
        "NULLS",
        "NOT",
        "ALL",
        "DISTINCT")) {
      i++;
    }
    return statement.has(0, "CREATE") && statement.has(i, kind)
        ? statement.name(statement.objectAt(i + 1))
        : "";
  }

  /** The views that depend on something that is not replicated, each with that. */
  public Map<String, String> localViews() {
    Map<String, String> views = new LinkedHashMap<>();
    for (SqlText statement : statements()) {
      String view = created(statement, "VIEW");
      if (!view.isEmpty()) {
        views.remove(view);
        String input = database.localInput(statement);
        for (Map.Entry<String, String> other : views.entrySet()) {
          input = input == null && statement.mentions(other.getKey()) ? other.getValue() : input;
        }
        if (input != null) {
          views.put(view, input);
        }
      } else if (statement.has(0, "DROP", "VIEW")) {
        views.remove(statement.name(statement.objectAt(2)));
      }
    }
    return views;
  }

  /**
   * They are stored in the log, so their computation must never change. The lowest bit is set if
   * the step only adds something that older commands do not notice; a member that lacks the step
   * has nothing else to judge it by.
   */
  public List<Long> fingerprints() {
    MessageDigest sha256 = Sha256.newDigest();
    List<Long> all = new ArrayList<>();
    for (int step = 0; step < steps.size(); step++) {
      byte[] text = withoutSpace(steps.get(step)).getBytes(StandardCharsets.UTF_8);
      long hash = ByteBuffer.wrap(sha256.digest(text)).getLong();
      all.add(statementsOf(step).stream().allMatch(Schema::onlyAdds) ? hash | 1 : hash & ~1L);
    }
    return List.copyOf(all);
  }

  public static boolean onlyAdds(long fingerprint) {
    return (fingerprint & 1) != 0;
  }

  private static boolean onlyAdds(SqlText statement) {
    if (statement.has(0, "ALTER", "TABLE")) {
      return statement.has(statement.objectAt(2) + 1, "ADD")
          && !statement.containsAny("CONSTRAINT", "UNIQUE", "PRIMARY", "CHECK", "REFERENCES", "AS");
    }
    return statement.has(0, "COMMENT")
        || (statement.has(0, "CREATE") && statement.isAny(1, "TABLE", "VIRTUAL", "VIEW", "INDEX"));
  }

  private static String withoutSpace(String step) {
    return step.replaceAll("\\s", "");
  }
}
