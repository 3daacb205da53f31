// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.Versioned;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** One shard's jobs, in SQLite. */
@NullMarked
class JobQueue extends JdbcMachine<Jobs.Command, Jobs.Result> implements Timed, Versioned {
  static final int VERSION = 2;

  JobQueue() {
    super(
        SqlDatabase.sqlite(),
        Jobs.PROTOCOL.commands(),
        Jobs.PROTOCOL.results(),
        "CREATE TABLE jobs (id INTEGER PRIMARY KEY, payload TEXT, state TEXT, attempt, ends)",
        "CREATE INDEX by_state ON jobs (state, ends, id)");
  }

  @Override
  public int supportedVersion() {
    return VERSION;
  }

  /** Version 2 keeps the number of completed jobs, which version 1 has to count. */
  @Override
  public List<Migration> migrations() {
    return List.of(
        Migration.sql(
            2,
            "CREATE TABLE done AS SELECT COUNT(*) AS total FROM jobs WHERE state = 'DONE'",
            "CREATE TRIGGER on_done AFTER UPDATE OF state ON jobs WHEN new.state = 'DONE'"
                + " BEGIN UPDATE done SET total = total + 1; END"));
  }

  @Override
  protected Jobs.Result apply(Jobs.Command command, long index) {
    if (command instanceof Jobs.Submit submit) {
      return change("INSERT INTO jobs VALUES (?, ?, 'WAITING', 0, 0)", index, submit.payload());
    } else if (command instanceof Jobs.Take take) {
      return change(
          "UPDATE jobs SET state = 'LEASED', attempt = attempt + 1, ends = ?"
              + " WHERE id = (SELECT MIN(id) FROM jobs WHERE state = 'WAITING' AND ends = 0)",
          now().plus(take.lease()));
    }
    Jobs.Complete done = (Jobs.Complete) command;
    return change(
        "UPDATE jobs SET state = 'DONE' WHERE id = ? AND attempt = ? AND state = 'LEASED'",
        done.id(),
        done.attempt());
  }

  private Jobs.Result change(String sql, Object... parameters) {
    Optional<Jobs.Result> changed =
        queryFirst(
            sql + " RETURNING id, attempt, payload",
            row -> new Jobs.Job(row.getLong(1), row.getInt(2), row.getString(3)),
            parameters);
    return changed.orElse(new Jobs.None());
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return queryInstant("SELECT MIN(ends) FROM jobs WHERE state = 'LEASED'");
  }

  @Override
  public void onTime(Instant now) {
    update("UPDATE jobs SET state = 'WAITING', ends = 0 WHERE state = 'LEASED' AND ends <= ?", now);
  }

  long count(Jobs.State state) {
    if (state == Jobs.State.DONE && version() >= 2) {
      return query("SELECT total FROM done", row -> row.getLong(1)).get(0);
    }
    return query("SELECT COUNT(*) FROM jobs WHERE state = ?", row -> row.getLong(1), state).get(0);
  }
}
