// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.util.ExponentialBackoff;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A client's calls that wait for a changed answer, through all their attempts. It belongs to the
 * client's loop.
 *
 * <p>A server says nothing about a parked attempt, so that cannot show that a failure has passed.
 * The attempt after a failure therefore asks for a response at once. A call fails if none succeeds
 * within the client's timeout, and otherwise has no time limit.
 */
@NullMarked
final class ClientWatches {
  private static final long MAX_PAUSE_MILLIS = 500;

  /** Beyond this many shards, the routes are dropped. A call keeps its own. */
  private static final int MAX_ROUTES = 65_536;

  static final Failure CLOSED =
      Failures.refused("STOPPED", "the client is closed").toBuilder().setRetryable(false).build();

  private static final class Progress {
    final ShardRoute route;

    /** Where its last attempt went. */
    @Nullable Connection connection;

    @Nullable Failure lastFailure;

    Progress(ShardRoute route) {
      this.route = route;
    }
  }

  private final Hosts hosts;
  private final int maxCalls;
  private final Map<Long, ShardRoute> routes = new HashMap<>();
  private final Map<PendingCall, Progress> calls = new HashMap<>();

  /** The calls that are not parked at a server, and since when; oldest first. */
  private final Map<PendingCall, Long> unparked = new LinkedHashMap<>();

  private final List<Runnable> postponed = new ArrayList<>();

  private boolean isClosed;

  ClientWatches(Hosts hosts, int maxCalls) {
    this.hosts = hosts;
    this.maxCalls = maxCalls;
  }

  /** The call ends with an answer whose tag differs from that in its request, or a failure. */
  void start(PendingCall call) {
    if (isClosed) {
      call.result.complete(call.failed(CLOSED));
      return;
    }
    if (calls.size() >= maxCalls) {

      call.result.complete(
          call.failed(
              Failures.refused(
                  "OVERLOADED",
                  "the client has maxRequests=%s watches waiting; close some, or raise the limit"
                      .formatted(maxCalls))));
      return;
    }
    if (routes.size() > MAX_ROUTES) {
      routes.clear();
    }
    ShardRoute route =
        routes.computeIfAbsent(call.request.getShard(), any -> new ShardRoute(hosts, this::send));
    calls.put(call, new Progress(route));
    attempt(call, /* mayPark= */ !call.request.getWatch().getSeenTag().isEmpty());
  }

  private void attempt(PendingCall call, boolean mayPark) {
    if (call.result.isDone()) {
      return;
    }
    var watch = call.request.getWatch().toBuilder();
    call.request.setWatch(mayPark ? watch.clearTimeoutMillis() : watch.setTimeoutMillis(0));
    unparked.putIfAbsent(call, System.nanoTime());
    send(call);
  }

  private void send(PendingCall call) {
    Progress progress = calls.get(call);
    Connection connection = progress == null ? null : progress.route.connectionFor(call);
    if (progress == null || connection == null) {
      return;
    }
    progress.connection = connection;
    // A parked watch would wait for a change of the wrong answer, and be refused only then.
    if (call.mayPark() && connection.mayMisread(call)) {
      call.request.setWatch(call.request.getWatch().toBuilder().setTimeoutMillis(0));
    }
    if (call.mayPark()) {
      unparked.remove(call);
    }
    connection.send(call, response -> onResponse(call, progress, connection, response));
  }

  private void onResponse(
      PendingCall call, Progress progress, Connection connection, Response response) {
    call.isSent = false;
    call.wastedMillis += response.getWastedMillis();
    if (call.result.isDone()) {
      return;
    }
    if (response.hasFailure()) {
      onFailure(call, progress, connection, response.getFailure());
      return;
    }
    progress.lastFailure = null;
    progress.route.onSuccess(response.getLeader());
    if (!response.getUnchanged()) {
      end(call, response);
      return;
    }
    if (call.mayPark()) {
      call.retries = 0;
    }
    unparked.remove(call);
    attempt(call, /* mayPark= */ true);
  }

  private void onFailure(
      PendingCall call, Progress progress, Connection connection, Failure failure) {
    if (failure.getRetryable() || failure.getReason().equals(RefusedException.HALTED)) {
      progress.route.onFailure(connection, failure);
    }
    if (!failure.getRetryable()) {
      end(call, call.failed(failure));
      return;
    }
    progress.lastFailure = failure;
    unparked.putIfAbsent(call, System.nanoTime());
    int doublings = progress.route.isRedirect(failure) ? 0 : call.retries++;
    var _ =
        hosts.loop.schedule(
            () -> attempt(call, /* mayPark= */ false),
            ExponentialBackoff.delay(5, MAX_PAUSE_MILLIS, doublings),
            TimeUnit.MILLISECONDS);
  }

  /** Ends a call whose answer is no longer wanted, and frees its place at the server. */
  void cancel(PendingCall call) {
    if (calls.containsKey(call)) {
      end(call, call.failed(Failures.refused("STOPPED", "the watch is cancelled")));
    }
  }

  private void end(PendingCall call, Response response) {
    Progress progress = calls.remove(call);
    if (progress != null && call.isSent) {
      Objects.requireNonNull(progress.connection).cancel(call);
    }
    unparked.remove(call);
    call.result.complete(response);
  }

  /** Called at each tick. Ends the calls that no server has served for this long. */
  void tick(Duration timeout) {
    runPostponed();
    while (!unparked.isEmpty()) {
      Map.Entry<PendingCall, Long> oldest = unparked.entrySet().iterator().next();
      if (System.nanoTime() - oldest.getValue() < timeout.toNanos()) {
        return;
      }
      PendingCall call = oldest.getKey();
      Failure last =
          causeOfTimeout(oldest.getValue(), Objects.requireNonNull(calls.get(call)).lastFailure);
      String detail = last.getDetail() + " (gave up after timeout=" + timeout.toMillis() + " ms)";
      end(call, call.failed(last.toBuilder().setDetail(detail).build()));
    }
  }

  private Failure causeOfTimeout(long startNanos, @Nullable Failure last) {
    Failure unreachable = hosts.unreachableSince(startNanos);
    if (unreachable != null) {
      return unreachable;
    }
    return last != null
        ? last
        : Failures.refused("TIMED_OUT", "no response from " + hosts.describe());
  }

  /** Ends all calls. */
  void close() {
    isClosed = true;
    List.copyOf(calls.keySet()).forEach(call -> end(call, call.failed(CLOSED)));
    runPostponed();
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Runs a task at the next tick or at the close, so that a failure cannot cause a busy loop. */
  void later(Runnable task) {
    postponed.add(task);
    if (isClosed) {
      runPostponed();
    }
  }

  private void runPostponed() {
    List<Runnable> tasks = List.copyOf(postponed);
    postponed.clear();
    tasks.forEach(Runnable::run);
  }
}
