// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.table;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.time.Instant;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Options;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.SqlSessionFactory;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.managed.ManagedTransactionFactory;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.mapper.reflect.ConstructorMapper;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.core.simple.SimpleJdbcInsert;
import org.springframework.jdbc.support.GeneratedKeyHolder;
import org.springframework.jdbc.support.KeyHolder;

/** Each library writes, gets a generated key, meets a constraint and reads, in the test kit. */
@ParameterizedClass
@ValueSource(strings = {"sqlite", "h2"})
@Tag("slow")
public class SqlLibrariesTest {
  private static final LocalDate BORN = LocalDate.of(2000, 1, 2);

  @Parameter String kind;

  /** Public for the libraries' reflection. */
  public record User(long id, String name, String note) {}

  private interface Repository {
    long add(String name);

    List<User> all();
  }

  private final class Users extends JdbcMachine<String, Long> implements Timed {
    private final Repository repository;

    Users(Function<DataSource, Repository> library) {
      super(
          isH2() ? SqlDatabase.h2() : SqlDatabase.sqlite(),
          Codec.STRING,
          Codec.LONG,
          // Balsa refuses H2's identity columns, so a default generates the key.
          "CREATE TABLE added (name VARCHAR)",
          "CREATE TABLE users (name VARCHAR CONSTRAINT one_name UNIQUE, note VARCHAR, born DATE, "
              + (isH2()
                  ? "id BIGINT DEFAULT (SELECT COUNT(*) + 1 FROM added) PRIMARY KEY)"
                  : "id INTEGER PRIMARY KEY)"));
      repository = library.apply(replicatedDataSource());
    }

    @Override
    protected Long apply(String name, long index) {
      long id = repository.add(name);
      update("INSERT INTO added VALUES (?)", name);
      return id;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return repository.all().stream().map(user -> Instant.MAX).findFirst();
    }

    @Override
    public void onTime(Instant now) {}
  }

  private boolean isH2() {
    return kind.equals("h2");
  }

  private void check(String duplicateCode, Function<DataSource, Repository> library) {
    try (var test = TestMachine.start(Codec.STRING, () -> new Users(library))) {
      assertThat(test.apply("ann")).isEqualTo(1);
      assertThatThrownBy(() -> test.apply("ann"))
          .isInstanceOfSatisfying(
              RejectedException.class,
              e -> assertThat(e.code()).isEqualToIgnoringCase(duplicateCode));
      assertThat(test.apply("bertha")).isEqualTo(2);
      test.restart();
      List<User> users = test.read(machine -> machine.repository.all());
      assertThat(users).containsExactly(new User(1, "ann", null), new User(2, "bertha", null));
    }
  }

  @Test
  void springJdbcClient() {
    check("name-taken", source -> new SpringUsers(JdbcClient.create(source)));
  }

  private record SpringUsers(JdbcClient jdbc) implements Repository {
    @Override
    public long add(String name) {
      KeyHolder key = new GeneratedKeyHolder();
      try {
        jdbc.sql("INSERT INTO users (name, note, born) VALUES (?, ?, ?)")
            .params(name, null, BORN)
            .update(key);
      } catch (DuplicateKeyException e) {
        throw RejectedException.of("name-taken", name);
      }
      assertThat(jdbc.sql("SELECT MAX(born) FROM users").query(LocalDate.class).single())
          .isEqualTo(BORN);
      return key.getKey().longValue();
    }

    @Override
    public List<User> all() {
      return jdbc.sql("SELECT * FROM users ORDER BY id").query(User.class).list();
    }
  }

  /** The example of docs/3-build/sql-libraries.md. */
  private static final class Counter extends JdbcMachine<String, Long> {
    private final JdbcClient jdbc;

    Counter(SqlDatabase database) {
      super(database, Codec.STRING, Codec.LONG, "CREATE TABLE t (name VARCHAR)");
      jdbc = JdbcClient.create(replicatedDataSource());
    }

