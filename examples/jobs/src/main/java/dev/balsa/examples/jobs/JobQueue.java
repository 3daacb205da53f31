// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Timed;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** One shard's jobs, in SQLite. */
@NullMarked
final class JobQueue extends JdbcMachine<Jobs.Command, Jobs.Result> implements Timed {
  JobQueue() {
    super(
        SqlDatabase.sqlite(),
        Jobs.PROTOCOL.commands(),
        Jobs.PROTOCOL.results(),
        "CREATE TABLE jobs (id INTEGER PRIMARY KEY, payload TEXT, state TEXT, attempt, ends)",
        "CREATE INDEX by_state ON jobs (state, ends, id)");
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
    return query("SELECT COUNT(*) FROM jobs WHERE state = ?", row -> row.getLong(1), state).get(0);
  }
}
