// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.rocksdb.RocksMachine;
import java.math.BigDecimal;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.rocksdb.RocksDBException;

/** Named counters and one alarm, on SQLite, H2, RocksDB or the heap. */
public interface Counters extends StateMachine<Applied<Long>>, Timed, Versioned {
  Codec<Command> COMMANDS = Codec.of(Command.class);

  sealed interface Command {}

  /** Returns the counter's new value. */
  record Add(String counter, long amount) implements Command {}

  /** Returns when the alarm is due. It then increments the counter "alarms". */
  @Since(2)
  record SetAlarm(Duration after) implements Command {}

  static Counters of(long shard) {
    return switch ((int) (shard % 4)) {
      case 1 -> new Sql(SqlDatabase.sqlite());
      case 2 -> new Sql(SqlDatabase.h2());
      case 3 -> new Rocks();
      default -> new Memory();
    };
  }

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
    return 2;
  }

  class Sql extends JdbcMachine<Command, Long> implements Counters {
    Sql(SqlDatabase database) {
      super(
          database,
          COMMANDS,
          Codec.LONG,
          "CREATE TABLE counters (name VARCHAR PRIMARY KEY, amount BIGINT)",
          "CREATE TABLE bound (id BIGINT PRIMARY KEY, a VARCHAR, b VARCHAR, c VARCHAR, d BIGINT,"
              + " e BOOLEAN, f DOUBLE PRECISION)");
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
      return run(command);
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

  class Rocks extends RocksMachine<Command, Long> implements Counters {
    Rocks() {
      super(COMMANDS, Codec.LONG);
    }

    @Override
    protected Long apply(Command command, long index) throws Exception {
      return run(command);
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

  class Memory extends TypedStateMachine<Command, Long, State> implements Counters {
    private Map<String, Long> values = new TreeMap<>();

    Memory() {
      super(COMMANDS, Codec.LONG, Codec.of(State.class));
    }

    @Override
    protected Long apply(Command command, long index) throws Exception {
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
