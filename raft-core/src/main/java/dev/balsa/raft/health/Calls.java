// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Counts a host's local and remote calls by outcome.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public interface Calls extends ContextCarrier {
  /** What a call asks for. */
  enum Kind {
    COMMAND,
    QUERY,
    /** A query that waits for an index or a condition. It has no latency, and cannot time out. */
    WAITING_QUERY
  }

  /** A read that is not counted: Balsa's own, or one that the remote port counts itself. */
  interface Uncounted<T extends @Nullable Object> extends Supplier<T> {}

  /**
   * Balsa's own read, which runs none of the user's code. Admission ignores it: it would count at
   * the cost of the slow query ahead of it, and get a lone caller refused.
   */
  interface Internal<T extends @Nullable Object> extends Uncounted<T> {}

  /** A report that shows the operator a replica's rows, also those of an odd one. */
  interface ForOperator<T extends @Nullable Object> extends Uncounted<T> {}

  /** A read whose own class says nothing, because it only passes on a user's query. */
  interface Wrapper {
    Class<?> queryType();

    /** Whether its caller has left, although its future has not ended. For any thread. */
    default boolean isAbandoned() {
      return false;
    }
  }

  /** A connection of a remote caller, which may share its name with other clients. */
  interface Connection {
    /** The client's address and port. */
    String address();
  }

  /** Runs a user's query on a state machine. */
  record OnMachine<M, T extends @Nullable Object>(M machine, Function<M, T> query)
      implements Supplier<T>, Wrapper {
    @Override
    public T get() {
      return query.apply(machine);
    }

    @Override
    public Class<?> queryType() {
      return query.getClass();
    }
  }

  /** The class of a command or query, which a hand-written codec may decode as null. */
  static Class<?> typeOf(@Nullable Object request) {
    return request == null ? Void.class : request.getClass();
  }

  /** Marks a read as {@link Internal}. */
  static <T extends @Nullable Object> Supplier<T> internal(Internal<T> query) {
    return query;
  }

  /** Counts a local call that has just begun, once it ends. Returns {@code call}. */
  <T extends @Nullable Object> CompletableFuture<T> track(
      long group, Kind kind, CompletableFuture<T> call);

  /**
   * Begins the trace of a call to this host; returns null without a tracer.
   *
   * @param traceparent what a remote client has sent, which may be empty; null for a local call
   */
  @Nullable CallTrace maybeTrace(
      long group, Kind kind, Class<?> type, @Nullable String traceparent);

  /** A remote caller's query has run, for the report of the busiest callers. */
  void onQueryOf(String caller, Connection from, Class<?> type, long nanos);

  /** Counts a call that has ended after this many nanoseconds. */
  void count(Kind kind, CallOutcome outcome, long nanos);

  /** Logs and counts what a query has thrown. The call itself is counted separately. */
  void onQueryThrew(long group, Throwable thrown);

  /** Lines for {@code balsa-admin status}, without clients' data. */
  List<String> notices();

  /** Adds a source of {@link #notices}, and returns what removes it. */
  Runnable addNotices(Supplier<List<String>> source);
}
