// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import dev.balsa.raft.model.Membership;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Internal: connects the host to a typed state machine's replicated time and application version.
 * The typed machines implement it; a class that wraps one must pass on {@link
 * StateMachine#machineControl}.
 *
 * <p><b>Threads.</b> Any.
 *
 * @hidden
 */
@NullMarked
@SuppressWarnings("InvalidBlockTag") // javadoc knows @hidden
public interface MachineControl {
  /** The deadline of a machine that has none. */
  long NO_DEADLINE = Long.MAX_VALUE;

  /** The highest application version that this code runs, from 1. */
  int supportedVersion();

  /** The copies of earlier releases that the machine runs before a raise, the newest first. */
  default List<Object> earlierReleases() {
    return List.of();
  }

  /** Whether the machine has called {@code runPreviousRelease}, also in a first release. */
  default boolean runsPreviousRelease() {
    return false;
  }

  /** Whether the first of {@link #earlierReleases} is of a kept jar, and no source copy. */
  default boolean hasKeptRelease() {
    return false;
  }

  /** A new machine of the kept jar, which can run by itself; null without a kept jar. */
  default @Nullable Object newKeptMachine() {
    return null;
  }

  /**
   * Unpacks and checks the kept release, if there is one that is not loaded yet.
   *
   * @param directory the host's machine directory, for its jars; null for a temporary one
   * @throws java.io.UncheckedIOException if it does not fit this build, or cannot be unpacked
   */
  default void loadKeptRelease(@Nullable Path directory) {}

  /**
   * The id of the release that runs at this version, as text. It is empty if that is unknown, and
   * null if this build has no code for the version.
   */
  default @Nullable String releaseAt(int version) {
    return "";
  }

  /**
   * Whether the group is new and awaits its first raise, so that its build may yet be corrected.
   */
  default boolean isReleaseProvisional() {
    return false;
  }

  /** The lowest application version at which the machine or one of its copies runs a command. */
  default int oldestRunnableVersion() {
    return 1;
  }

  /** The application version in use, as of the last applied batch. */
  int version();

  /** The same as of the entry that is being applied. Only for the thread that calls the machine. */
  default int appliedVersion() {
    return version();
  }

  /** The command that raises the application version to at least {@code version}. */
  byte[] versionEntry(int version);

  /**
   * Why a user's bytes must not enter the log, as the failure of that call; empty if they may, and
   * by default.
   *
   * @param acceptsRawCommands the answer of the machine that the node runs, which may be a wrapper
   */
  default Optional<RuntimeException> rejectionOf(byte[] entry, boolean acceptsRawCommands) {
    return Optional.empty();
  }

  /**
   * An entry that Balsa has encoded and checked, so that {@link #rejectionOf} need not decode it.
   *
   * @param bytes never changed afterwards
   * @param isRepeatable whether it is safe to send again. Its outcome is then reported as unknown
   *     as soon as a retry is likely to be faster than waiting
   * @param term if present, only this member may append it, as the leader of this term
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record CheckedEntry(byte[] bytes, boolean isRepeatable, OptionalLong term) {
    /** An entry that any leader may append, and that is not sent again. */
    public static CheckedEntry of(byte[] bytes) {
      return new CheckedEntry(bytes, false, OptionalLong.empty());
    }

    /** An entry that any leader may append, and that is safe to send again. */
    public static CheckedEntry repeatable(byte[] bytes) {
      return new CheckedEntry(bytes, true, OptionalLong.empty());
    }
  }

  /**
   * The class of the command that the machine has run since the last call; null if it has run none,
   * as for a retry, and by default. For the apply worker, after each result.
   */
  default @Nullable Class<?> takeAppliedType() {
    return null;
  }

  /** Whether a {@link CheckedEntry} runs none of the user's commands; false by default. */
  default boolean isInternal(byte[] entry) {
    return false;
  }

  /** Whether an entry with this result has run a command, unlike a retry; true by default. */
  default boolean hasRun(@Nullable Object result) {
    return true;
  }

  /**
   * Whether {@code machine} reads a batch's size again after each result, so that the host may end
   * the batch there. False for a wrapper, and by default.
   */
  default boolean allowsEarlyEnd(StateMachine<?> machine) {
    return false;
  }

  /** The machine's part in running migrations; by default it has none. */
  default Optional<MigrationControl> migrationControl() {
    return Optional.empty();
  }

  /** Whether the leader must append time entries. Constant. */
  boolean usesTime();

  /**
   * The command that advances the time by {@code elapsedMillis}, and to at least {@code
   * floorMillis} since 1970.
   */
  byte[] timeEntry(long elapsedMillis, long floorMillis);

  /**
   * As {@link #timeEntry}, and has the deadline checked before each command up to the next time
   * entry. The default returns {@link #timeEntry}.
   */
  default byte[] exactTimeEntry(long elapsedMillis, long floorMillis) {
    return timeEntry(elapsedMillis, floorMillis);
  }

  /**
   * Whether the leader must append no time entry until the raise, because it lacks the code of the
   * group's version. A member that has that code could fire a deadline at any such entry.
   */
  default boolean isTimeSuspended() {
    return false;
  }

  /**
   * Whether this member would fire no deadline before the coming raise. The leader then uses {@link
   * #timeEntry}, because a member without the code of the group's version stops at an exact entry.
   */
  default boolean hasNoTimerYet() {
    return false;
  }

  /** The machine's half of the state check; by default it has none. */
  default Optional<CheckControl> checks() {
    return Optional.empty();
  }

  /** What lets a group halt at a failed entry and skip it; by default the group fails. */
  default Optional<EntrySkipper> skipper() {
    return Optional.empty();
  }

  /** What lets one transaction of a database span batches; by default each batch commits. */
  default Optional<Transactions> transactions() {
    return Optional.empty();
  }

  /** The replicated time as of the last applied batch, in milliseconds since 1970. */
  long nowMillis();

  /**
   * The machine's next deadline as of that batch, in milliseconds since 1970, or {@link
   * #NO_DEADLINE}.
   */
  long deadlineMillis();

  /**
   * Runs clients' reads, one call at a time with those of the state machine.
   *
   * @param epochMillis the time that they see, unless the replicated time is later
   */
  default void runReads(long epochMillis, Runnable reads) {
    reads.run();
  }

  /**
   * A command's result as the machine stores it for retries, at the application version in use, so
   * that a test can compare the results of older and newer code. Empty for null, and by default.
   * One call at a time with those of the state machine.
   */
  default byte[] encodeResult(@Nullable Object result) {
    return new byte[0];
  }

  /**
   * Whether entries or a snapshot have provably changed the state of this machine on the heap;
   * false if that is unknown, and by default. One call at a time with those of the state machine.
   */
  default boolean differsFromInitialState() {
    return false;
  }

  /** The open sessions as of the last applied batch. */
  default int openSessions() {
    return 0;
  }

  /** What counts toward the session table's {@code maxBytes}, as of that batch. */
  default long sessionBytes() {
    return 0;
  }

  /** As {@link #sessionBytes}, without the rows of expired keys, which fill a healthy table. */
  default long liveSessionBytes() {
    return 0;
  }

  /**
   * Where sessions and their results have a bound of their own: the used part of it, or of the
   * fullest caller's share of it; from 1 it is full. Otherwise 0.
   */
  default double sessionHeapRatio() {
    return 0;
  }

  /** Whether the idempotency keys are only in the machine's database, and take no heap. */
  default boolean keepsKeysInDatabase() {
    return false;
  }

  /**
   * The share with the highest {@link Share#usedRatio}; it reads each caller's counters. After a
   * restore, a caller that has only keys is left out until its next call.
   */
  default Optional<Share> fullestSessionShare() {
    return Optional.empty();
  }

  /**
   * What one caller has in the session table, and its part of the limits.
   *
   * @param caller the id of the sessions' and keys' owner
   */
  record Share(
      long caller, int percent, long liveBytes, long maxBytes, int sessions, int maxSessions) {
    /** The used part of the bytes or of the sessions, whichever is higher; from 1 it is full. */
    public double usedRatio() {
      return Math.max((double) liveBytes / maxBytes, (double) sessions / maxSessions);
    }
  }

  /**
   * How close the table is to a refusal: its live bytes, its sessions or its fullest share,
   * whichever is highest, in percent of the limit and rounded down. It can exceed 100.
   */
  default int sessionTablePercent() {
    return 0;
  }

  /**
   * Whether the table, or a caller's share of it, was at a limit after the last batch, or was near
   * one and has recently rejected a call.
   */
  default boolean isSessionTableFull() {
    return false;
  }

  /** A hash of the application's jars; 0 if that is unknown, as for a class folder. */
  default long buildHash() {
    return 0;
  }

  /** The machine's part in recording the group's facts; empty for a machine on the heap. */
  default Optional<MachineFacts> facts() {
    return Optional.empty();
  }

  /** The machine's part in recording the group's settings; empty if it takes none. */
  default Optional<Settings> settingsControl() {
    return Optional.empty();
  }

  /**
   * A database's open transaction. The machine itself commits it before a flush, a checkpoint and a
   * state check. Called between batches, one call at a time with those of the state machine.
   */
  interface Transactions {
    /**
     * Lets the following batches end without a commit while {@link #uncommittedBytes} is at most
     * this. It is 0 until the first call.
     */
    void commitAbove(long bytes);

    /** The heap, in bytes, that the uncommitted batches hold; 0 only if there are none. */
    long uncommittedBytes();

    /** Commits those batches, unless the last one has failed. It need not sync. */
    void commit() throws Exception;
  }

  /**
   * Compares what the members of a group state (strict mode, schema steps and record shapes) with
   * what its log has recorded. All bytes are opaque to the host. For any thread.
   */
  interface Settings {
    /** Whether the machine has no state and no settings, and has applied no command. */
    boolean isNewGroup();

    /** Notes that this member founds the group on data that no group has had. */
    void onImport();

    /** Whether {@link #onImport} was called, and the group has recorded no settings since. */
    boolean isNewImport();

    /** Whether the group has recorded any settings. */
    boolean isRecorded();

    /** Whether it has recorded strict mode. */
    boolean isStrict();

    /** Whether a database may have rows that were converted by the rules outside strict mode. */
    boolean hasOldRows();

    /** Whether this member states something other than the recorded settings. */
    boolean wantsChange(boolean strict);

    /** What this member states. */
    byte[] statement(boolean strict);

    /**
     * The command that records what all these statements agree on; null if that is nothing new.
     *
     * @param isComplete whether they are those of all members, and not only of a majority
     */
    byte @Nullable [] entry(
        Collection<byte[]> statements, boolean isComplete, boolean includesShapes);

    /**
     * If no shapes are recorded for the version in use: the members whose records conflict with
     * those of a majority of {@code members}, each with the majority's for {@link #checkShapes}.
     */
    Map<Long, byte[]> outliers(Map<Long, byte[]> statements, int members);

    /**
     * The same for those that conflict with a quorum of this configuration, in which learners do
     * not count. The host calls this one. The default counts all members alike.
     */
    default Map<Long, byte[]> outliers(Map<Long, byte[]> statements, Membership members) {
      return outliers(statements, members.members().size());
    }

    /** Whether the machine has applied no feature level as high as this one. */
    default boolean lacksFeatureLevel(int level) {
      return false;
    }

    /** The command that records a level for which {@link #lacksFeatureLevel} is true. */
    default byte[] featureLevelEntry(int level) {
      throw new UnsupportedOperationException("this machine does not use the feature level");
    }

    /** Whether any codec of this machine is derived from records. Constant. */
    boolean hasShapes();

    /** The recorded shapes, for another member's {@link #checkShapes}; null if there are none. */
    byte @Nullable [] recordedShapes();

    /** Whether this command records shapes. */
    boolean carriesShapes(byte[] command);

    /** Throws, naming the record, if this machine conflicts with the shapes in the command. */
    void checkShapes(byte[] command) throws IOException;
  }

  /** Whether the machine's codec reads this command, which has no envelope. For any thread. */
  default boolean canDecode(byte[] command) {
    return true;
  }
}
