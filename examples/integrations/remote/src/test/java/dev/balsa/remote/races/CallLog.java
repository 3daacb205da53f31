// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.remote.races.IdMachine.Add;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Records the calls of a run, and checks their outcomes against what was applied.
 *
 * <p><b>Threads.</b> Any.
 */
final class CallLog {
  enum Outcome {
    SERVED,
    REFUSED,
    UNKNOWN,
    CANCELLED,
    OPEN
  }

  /** The id is 0 unless the call is a command. */
  private record Call(String name, long id, CompletableFuture<?> future) {
    Throwable failure() {
      Throwable failure = future.handle((value, thrown) -> thrown).getNow(null);
      return failure instanceof CompletionException ? failure.getCause() : failure;
    }

    Outcome outcome() {
      if (!future.isDone()) {
        return Outcome.OPEN;
      }
      Throwable failure = failure();
      if (failure == null) {
        return Outcome.SERVED;
      }
      if (failure instanceof CancellationException) {
        return Outcome.CANCELLED;
      }
      return RaftException.from(failure).mayHaveEffect() ? Outcome.UNKNOWN : Outcome.REFUSED;
    }
  }

  private final Run run;
  private final Queue<Call> calls = new ConcurrentLinkedQueue<>();
  private final AtomicLong lastId = new AtomicLong();

  /** The commands of each sequence must be applied in the order of their ids. */
  private final Queue<List<Long>> sequences = new ConcurrentLinkedQueue<>();

  CallLog(Run run) {
    this.run = run;
  }

  @CanIgnoreReturnValue
  <T> CompletableFuture<T> add(String name, CompletableFuture<T> future) {
    calls.add(new Call(name, 0, future));
    return future;
  }

  /** Sends a command with a new id. */
  @CanIgnoreReturnValue
  <T> CompletableFuture<T> command(String name, Function<Add, CompletableFuture<T>> send) {
    long id = lastId.incrementAndGet();
    CompletableFuture<T> future = send.apply(new Add(id));
    calls.add(new Call(name, id, future));
    return future;
  }

  /** Sends several commands without waiting. They must be applied in this order. */
  void sequence(OrderedSession<Add, ?> session, int count) {
    List<Long> ids = new CopyOnWriteArrayList<>();
    sequences.add(ids);
    for (int i = 0; i < count; i++) {
      command(
          "ordered command",
          add -> {
            ids.add(add.id());
            return session.propose(add);
          });
    }
  }

  /** Opens an ordered session, sends a sequence in it, and closes it. */
  <T> CompletableFuture<?> sequence(CompletableFuture<OrderedSession<Add, T>> opening, int count) {
    return add(
        "ordered session",
        opening.thenCompose(
            session -> {
              sequence(session, count);
              return session.close();
            }));
  }

  List<Outcome> outcomes() {
    return calls.stream().map(Call::outcome).toList();
  }

  /** Checks that all calls so far end while no timer fires. */
  void checkNoneWaitsForTimer() throws InterruptedException {
    checkEnds("a call waits for a timer: ", Run.PROMPTLY);
  }

  /** Checks that each future ends, with a result or one of Balsa's exceptions. */
  void checkFutures(Duration time) throws InterruptedException {
    checkEnds("a future never ends: ", time);
    for (Call call : calls) {
      if (call.outcome() == Outcome.UNKNOWN && !(call.failure() instanceof RaftException)) {
        run.fail(call.name + " ends with an untyped failure", call.failure());
      }
    }
  }

  private void checkEnds(String fault, Duration time) throws InterruptedException {
    long startNanos = System.nanoTime();
    for (Call call : calls) {
      Duration left = time.minusNanos(System.nanoTime() - startNanos);
      run.check(Run.ends(call.future, left), fault + call.name);
    }
  }

  /** An acknowledged command is applied once, a refused one never, and any other at most once. */
  void checkCommands(List<Long> applied) {
    for (Call call : calls) {
      Outcome outcome = call.outcome();
      int times = Collections.frequency(applied, call.id);
      int least = outcome == Outcome.SERVED ? 1 : 0;
      int most = outcome == Outcome.REFUSED ? 0 : 1;
      run.check(
          call.id == 0 || (least <= times && times <= most),
          call.name + " is " + outcome + ", and was applied " + times + " times");
    }
    for (List<Long> sent : sequences) {
      List<Long> found = applied.stream().filter(sent::contains).toList();
      run.check(
          found.size() <= sent.size() && found.equals(sent.subList(0, found.size())),
          "ordered commands were applied out of order, or after a gap");
    }
  }

  /** The checks at the end of a run, when everything is closed. */
  void checkAll(List<Long> applied) throws InterruptedException {
    checkFutures(Run.PROMPTLY);
    checkCommands(applied);
  }
}
