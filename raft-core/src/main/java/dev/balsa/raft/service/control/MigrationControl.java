// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.control;

import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Connects the host to a typed state machine's migrations, which {@link TypedControl#versionEntry}
 * puts into the log. The typed machines implement it.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public interface MigrationControl {
  /** The digest of code without migrations. */
  long NONE = 0;

  /** The digest of a catalog whose shards have migrations. Each shard compares its own. */
  long IN_SHARDS = 1;

  /** The digest of a catalog whose shards on this host have none. Without shards it is NONE. */
  long NOT_IN_SHARDS = 2;

  /** A hash of this code's schema steps and its migrations up to this version, or a constant. */
  long digest(int version);

  /**
   * Why the pending migrations up to this version have failed on an empty copy of this replica's
   * schema, or would skip a file that cannot run; otherwise null. It is known from the start, so
   * the call does no work.
   */
  @Nullable String trialFailure(int version);

  /** Why a new service cannot begin at this version without a file that cannot run; else null. */
  @Nullable String skippedFile(int version);

  /**
   * Whether the SQL of the raise at this index has failed. The log holds that SQL, not the code.
   */
  boolean hasSqlFailedAt(long index);

  /** For a catalog: this host's replicas by shard, or null while it is starting some of them. */
  @Nullable Map<Long, TypedControl> shards();

  /** Sets where a catalog finds its {@link #shards}. */
  void trackShards(Supplier<@Nullable Map<Long, TypedControl>> shards);

  /** Sets how a shard finds out whether it is still being created, and so has no data. */
  void trackCreation(BooleanSupplier isBeingCreated);

  /** Whether this command may run a migration. */
  boolean isMigration(byte[] command);

  /** How many raises the group has refused. One that was made before the last refusal is void. */
  long refusals();

  /** Why the last raise was refused; null if none was, or the group has reached its version. */
  @Nullable String refusal();

  /**
   * Whether this code has migrations or {@link #needsFirstRaise}, and the group is new and still at
   * version 1.
   */
  boolean awaitsFirstRaise();

  /** Whether the machine's own code runs only above version 1, so that a new group must raise. */
  boolean needsFirstRaise();

  /** The highest version to which a new group raises itself. */
  int firstRaiseLimit();

  /** Lets a simulated group begin as one that an earlier release has founded. Before the start. */
  void limitFirstRaise(int version);

  /** Makes {@link #needsFirstRaise} true, for a simulated group's founders. Before the start. */
  void requireFirstRaise();

  /** The command after which {@link #awaitsFirstRaise} also survives a restart. */
  byte[] newGroupEntry();

  /** Sets what gets true before each migration and false after it, on the applying thread. */
  void observe(Consumer<Boolean> isRunning);

  /** Sets the group and the clock with which each method is logged. Before the start. */
  void logAs(long group, LongSupplier nanoClock);

  /** Leaves all raises to a shard catalog, and lets it know of the migrations. Before the start. */
  void runAsShardOf(MigrationControl catalog);
}
