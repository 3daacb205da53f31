// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.kept;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.release.Builds;
import dev.balsa.raft.service.release.Builds.Build;
import dev.balsa.raft.service.release.KeptRelease;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A test with the releases of a service, whose rows and results show which rule has made them. */
@Tag("slow")
abstract class Shops {
  static final String SOURCE =
      """
      import dev.balsa.jdbc.*;
      import dev.balsa.raft.service.*;
      import java.time.Instant;
      import java.util.*;
      import java.util.function.*;
      public class Shop extends JdbcMachine<String, Long>
          implements Timed, Versioned, Supplier<List<String>> {
        static final MigrationFiles SQL = MigrationFiles.load(Shop.class, "shop");
        static final long RULE = %s;
        public Shop() {
          super(SqlDatabase.sqlite(), Codec.STRING, Codec.LONG, SQL.schema());
          runPreviousRelease();
        }
        public static LongFunction<?> factory(Supplier<?> shops) { return id -> shops.get(); }
        public int supportedVersion() { return SQL.latestVersion(); }
        public List<Migration> migrations() { return SQL.migrations(); }
        protected Long apply(String name, long index) throws Exception {
          if (name.equals("fails in " + RULE)) throw new IllegalStateException("a bug");
          update("INSERT INTO sales (name, rule, due) VALUES (?, ?, ?)",
              name.equals("loader") ? loader() : name, RULE,
              name.equals("timer") ? now().plusSeconds(10) : null);
          return RULE;
        }
        public Optional<Instant> nextDeadline() { return queryInstant("SELECT MIN(due) FROM sales"); }
        public void onTime(Instant now) {
          update("UPDATE sales SET name = ?, rule = ?, due = NULL WHERE due <= ?",
              "fired with " + loader(), RULE, now);
        }
        String loader() {
          return Thread.currentThread().getContextClassLoader() == Shop.class.getClassLoader()
              ? "own loader" : "other loader";
        }
        public List<String> get() {
          return query("SELECT name || ':' || rule FROM sales ORDER BY rowid", row -> row.getString(1));
        }
      }
      """;

  @TempDir Path directory;
  Builds builds;

  /** Three releases, each of which keeps the one before. Only the second has a migration. */
  Build first;

  Build second;
  Build third;

  @BeforeEach
  void build() {
    builds = new Builds(directory);
    first = shop(1);
    second = withColumn(shop(2), 2).plus(builds.kept(1, first));
    third = withColumn(shop(3), 2).plus(builds.kept(2, second));
  }

  @AfterEach
  void closeBuilds() throws IOException {
    builds.close();
  }

  Build shop(int rule) {
    return withSchema(builds.compile(SOURCE.formatted(rule)));
  }

  /** The first release, with an edited source. */
  Build edited(String text, String replacement) {
    return withSchema(builds.compile(SOURCE.formatted(1).replace(text, replacement)));
  }

  static Build withSchema(Build build) {
    return build.with("shop/V1.sql", "CREATE TABLE sales (name TEXT, rule INTEGER, due INTEGER)");
  }

  static Build withColumn(Build build, int version) {
    return build.with(
        "shop/V" + version + ".sql", "ALTER TABLE sales ADD COLUMN c" + version + " INTEGER");
  }

  TypedMachine<String, Long> machine(Build build) {
    return machine(builds.type(build, "Shop"));
  }

  @SuppressWarnings("unchecked") // see SOURCE
  static TypedMachine<String, Long> machine(Class<?> type, Object... arguments) {
    return (TypedMachine<String, Long>) Builds.create(type, arguments);
  }

  ReleaseId id(Build build) {
    return KeptRelease.idOf(builds.type(build, "Shop"));
  }

  String hash(Build build) {
    return id(build).hash();
  }

  @SuppressWarnings("unchecked") // see SOURCE
  static List<String> rows(Object machine) {
    return ((Supplier<List<String>>) machine).get();
  }
}