    @Override
    protected Long apply(String name, long index) {
      if (name.isEmpty()) {
        new SimpleJdbcInsert(replicatedDataSource()).withTableName("t").execute(Map.of("name", ""));
      }
      jdbc.sql("INSERT INTO t VALUES (?)").param(name).update();
      return jdbc.sql("SELECT COUNT(*) FROM t").query(Long.class).single();
    }
  }

  @Test
  void aLibraryThatIgnoresMissingMetadataWritesNothing() {
    SqlDatabase database = isH2() ? SqlDatabase.h2() : SqlDatabase.sqlite();
    try (var test = TestMachine.start(Codec.STRING, () -> new Counter(database))) {
      assertThatThrownBy(() -> test.apply("")).hasMessageContaining("getTables");
      assertThat(test.apply("ann")).isEqualTo(1);
    }
  }

  @Test
  void jooq() {
    System.setProperty("org.jooq.no-logo", "true");
    System.setProperty("org.jooq.no-tips", "true");
    check(
        "one_name",
        source -> new JooqUsers(DSL.using(source, isH2() ? SQLDialect.H2 : SQLDialect.SQLITE)));
  }

  private record JooqUsers(DSLContext sql) implements Repository {
    @Override
    public long add(String name) {
      long id =
          sql.insertInto(table("users"))
              .set(field("name", String.class), name)
              .set(field("note", String.class), (String) null)
              .returningResult(field("id", Long.class))
              .fetchSingle()
              .value1();
      assertThat(sql.fetch("SELECT * FROM users WHERE id = ?", id)).hasSize(1);
      return id;
    }

    @Override
    public List<User> all() {
      return sql.select(
              field("id", Long.class), field("name", String.class), field("note", String.class))
          .from(table("users"))
          .orderBy(field("id"))
          .fetch(row -> new User(row.value1(), row.value2(), row.value3()));
    }
  }

  @Test
  void jdbi() {
    check("one_name", source -> new JdbiUsers(Jdbi.create(source)));
  }

  private record JdbiUsers(Jdbi jdbi) implements Repository {
    @Override
    public long add(String name) {
      return jdbi.inTransaction(
          handle ->
              handle
                  .createUpdate("INSERT INTO users (name, note) VALUES (:name, :note)")
                  .bind("name", name)
                  .bind("note", (String) null)
                  .executeAndReturnGeneratedKeys("id")
                  .mapTo(Long.class)
                  .one());
    }

    @Override
    public List<User> all() {
      return jdbi.withHandle(
          handle ->
              handle
                  .createQuery("SELECT id, name, note FROM users ORDER BY id")
                  .map(ConstructorMapper.of(User.class))
                  .list());
    }
  }

  @Test
  void myBatis() {
    check(
        "one_name",
        source -> {
          Configuration configuration =
              new Configuration(new Environment("balsa", new ManagedTransactionFactory(), source));
          configuration.addMapper(UserMapper.class);
          return new MyBatisUsers(new SqlSessionFactoryBuilder().build(configuration));
        });
  }

  interface UserMapper {
    @Insert("INSERT INTO users (name, note) VALUES (#{name}, #{note})")
    @Options(useGeneratedKeys = true, keyProperty = "id")
    void add(Map<String, Object> user);

    @Select("SELECT id, name, note FROM users ORDER BY id")
    List<User> all();
  }

  private record MyBatisUsers(SqlSessionFactory sessions) implements Repository {
    @Override
    public long add(String name) {
      try (SqlSession session = sessions.openSession()) {
        Map<String, Object> user = new HashMap<>(Map.of("name", name));
        session.getMapper(UserMapper.class).add(user);
        session.commit();
        return ((Number) user.get("id")).longValue();
      }
    }

    @Override
    public List<User> all() {
      try (SqlSession session = sessions.openSession()) {
        return session.getMapper(UserMapper.class).all();
      }
    }
  }
}
