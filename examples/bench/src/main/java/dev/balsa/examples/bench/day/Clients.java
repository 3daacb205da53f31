// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The steady load. The writer increments the watched keys in turn, the reader reads them, and the
 * ordered producer increments random other keys. A watcher's wait lasts from when a write was due
 * until it sees that write.
 *
 * <p><b>Threads.</b> One thread controls it, its own thread makes the calls, and each client's
 * thread records the results.
 */
@NullMarked
final class Clients implements AutoCloseable {
  private static final int WATCHERS = 100;

  private final RemoteClient<Counters.Command, Long, Counters.Query, Long> writer;
  private final RemoteClient<Counters.Command, Long, Counters.Query, Long> producer;
  private final RemoteClient<Counters.Command, Long, Counters.Query, Long> reader;
  private final RemoteClient<Counters.Command, Long, Counters.Query, Long> watchers;
  private final OrderedSession<Counters.Command, Indexed<Long>> session;
  private final int keys;
  private final Timeline timeline;
  private final Audit audit = new Audit();
  private final Random random = new Random(1);
  private final Thread pacer = new Thread(this::pace, "load");
  private final AtomicLongArray watched = new AtomicLongArray(WATCHERS);
  private volatile boolean isStopped;

  Clients(DayCluster cluster, int keys, int rate) throws IOException {
    this.keys = keys;
    writer = cluster.newClient();
    producer = cluster.newClient();
    reader = cluster.newClient();
    watchers = cluster.newClient();
    session = producer.openOrderedSession().join();
    timeline = new Timeline(rate, System.nanoTime());
  }

  void start() {
    IntStream.range(0, WATCHERS).forEach(this::watch);
    pacer.start();
  }

  Timeline timeline() {
    return timeline;
  }

  /**
   * Lets this time pass, waits for all calls that were due by then, and returns the step after
   * them.
   */
  int runFor(Duration time) throws IOException, InterruptedException {
    Thread.sleep(time.toMillis());
    int end = timeline.begun();
    // After a failed write, its watcher may wait forever.
    Questions.await("the clients' calls", () -> timeline.ended() >= end || audit.hasProblem());
    return end;
  }

  void requireNoProblem() {
    audit.requireNoProblem();
  }

  /** Ends the load, and compares the state with what the clients have sent. */
  void finish() throws IOException, InterruptedException {
    isStopped = true;
    pacer.join();
    int steps = runFor(Duration.ZERO);
    for (int key = 0; key < WATCHERS; key++) {
      int writes = (steps - key + WATCHERS - 1) / WATCHERS;
      audit.expect("key " + key, reader.query(new Counters.Value(key)).join(), writes);
      audit.expect("the last answer to watcher " + key, watched.get(key), writes);
    }
    audit.expect("the number of keys", reader.query(new Counters.Size()).join(), keys);
    audit.expect("the sum of all keys", reader.query(new Counters.Sum()).join(), 2L * steps);
    audit.requireNoProblem();
  }

  private void pace() {
    while (!isStopped) {
      long earlyNanos = timeline.dueNanos(timeline.begun()) - System.nanoTime();
      if (earlyNanos > 0) {
        LockSupport.parkNanos(earlyNanos);
      } else {
        send(timeline.beginStep());
      }
    }
  }

  private void send(int step) {
    int key = step % WATCHERS;
    track(
        ClientKind.WRITER,
        step,
        writer.propose(new Counters.Increment(key)),
        value -> audit.onIncremented(key, value.result()));
    track(
        ClientKind.PRODUCER,
        step,
        session.propose(new Counters.Produce(random.nextInt(WATCHERS, keys))),
        position -> audit.expect("the position of an ordered command", position.result(), step));
    // The key that was written last is the most likely to be stale.
    int previous = Math.floorMod(step - 1, WATCHERS);
    long least = audit.highestAcknowledged(previous);
    track(
        ClientKind.READER,
        step,
        reader.query(new Counters.Value(previous)),
        value -> audit.onRead(ClientKind.READER, previous, value, least));
  }

  private <T> void track(
      ClientKind client, int step, CompletableFuture<T> call, Consumer<T> check) {
    var _ =
        call.thenAccept(check)
            .whenComplete(
                (none, failure) -> {
                  if (failure != null) {
                    onFailure(client, step, failure);
                  }
                  timeline.onEnd(client, step, System.nanoTime());
                });
  }

  private void watch(int key) {
    var _ =
        watchers
            .watch(new Counters.Value(key))
            .forEach(Runnable::run, value -> onWatched(key, value), this::onWatchFailure)
            .whenComplete((none, failure) -> onWatchFailure(failure));
  }

  private void onWatched(int key, long value) {
    long before = watched.getAndSet(key, value);
    audit.onRead(ClientKind.WATCHERS, key, value, before);
    // One answer may cover several writes.
    for (long write = before; write < value; write++) {
      int step = Math.toIntExact(write * WATCHERS + key);
      if (step >= timeline.begun()) {
        audit.report(
            "a write was applied twice: key "
                + key
                + " is "
                + value
                + " after "
                + write
                + " writes");
        return;
      }
      timeline.onEnd(ClientKind.WATCHERS, step, System.nanoTime());
    }
  }

  private void onWatchFailure(Throwable failure) {
    onFailure(ClientKind.WATCHERS, timeline.begun() - 1, failure);
  }

  private void onFailure(ClientKind client, int step, Throwable failure) {
    audit.report("a call of the " + client.label() + " failed: " + failure);
    timeline.onFailure(step);
  }

  @Override
  public void close() {
    isStopped = true;
    List.of(writer, producer, reader, watchers).forEach(RemoteClient::close);
  }
}
