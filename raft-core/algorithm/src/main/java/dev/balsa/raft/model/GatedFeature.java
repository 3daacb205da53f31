// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import org.jspecify.annotations.NullMarked;

/**
 * What each {@linkplain Membership#featureLevel() feature level} adds. Level 0 has replication,
 * snapshots and membership changes.
 *
 * <p>A released feature never changes its level, because stored logs and older members depend on
 * it. Later releases add constants, so do not store their ordinals.
 *
 * <p><b>Threads.</b> Immutable.
 */
@NullMarked
public enum GatedFeature {
  /** A durable state machine's snapshots are markers, and peers fetch its checkpoints. */
  CHECKPOINTS(1),

  /** A member that has lost its state rejoins under its id, as a new incarnation. */
  MEMBER_REPLACEMENT(1),

  /**
   * An upgraded group gets a founding id, and every leader commits that id before it appends
   * commands.
   */
  FOUNDING_IDS(1),

  /**
   * A leader has no lease once it has appended the loss of its own vote, so its successor need not
   * wait.
   */
  LEASE_ENDS_AT_REMOVAL(3),

  /** A host with a stale directory withdraws and resumes each replica separately. */
  WITHDRAWALS(3),

  /** One group is recovered or restored, under a new founding, while its hosts run. */
  GROUP_RECOVERY(3),

  /** The catalog records the replicas that each host stores, and which shards are lost. */
  SHARD_INVENTORIES(3),

  /** Row mappers get exact conversions instead of the driver's. */
  EXACT_SQL_VALUES(4),

  /** An invalid SQL value rejects the command instead of halting the group. */
  SQL_DATA_REJECTIONS(4),

  /**
   * A statement may read the clock with a date function that an index or a constraint also uses.
   */
  SQL_CLOCK_WITH_SCHEMA_FUNCTIONS(4),

  /**
   * A statement is also checked for a row order that depends on a schema step which not all members
   * have.
   */
  SQL_ORDER_CHECK(4),

  /** The service id survives a restore or a recovery. */
  PERMANENT_SERVICE_ID(4),

  /** The catalog records that a recovered group keeps one or two voters. */
  CHOSEN_GROUP_SIZES(4),

  /** A recovered group's configuration records where it left the old log. */
  RECOVERY_BRANCHES(5),

  /** The state keeps a hash of each migration, so that a later edit causes a warning. */
  MIGRATION_HASHES(5),

  /**
   * A migration is refused, instead of halting the group, in further cases where existing rows do
   * not fit a new column.
   */
  NEW_COLUMN_REFUSALS(5),

  /** A statement that is run with {@code update} may have a {@code RETURNING} clause. */
  SQL_RETURNING_IN_UPDATE(5),

  /** A table that only has the name of one of SQLite's shadow tables is an ordinary table. */
  SQL_SHADOW_TABLE_NAMES(5),

  /**
   * A state check of SQLite covers tables named like shadow tables, and omits virtual generated
   * columns, whose failure would hide other rows.
   */
  SQL_COMPLETE_HASHES(5),

  /** SQL libraries can use transactions and table metadata inside a command. */
  SQL_TRANSACTIONS(6),

  /** Sessions keep working when idempotency keys fill the session table or a caller's share. */
  SESSION_ALLOWANCE(7),

  /** A full session table drops only as many rows of expired keys as it must. */
  GRADUAL_KEY_REMOVAL(7),

  /** If {@code canonicalState()} returns the snapshot, the state's hash omits the sessions. */
  SNAPSHOT_HASH_WITHOUT_SESSIONS(7),

  /** A JDBC call that was refused on a pool's own thread halts the member, and rejects nothing. */
  SQL_POOL_FAILURES_HALT(7),

  /** The state in a snapshot or a hash may have strings with unpaired surrogates. */
  ANY_STRING_IN_STATE(8),

  /** A SQL group that has rows can turn on strict mode, and keeps its conversions of values. */
  STRICT_MODE_KEEPS_VALUES(9),

  /** A raise of the application version compares all jars of the members' releases. */
  RELEASES_HAVE_ALL_JARS(9),

  /** The log records what results depend on: the release, the SQL engine and the time zone. */
  RECORDED_FACTS(9),

  /** An odd member refuses calls also in a SQL group outside strict mode. */
  ODD_LENIENT_SQL_REFUSES(9),

  /** A command that SQLite would make store a decimal as the text of another is rejected. */
  SQL_EXACT_DECIMAL_TEXT(9),

  /** A record mapper in a command needs the column of a component whose version is in use. */
  SQL_SINCE_COLUMNS_REQUIRED(9),

  /** JPA's pooled ids, and JDBI on a lazy proxy or in a kept transaction, fail their command. */
  SQL_DOUBTFUL_CONNECTIONS_REFUSED(9),

  /**
   * A database keeps the idempotency keys off the heap. No entry then changes all keys at once, and
   * a new group gets a larger bound for them.
   */
  KEYS_IN_DATABASE(9),

  /** A remote port with TLS binds each new session to its client's certificate by default. */
  BOUND_SESSIONS(9);

  private final int level;

  GatedFeature(int level) {
    this.level = level;
  }

  /** The lowest feature level that has this feature. */
  public int level() {
    return level;
  }

  /**
   * Whether a group at this level, or a peer that supports it, has this feature. A state machine
   * must pass the level that its log has recorded: the node's level differs in a replay.
   *
   * @param featureLevel negative if unknown, in which case every feature is off
   */
  public boolean isOn(int featureLevel) {
    return featureLevel >= level;
  }
}
