// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.examples.locks.DivisibleLocks.PROTOCOL;
import static dev.balsa.examples.locks.DivisibleLocks.require;

import dev.balsa.examples.locks.DivisibleLocks.Acquire;
import dev.balsa.examples.locks.DivisibleLocks.Command;
import dev.balsa.examples.locks.DivisibleLocks.Division;
import dev.balsa.examples.locks.DivisibleLocks.Freeze;
import dev.balsa.examples.locks.DivisibleLocks.Keep;
import dev.balsa.examples.locks.DivisibleLocks.Kept;
import dev.balsa.examples.locks.DivisibleLocks.Part;
import dev.balsa.examples.locks.DivisibleLocks.Purge;
import dev.balsa.examples.locks.DivisibleLocks.Release;
import dev.balsa.examples.locks.DivisibleLocks.Renew;
import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.Versioned;
import dev.balsa.server.BalsaServer;
import java.time.Instant;
import java.util.Optional;

/**
 * {@link DivisibleLocks} in SQLite. {@code Keep} only records the part, and the foreign tickets
 * stay until {@code Purge}. Every statement on tickets therefore names a lock that the shard owns,
 * or is limited to its own buckets.
 */
class SqlLocks extends JdbcMachine<Command, Long> implements Timed, Versioned {
  /** The number of parts must divide this. Each own bucket costs a look-up per deadline. */
  static final int BUCKETS = 16;

  /** Small enough that other commands do not wait long for a batch. */
  static final int PURGE_ROWS = 10_000;

  private final int purgeRows;

  SqlLocks(int purgeRows) {
    super(
        SqlDatabase.sqlite(),
        PROTOCOL.commands(),
        PROTOCOL.results(),
        """
        CREATE TABLE tickets (
          lock TEXT NOT NULL, owner TEXT NOT NULL, bucket INTEGER NOT NULL, token INTEGER NOT NULL,
          lease INTEGER NOT NULL, ends INTEGER NOT NULL, PRIMARY KEY (lock, owner))""",
        "CREATE INDEX tickets_by_bucket ON tickets (bucket, ends, token)",
        "CREATE TABLE buckets (bucket INTEGER PRIMARY KEY, is_own INTEGER NOT NULL)",
        """
        CREATE TABLE division (
          id TEXT NOT NULL, is_frozen INTEGER NOT NULL, part INTEGER NOT NULL,
          parts INTEGER NOT NULL)""");
    this.purgeRows = purgeRows;
  }

  public static void main(String[] args) {
    BalsaServer.sharded(PROTOCOL, id -> new SqlLocks(PURGE_ROWS), SqlLocks::holder).run(args);
  }

  @Override
  public int supportedVersion() {
    return 2;
  }

  @Override
  protected Long apply(Command command, long index) {
    if (command instanceof Freeze freeze) {
      store(division().freeze(freeze.id()));
      return 0L;
    }
    if (command instanceof Keep keep) {
      return keep(keep.id(), keep.part());
    }
    if (command instanceof Kept kept) {
      return division().kept(kept.id(), kept.of());
    }
    if (command instanceof Purge purge) {
      return purge(purge.id());
    }
    if (command instanceof Acquire acquire) {
      division().requireOwn(acquire.lock());
      return acquire(acquire, index);
    }
    if (command instanceof Renew renew) {
      division().requireOwn(renew.lock());
      return renew(renew.lock(), renew.owner());
    }
    Release release = (Release) command;
    division().requireOwn(release.lock());
    long token = tokenOf(release.lock(), release.owner());
    update("DELETE FROM tickets WHERE lock = ? AND owner = ?", release.lock(), release.owner());
    return token;
  }

  private Division division() {
    return queryFirst(
            "SELECT id, is_frozen, part, parts FROM division",
            row ->
                new Division(
                    row.getString(1), row.getBoolean(2), new Part(row.getInt(3), row.getInt(4))))
        .orElse(Division.NONE);
  }

  private void store(Division next) {
    update("DELETE FROM division");
    Part part = next.part();
    update(
        "INSERT INTO division VALUES (?, ?, ?, ?)",
        next.id(),
        next.isFrozen(),
        part.number(),
        part.of());
  }

  private long keep(String id, Part part) {
    store(division().keep(id, part));
    require(BUCKETS % part.of() == 0, "part", "the number of parts must divide " + BUCKETS);
    update("UPDATE buckets SET is_own = (bucket % ? = ?)", part.of(), part.number());
    return 0;
  }

  private long purge(String id) {
    require(!division().isFrozen() && division().id().equals(id), "stale", "not kept with " + id);
    return update(
        """
        DELETE FROM tickets WHERE rowid IN (
          SELECT rowid FROM tickets WHERE bucket IN (SELECT bucket FROM buckets WHERE NOT is_own)
          ORDER BY bucket, ends, token LIMIT ?)""",
        purgeRows);
  }

  private long acquire(Acquire request, long token) {
    String lock = request.lock();
    int lease = request.leaseSeconds();
    require(lease >= 1 && lease <= 3600, "lease", "use 1 to 3600 seconds, not " + lease);
    require(tokenOf(lock, request.owner()) == 0, "duplicate", "use a new owner");
    int bucket = Part.numberOf(lock, BUCKETS);
    update("INSERT INTO buckets VALUES (?, 1) ON CONFLICT DO NOTHING", bucket);
    update(
        "INSERT INTO tickets VALUES (?, ?, ?, ?, ?, ?)",
        lock,
        request.owner(),
        bucket,
        token,
        lease,
        now().plusSeconds(lease));
    return token;
  }

  private long renew(String lock, String owner) {
    String extend = "UPDATE tickets SET ends = ? + 1000 * lease WHERE lock = ? AND owner = ?";
    require(update(extend, now(), lock, owner) == 1, "expired", "the lease has ended");
    return tokenOf(lock, owner);
  }

  private long tokenOf(String lock, String owner) {
    return number("SELECT token FROM tickets WHERE lock = ? AND owner = ?", lock, owner);
  }

  /** The holder's token, or 0. */
  long holder(String lock) {
    division().requireOwn(lock);
    return number("SELECT token FROM tickets WHERE lock = ? ORDER BY token LIMIT 1", lock);
  }

  /** The first column of the first row, or 0. */
  long number(String select, Object... parameters) {
    return queryFirst(select, row -> row.getLong(1), parameters).orElse(0L);
  }

  @Override
  public Optional<Instant> nextDeadline() {
    if (division().isFrozen()) {
      return Optional.empty();
    }
    return queryInstant(
        """
        SELECT min((SELECT min(ends) FROM tickets WHERE bucket = buckets.bucket))
        FROM buckets WHERE is_own""");
  }

  @Override
  public void onTime(Instant now) {
    update(
        "DELETE FROM tickets WHERE bucket IN (SELECT bucket FROM buckets WHERE is_own) AND ends <= ?",
        now);
  }
}
