// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.RejectedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A rejection that skips its undo must leave what the real undo leaves. */
class WriteEffectsTest {
  private static final List<String> CLAUSES =
      List.of("ABORT", "FAIL", "IGNORE", "REPLACE", "ROLLBACK");
  private static final List<String> EXTRAS =
      List.of(
          "CREATE TRIGGER x BEFORE INSERT ON p BEGIN INSERT INTO audit VALUES (new.u); END",
          "CREATE TRIGGER x BEFORE UPDATE ON p BEGIN INSERT INTO audit VALUES (1); SELECT RAISE(IGNORE); END",
          "CREATE TRIGGER x AFTER DELETE ON c BEGIN INSERT OR FAIL INTO p (u) VALUES (7), (7); END");

  /** Each # stands for a small number, and @ for a conflict clause or none. */
  private static final List<String> WRITES =
      List.of(
          "INSERT @ INTO p (u) VALUES (#)",
          "INSERT @ INTO p VALUES (#, #), (#, nullif(#, 3))",
          "INSERT INTO p (u) VALUES (#) ON CONFLICT DO NOTHING",
          "INSERT @ INTO p VALUES (#, #) ON CONFLICT (u) DO UPDATE SET id = # WHERE id > #",
          "INSERT @ INTO c VALUES (#, #)",
          "INSERT @ INTO c SELECT id + #, u FROM p ORDER BY id",
          "UPDATE @ p SET u = u + # WHERE id > #",
          "UPDATE @ p SET id = # WHERE u = #",
          "DELETE FROM p WHERE id > # + #",
          "DELETE FROM c",
          "INSERT @ INTO words (rowid, body) VALUES (#, 'a'), (#, 'b')",
          "DELETE FROM words WHERE rowid = #",
          "INSERT @ INTO p (u) VALUES (#) RETURNING id");

  private static final List<String> ACTIONS =
      List.of("CASCADE", "SET NULL", "SET DEFAULT", "RESTRICT", "NO ACTION");
  private static final List<String> KEY_TYPES =
      List.of("INTEGER", "BIGINT", "NUMERIC", "REAL", "TEXT", "TEXT COLLATE NOCASE", "");
  private static final List<String> KEY_FORMS = List.of("%s", "'%s'", "'0%s'", "%s.0");

  /** Each # stands for a small number in one of the forms. */
  private static final List<String> KEY_WRITES =
      List.of(
          "INSERT INTO p VALUES (#, #)",
          "INSERT INTO p VALUES (#, #) ON CONFLICT (u) DO UPDATE SET id = #",
          "INSERT INTO c (p) VALUES (#)",
          "INSERT INTO c (p) VALUES (#), (#)",
          "UPDATE p SET id = # WHERE id = #",
          "DELETE FROM p WHERE id = #",
          "DELETE FROM p");

  @TempDir Path root;
  private final Replica.Log log = new Replica.Log();

