// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import com.google.protobuf.ByteString;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.WatchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A server's parked calls. Each is a waiting read of the local replica, which ends when the encoded
 * answer differs from the one that the client has.
 *
 * <p><b>Threads.</b> Any. No future is completed under the lock.
 */
@NullMarked
final class ServerWatches {
  /** The objects of one parked call, in this server and in the replica. */
  static final int WATCH_BYTES = 2048;

  /** How a watch has ended, and the encoded answer if it has a new one that is not null. */
  @SuppressWarnings("ArrayRecordComponent") // instances are not compared
  record Outcome(TypedCalls.Reply reply, byte @Nullable [] value) {}

  private static final Outcome UNCHANGED =
      new Outcome(() -> Response.newBuilder().setUnchanged(true), null);

  /** Requests with equal keys have the same answer. Another server may have another handler. */
  private record Key(ServerWatches server, long group, ByteString query, int version) {}

  final WatchLimits limits;
  private final StuckCalls stuck;
  private final int maxAnswerBytes;

  /** The queries that an apply thread is running now, and since when. */
  private final Map<Key, Long> running = new ConcurrentHashMap<>();

  /** By gRPC call and request id. */
  private final Map<MeteredCall<?, ?>, Map<Long, CompletableFuture<Outcome>>> parked =
      new HashMap<>();

  private boolean isClosed;

  ServerWatches(ServerOptions options, StuckCalls stuck) {
    this.maxAnswerBytes = options.maxMessageBytes();
    this.limits = new WatchLimits(options.maxWatches(), options.maxWatchBytes());
    this.stuck = stuck;
  }

  /**
   * Parks an authorized request, or throws its refusal.
   *
   * @param callBytes what the gRPC call holds for this request alone
   * @param onWasted gets the nanoseconds of a run that has failed or is left, before the outcome
   */
  CompletableFuture<Outcome> start(
      TypedCalls<?, ?, ?, ?, ?> calls,
      MeteredCall<?, ?> call,
      Request request,
      long callBytes,
      LongConsumer onWasted) {
    validate(request);
    long id = request.getId();
    long bytes = WATCH_BYTES + callBytes + (long) MemoryBudget.COPIES * request.getSerializedSize();
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    Key key =
        new Key(
            this,
            calls.groups().resolve(request.getShard()),
            request.getWatch().getQuery(),
            Math.max(1, request.getComponentVersion()));
    register(call, id, bytes, outcome);
    CompletableFuture<Outcome> released =
        outcome.whenComplete(
            (result, failure) -> {
              unregister(call, id, bytes);
              onWasted.accept(wastedNanos(key, failure));
            });
    try {
      await(calls, request, key, outcome, released);
    } catch (RuntimeException | Error e) {
      outcome.completeExceptionally(e);
    }
    return released;
  }

  private long wastedNanos(Key key, @Nullable Throwable failure) {
    Long start = running.get(key);
    if (start != null) {
      return System.nanoTime() - start;
    }
    return failure != null && RaftException.from(failure) instanceof RequestRefusedException refusal
        ? refusal.queryNanos
        : 0;
  }

  private static void validate(Request request) {
    int timeoutMillis = request.getWatch().getTimeoutMillis();
    if (timeoutMillis < 0) {
      throw new RequestRefusedException(
          "INVALID", "timeout_millis must be at least 0, but is " + timeoutMillis);
    }
    if (request.hasMinIndex()) {
      throw new RequestRefusedException(
          "INVALID", "a watch begins with a linearizable read; do not set min_index");
    }
  }

  private synchronized void register(
      MeteredCall<?, ?> call, long id, long bytes, CompletableFuture<Outcome> outcome) {
    if (isClosed) {
      throw RequestRefusedException.closing();
    }
    if (parked.getOrDefault(call, Map.of()).containsKey(id)) {
      throw new RequestRefusedException(
          "INVALID", "a watch with the id " + id + " is open in this pipeline; use another id");
    }
    limits.enter(bytes);
    parked.computeIfAbsent(call, key -> new HashMap<>()).put(id, outcome);
  }

  private synchronized void unregister(MeteredCall<?, ?> call, long id, long bytes) {
    limits.leave(bytes);
    var ofCall = parked.get(call);
    if (ofCall != null && ofCall.remove(id) != null && ofCall.isEmpty()) {
      parked.remove(call);
    }
  }

