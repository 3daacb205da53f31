// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import dev.balsa.raft.spi.CallTracer;
import dev.balsa.raft.spi.CallTracer.Event;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects what happens to one traced call, and gives it to the tracer at the end. A call without
 * tracing has none.
 *
 * <p><b>Threads.</b> Any. Times are in nanoseconds.
 */
@NullMarked
public final class CallTrace {
  private static final Logger LOG = LoggerFactory.getLogger(CallTracer.class);

  /** A call may retry for a day. */
  private static final int MAX_RETRY_EVENTS = 32;

  private final Factory factory;
  private final CallTracer.Side side;
  private final Calls.Kind kind;
  private final CallTracer.Span span;
  private final long start;
  private final Map<String, Object> attributes = new HashMap<>();
  private final List<Event> events = new ArrayList<>();
  private long attempts;
  private String lastServer = "";
  private @Nullable String lastFailure;
  private boolean isEnded;

  /** Starts the traces of one host or client. */
  public static final class Factory implements ContextCarrier {
    private final CallTracer tracer;
    private final LongSupplier clock;
    private final Function<Throwable, String> reasons;
    private final BiFunction<Calls.Kind, Throwable, CallOutcome> outcomes;
    private final Map<String, Object> startAttributes;
    private final AtomicBoolean hasThrown = new AtomicBoolean();

    /**
     * Creates the factory.
     *
     * @param reasons names a failure without its message, which may quote a command
     * @param outcomes how the metrics count a failure
     * @param startAttributes what every span has from its start
     */
    public Factory(
        CallTracer tracer,
        LongSupplier clock,
        Function<Throwable, String> reasons,
        BiFunction<Calls.Kind, Throwable, CallOutcome> outcomes,
        Map<String, Object> startAttributes) {
      this.tracer = tracer;
      this.clock = clock;
      this.reasons = reasons;
      this.outcomes = outcomes;
      this.startAttributes = startAttributes;
    }

    /** Returns null if the tracer has failed. */
    public @Nullable CallTrace start(
        CallTracer.Side side, Calls.Kind kind, Class<?> type, String traceparent) {
      String name = (kind == Calls.Kind.COMMAND ? "command " : "query ") + TypeNames.of(type);
      try {
        return new CallTrace(
            this, side, kind, tracer.start(side, name, traceparent, startAttributes));
      } catch (RuntimeException | LinkageError e) {
        onThrown(e);
        return null;
      }
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> carryContext(
        CompletableFuture<T> call) {
      if (call.isDone()) {
        return call;
      }
      Executor context;
      try {
        context = tracer.captureContext();
      } catch (RuntimeException | LinkageError e) {
        onThrown(e);
        return call;
      }
      CompletableFuture<T> carried = call.newIncompleteFuture();
      var unused =
          call.handle(
              (result, failure) -> runIn(context, () -> complete(carried, result, failure)));
      // A caller that cancels its future, or lets it time out, ends a query that way.
      unused =
          carried.handle((result, failure) -> call.isDone() || complete(call, result, failure));
      return carried;
    }

    /**
     * Returns an executor that runs a task at once, in the context that is current now. It serves a
     * call whose state depends on the caller's own future, which {@link #carryContext} replaces. If
     * the tracer throws, a task may run twice.
     */
    public Executor captureContext() {
      try {
        Executor context = tracer.captureContext();
        return completion -> runIn(context, completion);
      } catch (RuntimeException | LinkageError e) {
        onThrown(e);
        return Runnable::run;
      }
    }

    private boolean runIn(Executor context, Runnable completion) {
      try {
        context.execute(completion);
      } catch (RuntimeException | LinkageError e) {
        onThrown(e);
        completion.run(); // a faulty tracer must not keep a call from ending
      }
      return true;
    }

    private static <T extends @Nullable Object> boolean complete(
        CompletableFuture<T> future, T result, @Nullable Throwable failure) {
      return failure == null ? future.complete(result) : future.completeExceptionally(failure);
    }

    private void onThrown(Throwable thrown) {
      if (!hasThrown.getAndSet(true)) {
        LOG.warn("the tracer has thrown, so a span is lost; calls go on (logged once)", thrown);
      }
    }
  }

  private CallTrace(Factory factory, CallTracer.Side side, Calls.Kind kind, CallTracer.Span span) {
    this.factory = factory;
    this.side = side;
    this.kind = kind;
    this.span = span;
    this.start = factory.clock.getAsLong();
  }

