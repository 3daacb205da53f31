// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.machine;

import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.spi.MachineControl;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the host asks of a typed state machine while it starts a group, applies its commands and
 * answers its reads. The features that only typed machines have are not here: the machine supplies
 * them as parts of the group.
 *
 * <p><b>Threads.</b> Any, unless a method says otherwise.
 */
@NullMarked
public interface HostedMachine extends MachineControl {
  /** That of a typed machine or its wrapper; empty for any other machine. */
  static Optional<HostedMachine> find(StateMachine<?> machine) {
    return machine
        .machineControl()
        .map(
            control -> {
              if (control instanceof HostedMachine typed) {
                return typed;
              }
              throw new IllegalArgumentException(
                  "machineControl() of %s returns a %s, which is not Balsa's; return that of the typed machine that it wraps, or nothing"
                      .formatted(machine.getClass().getName(), control.getClass().getName()));
            });
  }

  /**
   * Refuses a start at which the machine would fail soon: if it conflicts with the records that the
   * log has after the applied index, or if it would found a group on migrations that fail.
   */
  void checkStart(HostContext context, long group, long applied, RecoveredLog log)
      throws IOException;

  /** Notes that this member founds the group on data that no group has had. */
  void onImport();

  /**
   * Has a machine on the heap compare its replay with the results that another build has given
   * before its last orderly stop.
   *
   * @return takes the replica's last status at an orderly stop, and records this build's results
   */
  Consumer<Status> compareWithLastBuild(
      HostContext context, long group, long founding, long applied);

  /** Whether the replay has yet to reach the end of that comparison. */
  boolean isComparingWithLastBuild();

  /**
   * Makes the machine stop at recorded facts, such as a release, that differ from its own.
   *
   * @param accepted the option {@code acceptRelease}
   * @param onRefusal gets the reason before the machine stops
   */
  void enforceFacts(String accepted, Consumer<String> onRefusal);

  /** Whether the group has recorded its facts, in a log that ends at this index. */
  boolean hasFacts(long lastIndex);

  /** Whether the machine has applied no feature level as high as this one. */
  boolean lacksFeatureLevel(int level);

  /** Whether this command may run a migration. */
  boolean isMigration(byte[] command);

  /** What the last state check that this replica has applied has found. */
  Findings findings();

  /** The highest application version that this code runs, from 1. */
  int supportedVersion();

  /** Whether the machine has called {@code runPreviousRelease}, also in a first release. */
  boolean runsPreviousRelease();

  /**
   * Unpacks and checks the kept release, if there is one that is not loaded yet.
   *
   * @param directory the host's machine directory, for its jars; null for a temporary one
   * @throws java.io.UncheckedIOException if it does not fit this build, or cannot be unpacked
   */
  void loadKeptRelease(@Nullable Path directory);

  /**
   * The id of the release that runs at this version, as text. It is empty if that is unknown, and
   * null if this build has no code for the version.
   */
  @Nullable String releaseAt(int version);

  /**
   * Whether the group is new and awaits its first raise, so that its build may yet be corrected.
   */
  boolean isReleaseProvisional();

  /** The application version in use, as of the last applied batch. */
  int version();

  /**
   * Why a user's bytes must not enter the log, as the failure of that call; empty if they may.
   *
   * @param acceptsRawCommands the answer of the machine that the node runs, which may be a wrapper
   */
  Optional<RuntimeException> rejectionOf(byte[] entry, boolean acceptsRawCommands);

  /**
   * The class of the command that the machine has run since the last call; null if it has run none,
   * as for a retry. For the apply worker, after each result.
   */
  @Nullable Class<?> takeAppliedType();

  /** Whether a {@link CheckedEntry} runs none of the user's commands. */
  boolean isInternal(byte[] entry);

  /** Whether an entry with this result has run a command, unlike a retry. */
  boolean hasRun(@Nullable Object result);

  /**
   * Whether {@code machine} reads a batch's size again after each result, so that the host may end
   * the batch there. False for a wrapper.
   */
  boolean allowsEarlyEnd(StateMachine<?> machine);

  /** What lets a group halt at a failed entry and skip it. */
  EntrySkipper skipper();

  /** What lets one transaction of a database span batches; empty on the heap. */
  Optional<Transactions> transactions();

  /**
   * Runs clients' reads, one call at a time with those of the state machine.
   *
   * @param epochMillis the time that they see, unless the replicated time is later
   */
  void runReads(long epochMillis, Runnable reads);

  /**
   * Whether entries or a snapshot have provably changed the state of this machine on the heap;
   * false if that is unknown. One call at a time with those of the state machine.
   */
  boolean differsFromInitialState();

  /** The open sessions as of the last applied batch. */
  int openSessions();

  /** What counts toward the session table's {@code maxBytes}, as of that batch. */
  long sessionBytes();

  /** As {@link #sessionBytes}, without the rows of expired keys, which fill a healthy table. */
  long liveSessionBytes();

  /**
   * How close the table is to a refusal: its live bytes, its sessions or its fullest share,
   * whichever is highest, in percent of the limit and rounded down. It can exceed 100.
   */
  int sessionTablePercent();

  /**
   * Whether the table, or a caller's share of it, was at a limit after the last batch, or was near
   * one and has recently rejected a call.
   */
  boolean isSessionTableFull();
}
