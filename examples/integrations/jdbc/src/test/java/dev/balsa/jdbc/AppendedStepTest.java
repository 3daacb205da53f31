// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member that has a step which the group has not recorded yet. */
class AppendedStepTest {
  @TempDir Path directory;

  private Replica upgradedWith(String step) throws IOException {
    Replica.Log log = new Replica.Log();
    Replica old =
        new Replica(
                SqlDatabase.sqlite(),
                log,
                directory,
                true,
                "CREATE TABLE teams (id INTEGER PRIMARY KEY)",
                "CREATE TABLE users (name TEXT UNIQUE, age INTEGER)",
                "CREATE TABLE copies (name TEXT)")
            .start();
    old.batch(
        Replica.Log.level(4),
        old.settings(true),
        log.write("INSERT INTO teams VALUES (1)"),
        log.write("INSERT INTO users VALUES ('ann', 20), ('bo', 10)"));
    return old.restart(step);
  }

  @Test
  void aColumnWithAForeignKeyCastsDoubtOnlyOnForeignKeys() throws IOException {
    try (var replica = upgradedWith("ALTER TABLE users ADD COLUMN team INTEGER REFERENCES teams")) {
      assertThat(replica.write("INSERT INTO teams VALUES (1)")).contains("CONSTRAINT_VIOLATED");
      assertThat(replica.write("INSERT INTO users (name) VALUES ('ann')"))
          .contains("CONSTRAINT_VIOLATED");
      replica.write("UPDATE users SET team = 1");
      assertThatThrownBy(() -> replica.write("DELETE FROM teams"))
          .hasMessageContainingAll("schema step 4", "migrations");
    }
  }

  @Test
  void anIndexHaltsOnlyAWriteWhoseOrderItChanges() throws IOException {
    try (var replica = upgradedWith("CREATE INDEX by_age ON users (age)")) {
      String copy = "INSERT INTO copies SELECT name FROM users WHERE ";
      assertThat(replica.write("UPDATE users SET age = age + 1 WHERE age > 15")).isEqualTo("1");
      assertThat(replica.write(copy + "age = ?", 10)).isEqualTo("1");
      assertThat(replica.write(copy + "name > ?", "a")).isEqualTo("2");
      assertThat(replica.write(copy + "age BETWEEN 0 AND 30 ORDER BY name")).isEqualTo("2");
      assertThatThrownBy(() -> replica.write(copy + "age BETWEEN 0 AND 30"))
          .hasMessageContainingAll("schema step 4", "order of its rows", "migrations");
    }
  }
}
