// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.simulator.client.Clients;
import dev.balsa.raft.simulator.client.Operation;
import dev.balsa.raft.simulator.service.Conversation.Question;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The clients of the user's service. They rest while they are ahead of their target rate, and catch
 * up when they are behind: a run with many faults does its work in the time between them.
 */
@NullMarked
public final class ServiceClients<R> extends Clients<SimulatedMember<R>> {
  /** How many operations are to succeed in a run: enough not to be vacuous, and few more. */
  private static final long OPERATIONS = 400;

  /** A shorter run cannot finish that many between its faults, and keeps the usual pace. */
  private static final long MIN_PACED_NANOS = 10_000_000_000L;

  private static final long USUAL_PACED_NANOS = 30_000_000_000L;

  /** A longer run has the pace of this one. */
  private static final long MAX_PACED_NANOS = 66_000_000_000L;

  private static final Pace PACE = new Pace(32, 500, 1_000);
  private static final Pace HURRIED_PACE = new Pace(32, 50, 300);

  /** Some pauses are long, so that snapshots and restarts fall between the attempts. */
  private static final Operation.Retries RETRIES =
      new Operation.Retries(Integer.MAX_VALUE, 5, 3_000, 5);

  private static final Operation.Retries HURRIED_RETRIES =
      new Operation.Retries(Integer.MAX_VALUE, 5, 300, 5);

  /** How many questions are drawn in search of a read, or of a command. */
  private static final int MAX_DRAWS = 1_000;

  private final World<R> world;
  private final Operation.Retries retries;
  private final long nanosPerOperation;
  private final Map<Long, Long> sequences = new TreeMap<>();
  private long lastClient;
  private boolean isQuiet;

  ServiceClients(World<R> world) {
    super(world, isHurried(world.setup()) ? HURRIED_PACE : PACE);
    World.Setup<R> setup = world.setup();
    this.world = world;
    this.lastClient = setup.clients();
    this.retries = isHurried(setup) ? HURRIED_RETRIES : RETRIES;
    long least = isHurried(setup) ? MIN_PACED_NANOS : USUAL_PACED_NANOS;
    this.nanosPerOperation =
        Math.min(Math.max(setup.durationNanos(), least), MAX_PACED_NANOS) / OPERATIONS;
  }

  /** Whether the usual pauses would leave the run vacuous. A focus brings further clients. */
  private static boolean isHurried(World.Setup<?> setup) {
    return setup.focus() == Focus.NONE
        && setup.durationNanos() >= MIN_PACED_NANOS
        && setup.durationNanos() < USUAL_PACED_NANOS;
  }

  @Override
  protected ServiceCall<R> next(SeededRandom own, long client, SimulatedMember<R> at) {
    Question<R> question = draw(own, client);
    return new ServiceCall<>(
        world, chance, "client " + client, question, question.isRetried() ? retries : null, true);
  }

  @Override
  protected long nanosUntilWanted() {
    long due = figures().succeeded() * nanosPerOperation;
    return isQuiet ? nanosPerOperation : Math.max(0, due - world.scheduler().now());
  }

  @Override
  protected boolean mayRetry() {
    return world.isOpen();
  }

  /** While it is quiet, each client rests after its current burst of calls. */
  public void setQuiet(boolean quiet) {
    isQuiet = quiet;
  }

  private Question<R> draw(SeededRandom own, long client) {
    return world.conversation().next(own, client, sequences.merge(client, 1L, Long::sum));
  }

  /** Deduplication may rely on one open call per client, so a further one needs a new client. */
  private Question<R> drawExtra() {
    Question<R> question = draw(chance, 1);
    return question.isRetried() ? draw(chance, ++lastClient) : question;
  }

  /** Makes one attempt of any operation, beside those of the clients, if the member runs now. */
  public void callBesides(long member) {
    if (world.member(member).isUp() && !world.member(member).isPaused()) {
      callExtra(member, drawExtra(), true, succeeded -> {});
    }
  }

  /** Makes one attempt of a command; {@code then} learns whether it got its result. */
  public void write(long member, Consumer<Boolean> then) {
    Question<R> question = find(false);
    if (question.isRead()) {
      throw new IllegalStateException("the clients never propose anything");
    }
    callExtra(member, question, false, then);
  }

  /** Makes one attempt of a read; {@code then} learns whether it got its result. */
  public void read(long member, Consumer<Boolean> then) {
    callExtra(member, find(true), false, then);
  }

  /** Falls back on a read without a query. */
  private Question<R> find(boolean isRead) {
    for (int i = 0; i < MAX_DRAWS; i++) {
      Question<R> question = drawExtra();
      if (question.isRead() == isRead) {
        return question;
      }
    }
    return () -> null;
  }

  private void callExtra(
      long member, Question<R> question, boolean mayFence, Consumer<Boolean> then) {
    call(
        new ServiceCall<>(world, chance, "an extra client", question, null, mayFence),
        world.member(member),
        then);
  }
}
