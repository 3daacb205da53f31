// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.rocksdb.RocksMachine;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.rocksdb.RocksDBException;

/**
 * Named counters and one alarm, on SQLite, H2, RocksDB or the heap. Adding to these counters has
 * another effect:
 *
 * <ul>
 *   <li>"decline" is rejected. The detail names the index, so a second run would give another.
 *   <li>"violate" violates a constraint, in the SQL machines.
 *   <li>"transact" commits a transaction, in the SQL machines. Below level 6 that is rejected.
 *   <li>"fail" halts the replica.
 *   <li>"diverge" stores the process id, so that the replicas differ.
 * </ul>
 *
 * <p>The migration to version N copies the counter "local" to "migrated-N". A SQL machine refuses
 * it if it has both.
 */
public interface Counters extends StateMachine<Applied<Long>>, Timed, Versioned {
  Codec<Command> COMMANDS = Codec.of(Command.class);

  sealed interface Command {}

  /** Returns the counter's new value. */
  record Add(String counter, long amount) implements Command {}

  /** Returns when the alarm is due. It then increments the counter "alarms". */
  @Since(2)
  record SetAlarm(Duration after) implements Command {}

  static Counters of(long shard, Code code) {
    return switch ((int) (shard % 4)) {
      case 1 -> new Sql(SqlDatabase.sqlite(), code, shard == code.editedShard());
      case 2 -> new Sql(SqlDatabase.h2(), code, false);
      case 3 -> new Rocks(code);
      default -> new Memory(code);
    };
  }

  Code code();

  long value(String name);

  void store(String name, long value) throws Exception;

  default long run(Command command) throws Exception {
    long now = now().toEpochMilli();
    if (now < value("time")) {
      throw new IllegalStateException("the time went back from " + value("time") + " to " + now);
    }
    store("time", now);
    // Depends on the time of every command so far, so replicas that saw other times differ.
    store("history", value("history") * 31 + now);
    if (command instanceof Add add) {
      store(add.counter(), value(add.counter()) + add.amount());
      return value(add.counter());
    }
    store("due", now + ((SetAlarm) command).after().toMillis());
    return value("due");
  }

  @Override
  default Optional<Instant> nextDeadline() {
    return Optional.of(value("due")).filter(due -> due != 0).map(Instant::ofEpochMilli);
  }

  @Override
  default void onTime(Instant now) throws Exception {
    if (value("due") != 0 && value("due") <= now.toEpochMilli()) {
      store("due", 0);
      store("alarms", value("alarms") + 1);
    }
  }

  @Override
  default int supportedVersion() {
    return code().version();
  }

  /** Adds instead of copying, so that a second run shows. */
  default Migration migration(int to) {
    String name = "migrated-" + to;
    return Migration.of(to, () -> store(name, value(name) + value("local")));
  }

  @Override
  default List<Migration> migrations() {
    int last = code().hasMigrations() ? code().version() : 1;
    return IntStream.rangeClosed(2, last).mapToObj(this::migration).toList();
  }

  private static String counterOf(Command command) {
    return command instanceof Add add ? add.counter() : "";
  }

  default void injectFault(Command command, long index) throws Exception {
    switch (counterOf(command)) {
      case "decline" -> throw RejectedException.of("declined", "at index " + index);
      case "fail" -> throw new IllegalStateException("injected failure at index " + index);
      case "diverge" -> store("process", ProcessHandle.current().pid());
      default -> {}
    }
  }

  /** Fails after its writes, which must be undone. */
  class Sql extends JdbcMachine<Command, Long> implements Counters {
    private final Code code;
    private final boolean isEdited;

    Sql(SqlDatabase database, Code code, boolean isEdited) {
      super(
          database,
          COMMANDS,
          Codec.LONG,
          "CREATE TABLE counters (name VARCHAR PRIMARY KEY, amount BIGINT)",
          "CREATE TABLE bound (id BIGINT PRIMARY KEY, a VARCHAR, b VARCHAR, c VARCHAR, d BIGINT,"
              + " e BOOLEAN, f DOUBLE PRECISION)");
      this.code = code;
      this.isEdited = isEdited;
    }

