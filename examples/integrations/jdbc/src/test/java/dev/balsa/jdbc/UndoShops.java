// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * One shop on the heap and in SQL, whose results depend on earlier commands and on deadlines. The
 * commands are {@code add N}, {@code hold NAME MILLIS}, {@code pay NAME}, {@code divide} and {@code
 * peek}. The migration doubles the stock; in SQL it is refused for 100 pieces or more.
 */
final class UndoShops {
  private UndoShops() {}

  /** Records how each command ends in {@code apply}, and has some do nothing. */
  static final class Journal {
    static final String REJECTED = "rejected";

    final Map<Long, String> results = new TreeMap<>();
    private final Set<Long> inert;

    Journal(Set<Long> inert) {
      this.inert = inert;
    }

    private Long run(long index, Supplier<Long> command) {
      if (inert.contains(index)) {
        return 0L;
      }
      try {
        Long result = command.get();
        results.put(index, "returned " + result);
        return result;
      } catch (RejectedException e) {
        results.put(index, REJECTED);
        throw e;
      }
    }
  }

  static TypedMachine<String, Long> of(String kind, int version, Journal journal) {
    return kind.equals("heap")
        ? new OnHeap(version, journal)
        : new InSql(kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite(), version, journal);
  }

  interface Store extends Timed {
    long free();

    void add(long pieces);

    void hold(String name, Instant due);

    boolean release(String name);

    default Long run(String command) {
      String[] words = command.split(" ", -1);
      switch (words[0]) {
        case "add" -> add(Long.parseLong(words[1]));
        case "hold" -> {
          if (free() < 1) {
            throw RejectedException.of("sold-out", words[1]);
          }
          add(release(words[1]) ? 0 : -1);
          hold(words[1], now().plusMillis(Long.parseLong(words[2])));
        }
        case "pay" -> {
          if (!release(words[1])) {
            throw RejectedException.of("expired", words[1]);
          }
        }
        case "divide" -> {
          return 1000 / free();
        }
        case "peek" -> {
          return free() == 0 ? null : Long.valueOf(free());
        }
        default -> throw new IllegalStateException("injected");
      }
      return free();
    }
  }

  static final class OnHeap extends TypedStateMachine<String, Long, OnHeap.State>
      implements Store, Versioned {
    record State(long free, SortedMap<String, Instant> holds) {}

    private final int supported;
    private final Journal journal;
    private long free;
    private SortedMap<String, Instant> holds = new TreeMap<>();

    /** A mistake that a restart does not show. */
    boolean restoresWithoutClearing;

    OnHeap(int supported, Journal journal) {
      super(Codec.STRING, Codec.LONG, Codec.of(State.class));
      this.supported = supported;
      this.journal = journal;
    }

    @Override
    protected Long apply(String command, long index) {
      return journal.run(index, () -> run(command));
    }

    @Override
    public long free() {
      return free;
    }

    @Override
    public void add(long pieces) {
      free += pieces;
    }

    @Override
    public void hold(String name, Instant due) {
      holds.put(name, due);
    }

    @Override
    public boolean release(String name) {
      return holds.remove(name) != null;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return holds.values().stream().min(Instant::compareTo);
    }

    @Override
    public void onTime(Instant now) {
      free += holds.size();
      holds.values().removeIf(due -> !due.isAfter(now));
      free -= holds.size();
    }

    @Override
    public int supportedVersion() {
      return supported;
    }

    @Override
    public List<Migration> migrations() {
      return supported == 1 ? List.of() : List.of(Migration.of(2, () -> add(free)));
    }

    @Override
    protected State state() {
      return new State(free, new TreeMap<>(holds));
    }

    @Override
    protected void restoreState(State state) {
      free = state.free;
      if (restoresWithoutClearing) {
        holds.putAll(state.holds);
      } else {
        holds = state.holds;
      }
    }
  }

  static final class InSql extends JdbcMachine<String, Long> implements Store, Versioned {
    private final int supported;
    private final Journal journal;

    InSql(SqlDatabase database, int supported, Journal journal) {
      super(
          database,
          Codec.STRING,
          Codec.LONG,
          "CREATE TABLE stock (id INT PRIMARY KEY, pieces BIGINT CHECK (pieces < 200))",
          "INSERT INTO stock VALUES (1, 0)",
          "CREATE TABLE holds (name VARCHAR PRIMARY KEY, due BIGINT)");
      this.supported = supported;
      this.journal = journal;
    }

    @Override
    protected Long apply(String command, long index) {
      return journal.run(index, () -> run(command));
    }

    @Override
    public long free() {
      return queryFirst("SELECT pieces FROM stock", row -> row.getLong(1)).orElseThrow();
    }

    @Override
    public void add(long pieces) {
      update("UPDATE stock SET pieces = pieces + ?", pieces);
    }

    @Override
    public void hold(String name, Instant due) {
      update("INSERT INTO holds (name, due) VALUES (?, ?)", name, due);
    }

    @Override
    public boolean release(String name) {
      return update("DELETE FROM holds WHERE name = ?", name) > 0;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return queryInstant("SELECT MIN(due) FROM holds");
    }

    @Override
    public void onTime(Instant now) {
      add(update("DELETE FROM holds WHERE due <= ?", now));
    }

    @Override
    public int supportedVersion() {
      return supported;
    }

    @Override
    public List<Migration> migrations() {
      String doubling = "UPDATE stock SET pieces = 2 * pieces";
      return supported == 1
          ? List.of()
          : List.of(Migration.sql(2, "ALTER TABLE holds ADD COLUMN note VARCHAR", doubling));
    }
  }
}
