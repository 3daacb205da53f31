// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.health.CallTrace;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.health.StatementTimes;
import dev.balsa.raft.load.Origin;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.machine.EntrySkipper;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.metrics.CallerLoad;
import dev.balsa.raft.node.metrics.Meters;
import dev.balsa.raft.node.metrics.SlowLog;
import dev.balsa.raft.node.request.Proposal;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reports where the time of one group's commands has gone: to the metrics of their types and
 * phases, the slow log, their traces and the report of the busiest callers. Neighbors with the same
 * type or times are added at once, because the meters are shared between threads.
 *
 * <p><b>Threads.</b> The group's apply tasks.
 */
@NullMarked
final class CommandTimes {
  private final Meters meters;
  private final SlowLog slowLog;
  private final CallerLoad callers;
  private final LongSupplier clock;
  private final long group;
  private final @Nullable HostedMachine control;

  /** The catalog's commands are no user's. */
  private final boolean isMetered;

  /** The latest commands, which all have this type and are not in the meters yet. */
  private @Nullable Class<?> type;

  private int typeRuns;
  private long typeNanos;

  /** The statements of the batch's slowest command, if that is slow. */
  private @Nullable StatementTimes slowStatements;

  CommandTimes(HostContext context, long group, @Nullable HostedMachine control) {
    this.meters = context.metrics;
    this.slowLog = context.calls.slowLog;
    this.callers = context.calls.callers;
    this.clock = context.clock::nanoTime;
    this.group = group;
    this.control = control;
    this.isMetered = group != GroupHealth.CATALOG_GROUP;
  }

  /** A typed machine is about to apply a batch. */
  void beforeBatch() {
    StatementTimes.begin(clock);
  }

  /** A typed machine has given the result of an entry after this time. */
  void onResult(long nanos, boolean isSlowest) {
    StatementTimes statements = StatementTimes.current();
    if (isSlowest && slowLog.isSlow(nanos)) {
      slowStatements = StatementTimes.end();
      StatementTimes.begin(clock);
    } else if (statements != null) {
      statements.clear();
    }
    Class<?> applied = control == null ? null : control.takeAppliedType();
    if (applied == null || !isMetered) {
      return;
    }
    if (applied != type) {
      flushType();
      type = applied;
    }
    typeRuns++;
    typeNanos += nanos;
  }

  private void flushType() {
    if (type != null && typeRuns > 0) {
      meters.commandTypes().add(type, typeRuns, typeNanos);
    }
    typeRuns = 0;
    typeNanos = 0;
  }

  /** The machine, which is {@code typed} or else on bytes, has applied a batch. */
  void onApplied(CommandBatch<?> batch, @Nullable EntrySkipper typed, long startNanos, long nanos) {
    StatementTimes afterLast = StatementTimes.end();
    flushType();
    if (isMetered) {
      recordProposals(batch, nanos, startNanos + nanos);
    }
    if (typed != null && slowLog.isSlow(batch.slowestNanos)) {
      slowLog.maybeLog(
          group,
          Calls.Kind.COMMAND,
          1,
          batch.slowestNanos,
          slowStatements,
          () -> slowestOf(batch, typed));
    } else if (typed == null && slowLog.isSlow(nanos / batch.size())) {
      // It may apply a batch in one step, so only the mean is known.
      String what = batch.size() + " command(s) from index " + batch.index(0);
      slowLog.maybeLog(group, Calls.Kind.COMMAND, batch.size(), nanos, null, () -> what);
    }
    slowStatements = null;
    // After the last result, nextDeadline is the only code of the application that runs.
    if (typed != null && afterLast != null && slowLog.isSlow(afterLast.nanos())) {
      String what = "nextDeadline after index " + batch.lastIndex();
      slowLog.maybeLog(group, Calls.Kind.COMMAND, 1, afterLast.nanos(), afterLast, () -> what);
    }
  }

  private static @Nullable String slowestOf(CommandBatch<?> batch, EntrySkipper typed) {
    String name = typed.typeOf(batch.commandNoCopy(batch.slowest));
    return name == null ? null : name + " at index " + batch.index(batch.slowest);
  }

  private void recordProposals(CommandBatch<?> batch, long nanos, long endNanos) {
    boolean isWatched = callers.isWatching();
    boolean hasWaited = false;
    Proposal<?> first = null;
    int count = 0;
    for (int i = 0; i < batch.size(); i++) {
      Proposal<?> proposal = batch.proposal(i);
      if (proposal == null || proposal.isInternal) {
        continue;
      }
      if (first == null || !haveSameTimes(first, proposal)) {
        recordPhases(first, count, endNanos);
        first = proposal;
        count = 0;
      }
      count++;
      hasWaited |= proposal.ticket().lineNanos > 0;
      Origin origin = proposal.ticket().origin;
      if (isWatched && origin.isCommand()) {
        Calls.Connection from =
            origin.source().caller() instanceof Calls.Connection remote ? remote : null;
        callers.add(origin.source().callerName(), from, origin.type(), proposal.ticket().runNanos);
      }
      CallTrace trace = origin.trace();
      if (trace != null) {
        trace.set("balsa.index", batch.index(i));
        trace.onApplied(
            proposal.ticket().lineNanos,
            proposal.proposedAtNanos,
            proposal.committedAtNanos,
            endNanos);
      }
    }
    recordPhases(first, count, endNanos);
    if (isWatched || hasWaited) {
      callers.onWork(nanos, hasWaited);
    }
  }

  private static boolean haveSameTimes(Proposal<?> one, Proposal<?> other) {
    return one.ticket().lineNanos == other.ticket().lineNanos
        && one.proposedAtNanos == other.proposedAtNanos
        && one.committedAtNanos == other.committedAtNanos;
  }

  private void recordPhases(@Nullable Proposal<?> proposal, int count, long endNanos) {
    if (proposal != null) {
      meters.phaseLineNanos.record(proposal.ticket().lineNanos, count);
      meters.phaseCommitNanos.record(proposal.committedAtNanos - proposal.proposedAtNanos, count);
      meters.phaseApplyNanos.record(endNanos - proposal.committedAtNanos, count);
    }
  }
}