    @Override
    public Code code() {
      return code;
    }

    @Override
    public Migration migration(int to) {
      return isEdited && to == 2
          ? Migration.sql(2, "DELETE FROM counters WHERE name = 'edited'")
          : Migration.sql(
              to,
              "INSERT INTO counters SELECT 'migrated-%s', amount FROM counters WHERE name = 'local'"
                  .formatted(to));
    }

    /** Adds to the history how each type of parameter was stored. */
    @Override
    protected Long apply(Command command, long index) throws Exception {
      update("DELETE FROM bound");
      update(
          "INSERT INTO bound (id, a, b, c, d, e, f) VALUES (?, ?, ?, ?, ?, ?, ?)",
          index,
          BigDecimal.valueOf(index * 100, 2),
          new UUID(index, 1),
          DayOfWeek.MONDAY,
          now(),
          true,
          0.5);
      String stored = queryFirst("SELECT a, b, c, d, e, f FROM bound", Sql::columns).orElseThrow();
      store("history", value("history") * 31 + stored.hashCode());
      long result = run(command);
      if (counterOf(command).equals("violate")) {
        update("INSERT INTO counters (name, amount) VALUES ('violate', 0)");
      } else if (counterOf(command).equals("transact")) {
        transact();
      }
      injectFault(command, index);
      return result;
    }

    private void transact() throws SQLException {
      try (Connection connection = replicatedConnection()) {
        connection.setAutoCommit(false);
        store("committed", value("committed") + 1);
        connection.commit();
      }
    }

    private static String columns(ResultSet row) throws SQLException {
      StringBuilder text = new StringBuilder();
      for (int column = 1; column <= 6; column++) {
        text.append(row.getString(column)).append(' ');
      }
      return text.toString();
    }

    @Override
    public long value(String name) {
      return queryFirst("SELECT amount FROM counters WHERE name = ?", row -> row.getLong(1), name)
          .orElse(0L);
    }

    @Override
    public void store(String name, long value) {
      if (update("UPDATE counters SET amount = ? WHERE name = ?", value, name) == 0) {
        update("INSERT INTO counters (name, amount) VALUES (?, ?)", name, value);
      }
    }
  }

  /** Fails after its writes, which must be undone. */
  class Rocks extends RocksMachine<Command, Long> implements Counters {
    private final Code code;

    Rocks(Code code) {
      super(COMMANDS, Codec.LONG);
      this.code = code;
    }

    @Override
    public Code code() {
      return code;
    }

    @Override
    protected Long apply(Command command, long index) throws Exception {
      long result = run(command);
      injectFault(command, index);
      return result;
    }

    @Override
    public long value(String name) {
      byte[] bytes = get(name.getBytes(UTF_8));
      return bytes == null ? 0 : Long.parseLong(new String(bytes, UTF_8));
    }

    @Override
    public void store(String name, long value) throws RocksDBException {
      put(name.getBytes(UTF_8), Long.toString(value).getBytes(UTF_8));
    }
  }

  record State(Map<String, Long> values) {}

  /** Fails before its writes, because a rejection does not undo them on the heap. */
  class Memory extends TypedStateMachine<Command, Long, State> implements Counters {
    private final Code code;
    private Map<String, Long> values = new TreeMap<>();

    Memory(Code code) {
      super(COMMANDS, Codec.LONG, Codec.of(State.class));
      this.code = code;
    }

    @Override
    public Code code() {
      return code;
    }

    @Override
    protected Long apply(Command command, long index) throws Exception {
      injectFault(command, index);
      return run(command);
    }

    @Override
    public long value(String name) {
      return values.getOrDefault(name, 0L);
    }

    @Override
    public void store(String name, long value) {
      values.put(name, value);
    }

    @Override
    protected State state() {
      return new State(new TreeMap<>(values));
    }

    @Override
    protected void restoreState(State state) {
      values = new TreeMap<>(state.values());
    }
  }
}