  private <R, Q, A, M extends StateMachine<Applied<R>>> void await(
      TypedCalls<?, R, Q, A, M> calls,
      Request request,
      Key key,
      CompletableFuture<Outcome> outcome,
      CompletableFuture<?> released) {
    WatchRequest watch = request.getWatch();
    Q query = calls.queries().decode(watch.getQuery(), "QUERY_FAILED");

    var _ =
        stuck
            .addLookup(calls.groups().main(), calls.replicas().apply(request.getShard()))
            .thenCompose(
                replica -> {
                  RaftNode<?> node = replica.node();
                  StuckCalls.requireLeader(node);

                  CompletableFuture<TaggedAnswer> changed =
                      node.readWhen(
                          key,
                          answerOf(calls, replica, query, key),
                          answer -> !answer.tag().equals(watch.getSeenTag()),
                          timeoutOf(watch));
                  endIfStuck(node, watch, key, changed);
                  var unusedEnd = released.whenComplete((result, failure) -> changed.cancel(false));
                  return changed.thenApply(answer -> outcomeOf(answer, calls.groups(), node));
                })
            .whenComplete((result, failure) -> end(outcome, result, failure));
  }

  private void endIfStuck(
      RaftNode<?> node, WatchRequest watch, Key key, CompletableFuture<?> read) {
    if (timeoutOf(watch).isZero()) {
      stuck.addQuery(node, read, /* needsLeader= */ true, () -> !running.containsKey(key));
    } else {
      stuck.addWatch(node, read, () -> running.containsKey(key));
    }
  }

  private <R, Q, A, M extends StateMachine<Applied<R>>> Supplier<TaggedAnswer> answerOf(
      TypedCalls<?, R, Q, A, M> calls, Shards.Replica<R, M> replica, Q query, Key key) {
    return new WatchedQuery(
        Calls.typeOf(query),
        () -> {
          long start = System.nanoTime();
          running.put(key, start);
          try {
            return TaggedAnswer.of(
                calls.answer(
                    replica.node(),
                    query,
                    replica.node().applicationVersion(),
                    () -> calls.handler().answer(replica.machine(), query),
                    key.version(),
                    maxAnswerBytes));
          } catch (RequestRefusedException e) {
            e.queryNanos = System.nanoTime() - start;
            throw e;
          } finally {
            running.remove(key);
          }
        });
  }

  private record WatchedQuery(Class<?> queryType, Supplier<TaggedAnswer> answer)
      implements Calls.Uncounted<TaggedAnswer>, Calls.Wrapper {
    @Override
    public TaggedAnswer get() {
      return answer.get();
    }
  }

  private static Outcome outcomeOf(TaggedAnswer answer, LocalGroups groups, RaftNode<?> node) {
    ByteString tag = answer.tag();
    return new Outcome(
        () -> Response.newBuilder().setTag(tag).setLeader(groups.otherLeader(node)),
        answer.encoded());
  }

  static Duration timeoutOf(WatchRequest watch) {
    if (watch.hasTimeoutMillis()) {
      // The authorizer is asked once per call, so a call must not outlast a revoked right for long.
      return Duration.ofMillis(Math.min(watch.getTimeoutMillis(), Wire.MAX_WATCH_TIME.toMillis()));
    }
    // All end on a full minute of this server. Scattered renewals would keep the group awake.
    long minute = Wire.MAX_WATCH_TIME.toNanos() / 2;
    return Wire.MAX_WATCH_TIME.minusNanos(Math.floorMod(System.nanoTime(), minute));
  }

  private static void end(
      CompletableFuture<Outcome> outcome, Outcome result, @Nullable Throwable failure) {
    if (failure == null) {
      outcome.complete(result);
    } else if (RaftException.from(failure) instanceof RefusedException refused
        && refused.code().equals(RefusedException.CONDITION_NOT_MET)) {
      // By type too, because a query may choose the same code for its rejection.
      outcome.complete(UNCHANGED);
    } else {
      outcome.completeExceptionally(failure);
    }
  }

  /** Ends one watch of a pipeline, if it is still parked. */
  void cancel(MeteredCall<?, ?> call, long id) {
    CompletableFuture<Outcome> outcome;
    synchronized (this) {
      outcome = parked.getOrDefault(call, Map.of()).get(id);
    }
    if (outcome != null) {
      outcome.complete(UNCHANGED);
    }
  }

  /** Ends the watches of a gRPC call that is ending. */
  void cancelAll(MeteredCall<?, ?> call) {
    List<CompletableFuture<Outcome>> outcomes;
    synchronized (this) {
      outcomes = List.copyOf(parked.getOrDefault(call, Map.of()).values());
    }
    outcomes.forEach(outcome -> outcome.complete(UNCHANGED));
  }

  /** Refuses all watches, also later ones, so that their clients go on at another host. */
  void close() {
    List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
    synchronized (this) {
      isClosed = true;
      parked.values().forEach(ofCall -> outcomes.addAll(ofCall.values()));
    }
    outcomes.forEach(outcome -> outcome.completeExceptionally(RequestRefusedException.closing()));
  }
}
