// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Feeds ticks, peers' messages and clients' requests to a {@link Replica}, on one thread.
 *
 * <p><b>Threads.</b> That thread calls {@link #run}. Any thread may call the other methods.
 */
@NullMarked
final class EventLoop implements Transport.Listener {
  static final int MAX_REQUESTS = 1024;
  static final int MAX_INBOX_BYTES = 64 << 20;
  private static final int INPUT_OVERHEAD_BYTES = 256;
  private static final int TIMEOUT_SECONDS = 5;
  private static final long TICK_NANOS = MILLISECONDS.toNanos(100);

  private record Input(int bytes, Runnable action) {}

  private final BlockingQueue<Input> inbox = new LinkedBlockingQueue<>();
  private final Semaphore freeBytes = new Semaphore(MAX_INBOX_BYTES);
  private final Semaphore freeRequests = new Semaphore(MAX_REQUESTS);
  private final Replica replica;
  private final SnapshotStore snapshots;

  EventLoop(Replica replica, SnapshotStore snapshots) {
    this.replica = replica;
    this.snapshots = snapshots;
  }

  /** Runs until the disk fails or the thread is interrupted. */
  void run() throws IOException, InterruptedException {
    long nextTick = System.nanoTime();
    while (true) {
      List<Input> batch = new ArrayList<>();
      Input first = inbox.poll(nextTick - System.nanoTime(), NANOSECONDS);
      if (first != null) {
        batch.add(first);
        inbox.drainTo(batch);
      }
      for (Input input : batch) {
        input.action().run();
        freeBytes.release(input.bytes());
      }
      if (System.nanoTime() - nextTick >= 0) {
        // Missed ticks are skipped: a burst of them after a pause would start an election.
        nextTick = System.nanoTime() + TICK_NANOS;
        replica.tick();
      }
      replica.handleReadies();
    }
  }

  /** Runs a client's request of this size on the loop. The result always completes normally. */
  CompletableFuture<Reply> call(int bytes, BiConsumer<Replica, CompletableFuture<Reply>> request) {
    if (!freeRequests.tryAcquire()) {
      return CompletableFuture.completedFuture(Reply.overloaded(MAX_REQUESTS + " open requests"));
    }
    CompletableFuture<Reply> reply = new CompletableFuture<>();
    if (!offer(bytes, () -> request.accept(replica, reply))) {
      reply.complete(Reply.overloaded(MAX_INBOX_BYTES + " queued bytes"));
    }
    Reply timedOut = Reply.unknown("no answer within " + TIMEOUT_SECONDS + " s");
    return reply
        .completeOnTimeout(timedOut, TIMEOUT_SECONDS, SECONDS)
        .whenComplete((result, failure) -> freeRequests.release());
  }

  private boolean offer(int bytes, Runnable action) {
    Input input = new Input(INPUT_OVERHEAD_BYTES + bytes, action);
    return freeBytes.tryAcquire(input.bytes()) && inbox.add(input);
  }

  /** Drops the message if the inbox is full, as a network may. */
  @Override
  public void onMessage(long group, Message message) {
    int bytes = 0;
    if (message instanceof AppendEntries append) {
      bytes = append.entries().stream().mapToInt(Entry::bytes).sum();
    } else if (message instanceof Propose propose) {
      bytes = propose.payloads().stream().mapToInt(command -> command.length).sum();
    }
    offer(bytes, () -> replica.raft.step(message));
  }

  @Override
  public void onUnreachable(long peer) {
    offer(0, () -> replica.raft.unreachable(peer));
  }

  @Override
  public void onGone(long peer) {
    offer(0, () -> replica.onGone(peer));
  }

  /** A joining or lagging member must accept a leader that is in none of its configurations. */
  @Override
  public Transport.@Nullable RefusedHandshake onHandshake(Transport.Handshake peer) {
    return null;
  }

  /** A removed member stays a peer of the transport while it runs, but must not read the state. */
  @Override
  public boolean mayFetchSnapshot(long group, MemberId peer) {
    return replica.isMember(peer);
  }

  @Override
  public void onRefused(long peer, Transport.RefusedHandshake refused) {
    LoggerFactory.getLogger(EventLoop.class).warn("member {} refuses: {}", peer, refused.reason());
  }

  @Override
  public Map<Long, String> addresses() {
    return Map.copyOf(replica.addresses);
  }

  @Override
  public SnapshotStore.Source openSnapshot(long group, EntryId snapshot) throws IOException {
    return snapshots.open(group, snapshot);
  }
}
