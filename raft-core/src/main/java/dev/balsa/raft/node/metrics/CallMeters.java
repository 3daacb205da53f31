// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.metrics;

import dev.balsa.raft.health.CallOutcome;
import dev.balsa.raft.health.CallTrace;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.health.StatementTimes;
import dev.balsa.raft.health.Streak;
import dev.balsa.raft.health.TypeNames;
import dev.balsa.raft.load.Source;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.LogText;
import dev.balsa.raft.query.QueryStoppedException;
import dev.balsa.raft.spi.CallTracer.Side;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the outcomes of calls into a host's {@link Meters}, and logs the exceptions of queries.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class CallMeters implements Calls {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(30);

  public final SlowLog slowLog;
  public final CallerLoad callers;

  private final NanoClock clock;
  private final Meters meters;
  private final String member;
  private final long catalogGroup;
  private final CallTrace.@Nullable Factory traces;
  private final Streak failures;

  /** Since the last query that was served. */
  private final Streak exceptions;

  private final List<Supplier<List<String>>> noticeSources = new CopyOnWriteArrayList<>();
  private volatile String lastException = "";
  private long nextLogNanos;

  /** The calls of {@code catalogGroup} are Balsa's own, and are neither counted nor traced. */
  public CallMeters(
      NanoClock clock, Meters meters, long member, long catalogGroup, NodeOptions options) {
    this.clock = clock;
    this.meters = meters;
    this.member = MemberId.text(member);
    this.catalogGroup = catalogGroup;
    this.slowLog = new SlowLog(clock, this.member, options.slowThreshold());
    this.callers = new CallerLoad(clock, this.member, () -> answered(meters));
    this.traces =
        options
            .tracer()
            .map(
                tracer ->
                    new CallTrace.Factory(
                        tracer,
                        clock::nanoTime,
                        CallMeters::reasonOf,
                        CallMeters::outcomeOf,
                        Map.of()))
            .orElse(null);
    this.failures = new Streak(clock::nanoTime, Duration.ofMinutes(1));
    this.exceptions = new Streak(clock::nanoTime, Duration.ofMinutes(5));
    this.nextLogNanos = clock.nanoTime();
    meters.callsFailing.readFrom(() -> failures.isLasting() ? 1 : 0);
    meters.queriesThrowing.readFrom(() -> exceptions.isLasting() ? 1 : 0);
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> track(
      long group, Kind kind, CompletableFuture<T> call) {
    if (group != catalogGroup) {
      long startNanos = clock.nanoTime();
      // Not whenComplete, which would build a stack trace for each failure.
      var _ =
          call.handle(
              (result, failure) -> {
                if (failure != null && isThrownByQuery(kind, failure)) {
                  onQueryThrew(group, failure);
                }
                count(kind, outcomeOf(kind, failure), clock.nanoTime() - startNanos);
                return true;
              });
    }
    return call;
  }

  @Override
  public @Nullable CallTrace maybeTrace(
      long group, Kind kind, Class<?> type, @Nullable String traceparent) {
    if (traces == null || group == catalogGroup) {
      return null;
    }
    CallTrace trace =
        traceparent == null
            ? traces.start(Side.LOCAL, kind, type, "")
            : traces.start(Side.SERVER, kind, type, traceparent);
    if (trace != null) {
      trace.set("balsa.member", member);
      trace.set("balsa.group", group);
    }
    return trace;
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> carryContext(CompletableFuture<T> call) {
    return traces == null ? call : traces.carryContext(call);
  }

  private static String reasonOf(Throwable failure) {
    return failure instanceof RaftException known
        ? known.reasonName()
        : failure.getClass().getName();
  }

  private static long answered(Meters meters) {
    return meters.callsServed.value() + meters.callsRejected.value() + meters.callsFailed.value();
  }

  @Override
  public void onQueryOf(String caller, Connection from, Class<?> type, long nanos) {
    if (callers.isWatching()) {
      callers.add(caller, from, type, nanos);
    }
  }

  private static CallOutcome outcomeOf(Kind kind, @Nullable Throwable failure) {
    if (failure == null) {
      return CallOutcome.SERVED;
    } else if (failure instanceof CancellationException) {
      return CallOutcome.REDIRECTED;
    }
    return isThrownByQuery(kind, failure)
        ? CallOutcome.INVALID
        : CallOutcome.of(RaftException.from(failure).reasonName());
  }

  private static boolean isThrownByQuery(Kind kind, Throwable failure) {
    if (failure instanceof QueryStoppedException) {
      return true;
    }
    // A caller's cancel or orTimeout completes the call's own future.
    return kind != Kind.COMMAND
        && !(failure instanceof RaftException
            || failure instanceof CancellationException
            || failure instanceof TimeoutException);
  }

  @Override
  public void count(Kind kind, CallOutcome outcome, long nanos) {
    // The caller has chosen what to wait for, and it may never come.
    if (kind == Kind.WAITING_QUERY && outcome == CallOutcome.FAILED) {
      return;
    }
    switch (outcome) {
      case SERVED -> meters.callsServed.add(1);
      case REJECTED -> meters.callsRejected.add(1);
      case INVALID -> meters.callsInvalid.add(1);
      case OVERLOADED -> {
        meters.callsOverloaded.add(1);
        callers.onRefused();
      }
      case FAILED -> {
        meters.callsFailed.add(1);
        failures.onFailure();
      }
      case REDIRECTED -> {}
    }
    if (outcome == CallOutcome.SERVED && kind != Kind.COMMAND) {
      meters.queriesServed.add(1);
      exceptions.end();
    }
    // Refusals are fast, and would make an overloaded service look fast.
    if (outcome == CallOutcome.SERVED && kind != Kind.WAITING_QUERY) {
      meters.callNanos.record(nanos);
    }
  }

  /** Counts a query's time in the state machine, whatever its outcome. */
  public void onQueryRan(long group, Supplier<?> query, long nanos) {
    StatementTimes statements = StatementTimes.end();
    Class<?> type = typeOf(query);
    if (type == null || group == catalogGroup) {
      return;
    }
    meters.queryTypes().add(type, 1, nanos);
    if (callers.isWatching()) {
      if (!(query instanceof Uncounted)) {
        callers.add(Source.Program.ORDINARY.callerName(), null, type, nanos);
      }
      callers.onWork(nanos, /* hasWaited= */ false);
    }
    if (slowLog.isSlow(nanos)) {
      String name = type.isHidden() ? TypeNames.of(type) : type.getTypeName();
      slowLog.maybeLog(group, Kind.QUERY, 1, nanos, statements, () -> name);
    }
  }

  /** Null for one of Balsa's own reads. */
  public static @Nullable Class<?> typeOf(Supplier<?> query) {
    if (query instanceof Wrapper wrapper) {
      return wrapper.queryType();
    }
    return query instanceof Uncounted ? null : query.getClass();
  }

  @Override
  public void onQueryThrew(long group, Throwable thrown) {
    meters.queryExceptions.add(1);
    lastException = thrown.getClass().getName() + " in group " + group;
    exceptions.onFailure();
    if (isLogDue()) {
      LOG.warn(
          "member {}: group {}: a query has thrown, and its caller gets the failure. Others are not logged for {} s",
          member,
          group,
          LOG_INTERVAL.toSeconds(),
          LogText.escape(thrown));
    }
  }

  private synchronized boolean isLogDue() {
    long now = clock.nanoTime();
    boolean isDue = now - nextLogNanos >= 0;
    if (isDue) {
      nextLogNanos = now + LOG_INTERVAL.toNanos();
    }
    return isDue;
  }

  @Override
  public List<String> notices() {
    List<String> lines = new ArrayList<>();
    if (exceptions.isRepeated()) {
      lines.add(
          "%s queries in a row have thrown, the last one %s; the host's log has the exception (see docs/4-operate/monitoring.md#failing-queries)"
              .formatted(exceptions.failures(), lastException));
    }
    callers.notice().ifPresent(lines::add);
    noticeSources.forEach(source -> lines.addAll(source.get()));
    return lines;
  }

  @Override
  public Runnable addNotices(Supplier<List<String>> source) {
    noticeSources.add(source);
    return () -> noticeSources.remove(source);
  }

  /** A report has run on a thread of its own, so it is no load of the state machine. */
  public void onReportRan(long group, Class<?> type, long nanos) {
    StatementTimes statements = StatementTimes.end();
    meters.reportNanos.record(nanos);
    if (slowLog.isSlow(nanos)) {
      slowLog.maybeLogReport(group, TypeNames.of(type), nanos, statements);
    }
  }
}