  private Replica start(String name, List<String> schema) throws IOException {
    Replica replica =
        new Replica(
                SqlDatabase.sqlite(), log, root.resolve(name), true, schema.toArray(String[]::new))
            .start();
    replica.batch(replica.settings(true), Replica.Log.level(RaftHost.supportedFeatureLevel()));
    replica.allowLongTransactions();
    return replica;
  }

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("effects.seeds", 26));
  }

  /** The first nine of thirteen kinds have one feature that forbids the shortcut. */
  private static List<String> schemaOf(int seed) {
    int kind = seed % 13;
    List<String> schema = new ArrayList<>();
    schema.add(
        "CREATE TABLE p (id INTEGER PRIMARY KEY %s, u INTEGER NOT NULL UNIQUE %s CHECK (u < 9))"
            .formatted(
                seed % 2 == 0 ? "AUTOINCREMENT" : "",
                kind < 5 ? "ON CONFLICT " + CLAUSES.get(kind) : ""));
    schema.add(
        "CREATE TABLE c (id INTEGER PRIMARY KEY, p INTEGER NOT NULL REFERENCES p %s)"
            .formatted(
                seed / 13 % 2 == 0 ? "" : "ON UPDATE CASCADE ON DELETE " + ACTIONS.get(seed % 3)));
    schema.add("CREATE TABLE audit (n)");
    schema.add(
        kind == 5 ? "CREATE VIRTUAL TABLE words USING fts5(body)" : "CREATE TABLE words (body)");
    if (kind >= 6 && kind < 9) {
      schema.add(EXTRAS.get(kind - 6));
    }
    schema.add("CREATE TABLE touched (n)");
    schema.add("INSERT INTO touched VALUES (0)");
    return schema;
  }

  private static String write(Random random) {
    String clause = random.nextBoolean() ? "" : "OR " + CLAUSES.get(random.nextInt(CLAUSES.size()));
    return Pattern.compile("#")
        .matcher(WRITES.get(random.nextInt(WRITES.size())).replace("@", clause))
        .replaceAll(any -> "" + random.nextInt(8));
  }

  private static String pick(Random random, List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** A parent and a child whose key columns have random types. */
  private static List<String> keySchemaOf(int seed, Random random) {
    String action = ACTIONS.get(seed % ACTIONS.size());
    return List.of(
        "CREATE TABLE p (id %s PRIMARY KEY, u UNIQUE)".formatted(pick(random, KEY_TYPES)),
        "CREATE TABLE c (id INTEGER PRIMARY KEY, p %s REFERENCES p ON DELETE %s ON UPDATE %s)"
            .formatted(pick(random, KEY_TYPES), action, action),
        "CREATE TABLE touched (n)",
        "INSERT INTO touched VALUES (0)");
  }

  private static String keyWrite(Random random) {
    return Pattern.compile("#")
        .matcher(pick(random, KEY_WRITES))
        .replaceAll(any -> pick(random, KEY_FORMS).formatted(random.nextInt(3)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void theShortcutEqualsTheRealUndo(int seed) throws IOException {
    Random random = new Random(seed);
    assertEqualsTheRealUndo(schemaOf(seed), random, () -> write(random));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void theShortcutEqualsTheRealUndoWithKeysOfMixedTypes(int seed) throws IOException {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    assertEqualsTheRealUndo(keySchemaOf(seed, random), random, () -> keyWrite(random));
  }

  private void assertEqualsTheRealUndo(List<String> schema, Random random, Supplier<String> write)
      throws IOException {
    try (Replica fast = start("fast", schema);
        Replica undoing = start("undoing", schema)) {
      for (int round = 1; round <= 120; round++) {
        List<String> writes = Stream.generate(write).limit(1 + random.nextInt(2)).toList();
        boolean rejects = random.nextInt(3) == 0;
        Replica.Body command =
            replica -> {
              if (replica.equals(undoing)) {
                replica.update("UPDATE touched SET n = 0");
              }
              List<Integer> counts = writes.stream().map(text -> replica.update(text)).toList();
              if (rejects) {
                throw RejectedException.of("no", counts.toString());
              }
              return counts + " " + replica.rows("SELECT last_insert_rowid()");
            };
        assertThat(fast.run(command)).as("%s", writes).isEqualTo(undoing.run(command));
        for (String table : List.of("p", "c")) {
          // A later undo can restore a lost row before the hashes are compared.
          String select = "SELECT quote(id) FROM " + table + " ORDER BY rowid";
          assertThat(fast.rows(select))
              .as("%s in %s", writes, schema)
              .isEqualTo(undoing.rows(select));
        }
        if (round % 15 == 0) {
          assertThat(fast.hash()).as("round %s", round).isEqualTo(undoing.hash());
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "ON DELETE CASCADE, DELETE FROM p WHERE id = 1",
    "on delete set null, DELETE FROM p",
    "ON UPDATE CASCADE, UPDATE p SET id = 2 WHERE id = 1",
    "ON UPDATE SET NULL, UPDATE p SET id = 2"
  })
  void aWriteWhoseActionMissesAChildChangesNoRow(String action, String write) throws IOException {
    List<String> schema =
        List.of(
            "CREATE TABLE p (id BIGINT PRIMARY KEY)",
            "CREATE TABLE c (p REFERENCES p " + action + ")");
    try (Replica replica = start("one", schema)) {
      replica.write("INSERT INTO p VALUES (1)");
      replica.write("INSERT INTO c VALUES ('1'), (1)");

      assertThat(replica.write(write)).startsWith("CONSTRAINT_VIOLATED");

      assertThat(replica.rows("SELECT id FROM p")).containsExactly("1");
      assertThat(replica.rows("SELECT quote(p) FROM c")).containsExactly("'1'", "1");
    }
  }

  @Test
  void aRejectionWithoutAChangeRepeatsNoEarlierWrite() throws IOException {
    List<String> schema =
        List.of(
            "CREATE TABLE p (id INTEGER PRIMARY KEY, u INTEGER UNIQUE)",
            "CREATE TABLE c (p INTEGER REFERENCES p ON DELETE NO ACTION)");
    try (Replica replica = start("one", schema)) {
      replica.write("INSERT INTO p VALUES (1, 1)");
      List<String> changes = replica.rows("SELECT total_changes()");

      assertThat(replica.write("INSERT INTO p VALUES (2, 1)")).contains("duplicate");
      replica.run(
          any -> {
            throw RejectedException.of(
                "none", "" + replica.update("UPDATE p SET u = 2 WHERE id = 5"));
          });

      assertThat(replica.rows("SELECT total_changes()")).isEqualTo(changes);
    }
  }
}
