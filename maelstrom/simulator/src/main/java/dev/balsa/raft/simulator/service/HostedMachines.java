// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The state machines of one host, and the faults that wait for their calls until a crash. */
@NullMarked
public final class HostedMachines {
  /** The fault kinds of these names count only when a replica has gone through them. */
  public enum Effect {
    HALT,
    SKIP,
    REOPEN,
    LOST_TRANSACTION,
    REPLACE_STATE
  }

  /** By group: the latest state machine of the running process. */
  public final Map<Long, ObservedStateMachine<?>> byGroup = new TreeMap<>();

  /** What has happened on this host in any run. */
  public final Set<Effect> effects = EnumSet.noneOf(Effect.class);

  /** The process dies in the next such call of a database. */
  public DatabaseFiles.@Nullable Step fatalStep;

  /** The next batch fails before the user's state machine sees it. */
  public boolean failsNextBatch;

  /** The databases throw {@code TransientStorageException}. */
  public boolean isStorageFailing;

  /** The next transaction that has spanned so many batches is lost; 0 if none is. */
  public long losesTransactionAfter;

  /** Whether a replica may have discarded its state. Outlasts a crash, as the request does. */
  public boolean isReplacing;

  /** The time that each command takes, as the apply worker's clock shows it. */
  public long commandNanos;

  /** The entries whose commands take no time, in a typed machine. */
  public Predicate<byte[]> isCheap = entry -> false;

  /** What commands have taken in the apply worker's current step. */
  public long spentNanos;

  /** How many batches have taken a state machine further than it had ever been. */
  public long newBatches;

  final LongFunction<FailingCommands> failingCommands;

  private final Map<Long, Integer> deletions = new TreeMap<>();

  /** {@code failingCommands} is by group. */
  public HostedMachines(LongFunction<FailingCommands> failingCommands) {
    this.failingCommands = failingCommands;
  }

  /** Whether an injected failure keeps this group's state machine from going on. */
  public boolean hasFailed(long group) {
    ObservedStateMachine<?> machine = byGroup.get(group);
    return machine != null && machine.hasFailed();
  }

  /** Whether an injected failure has ever made this run of the group stop applying. */
  public boolean wasInterrupted(long group) {
    ObservedStateMachine<?> machine = byGroup.get(group);
    return machine != null && machine.wasInterrupted;
  }

  /** How often this host has deleted its replica of this group, in any run. */
  public int deletionsOf(long group) {
    return deletions.getOrDefault(group, 0);
  }

  public void onDeleted(long group) {
    deletions.merge(group, 1, Integer::sum);
  }

  public void onCrashed() {
    byGroup.clear();
    fatalStep = null;
    failsNextBatch = false;
    spentNanos = 0;
    isStorageFailing = false;
    losesTransactionAfter = 0;
  }
}