  /**
   * Ends {@code trace}, if there is one, with the call. Returns the future for the caller, as
   * {@link ContextCarrier#carryContext} does.
   */
  public static <T extends @Nullable Object> CompletableFuture<T> endWith(
      @Nullable CallTrace trace, CompletableFuture<T> call) {
    if (trace == null) {
      return call;
    }
    CompletableFuture<T> carried = trace.factory.carryContext(call);
    // The last callback that is added runs first, so the span does not include the caller's.
    trace.endAfter(call);
    return carried;
  }

  private void endAfter(CompletableFuture<?> call) {
    var _ =
        call.handle(
            (result, failure) -> {
              if (failure == null) {
                end(null, CallOutcome.SERVED);
              } else {
                end(factory.reasons.apply(failure), factory.outcomes.apply(kind, failure));
              }
              return true;
            });
  }

  /** What a client sends to the server; empty if there is nothing. */
  public String traceparent() {
    try {
      return Objects.requireNonNull(span.traceparent());
    } catch (RuntimeException | LinkageError e) {
      factory.onThrown(e);
      return "";
    }
  }

  /** Sets an attribute to a string or a long. */
  public synchronized void set(String key, Object value) {
    if (!isEnded) {
      attributes.put(key, value);
    }
  }

  /** An attempt goes to this server or member. Each after the first is an event. */
  public synchronized void onAttempt(String server) {
    if (attempts > 0 && attempts <= MAX_RETRY_EVENTS) {
      String reason = Objects.requireNonNullElse(lastFailure, "REPEATED");
      addEvent(
          "retry",
          factory.clock.getAsLong(),
          Map.of("balsa.reason", reason, "balsa.from", lastServer, "balsa.to", server));
    }
    lastServer = server;
    lastFailure = null;
    set("balsa.target", server);
    set("balsa.attempts", ++attempts);
  }

  /** The latest attempt has failed for this reason. */
  public synchronized void onAttemptFailed(String reason) {
    lastFailure = reason;
  }

  /** As the two methods above, for an attempt on a member. */
  public void onAttempt(String member, CompletableFuture<?> attempt) {
    onAttempt(member);
    var _ =
        attempt.handle(
            (result, failure) -> {
              if (failure != null) {
                onAttemptFailed(factory.reasons.apply(failure));
              }
              return true;
            });
  }

  /** The member has applied the command; the last three are the ends of its phases. */
  public synchronized void onApplied(
      long lineNanos, long proposedAt, long committedAt, long appliedAt) {
    addPhase("line", proposedAt - lineNanos, proposedAt);
    addPhase("commit", proposedAt, committedAt);
    addPhase("apply", committedAt, appliedAt);
  }

  /** The query has just run for this long. */
  public synchronized void onQueryRan(long nanos) {
    long now = factory.clock.getAsLong();
    addPhase("wait", start, now - nanos);
    addPhase("run", now - nanos, now);
  }

  private void addPhase(String name, long from, long to) {
    set("balsa.phase." + name + "_us", Math.max(0, to - from) / 1000);
    addEvent(name + " ended", to, Map.of());
  }

  private void addEvent(String name, long at, Map<String, Object> details) {
    if (!isEnded) {
      events.add(new Event(name, Math.max(0, at - start), details));
    }
  }

  /** Ends a call of an ordered session, whose outcome is that of its last attempt, if any. */
  public void endAs(@Nullable CompletableFuture<?> lastAttempt) {
    if (lastAttempt != null && lastAttempt.isDone()) {
      endAfter(lastAttempt);
    } else {
      end(
          lastAttempt == null ? "NOT_SENT" : "OUTCOME_UNKNOWN",
          lastAttempt == null ? CallOutcome.INVALID : CallOutcome.FAILED);
    }
  }

  /** Only the first call counts. {@code failure} is null if the call was served. */
  public void end(@Nullable String failure, CallOutcome outcome) {
    synchronized (this) {
      if (isEnded) {
        return;
      }
      isEnded = true;
    }
    // As in the metrics, a query that waits for the caller's condition is never the member's
    // failure.
    boolean isFailed = outcome == CallOutcome.FAILED && kind != Calls.Kind.WAITING_QUERY;
    boolean isError = side == CallTracer.Side.CLIENT ? failure != null : isFailed;
    try {
      span.end(factory.clock.getAsLong() - start, attributes, events, failure, isError);
    } catch (RuntimeException | LinkageError e) {
      factory.onThrown(e);
    }
  }
}
