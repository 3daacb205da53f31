// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.client;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Figures;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The clients of a cluster. Each calls one operation after the other, in bursts at one host with
 * rests in between. A subclass supplies the operations.
 *
 * @param <M> the hosts
 */
@NullMarked
public abstract class Clients<M extends Machine> {
  /**
   * How clients space their calls.
   *
   * @param patienceMillis how long a client waits for an operation that it does not retry. What it
   *     has given up may still end
   */
  public record Pace(int maxBurst, long maxRestMillis, long patienceMillis) {}

  private static final long MILLI = 1_000_000;
  private static final int MOVE_ONE_IN = 8;

  protected final SeededRandom chance;
  final Cluster<M> cluster;

  private final Pace pace;
  private long acknowledged;
  private long reads;
  private long refused;
  private long unknown;
  private int open;
  private boolean isStopped;

  protected Clients(Cluster<M> cluster, Pace pace) {
    this.cluster = cluster;
    this.pace = pace;
    this.chance = cluster.chance().fork("clients");
  }

  /** The next operation of the client with this number, which is about to call this host. */
  protected abstract Operation<M, ?> next(SeededRandom own, long client, M at);

  /** The host that a client calls next. */
  protected M pick(SeededRandom own) {
    return cluster.anyMember(own);
  }

  /** How much longer the clients rest because they have done enough for now. */
  protected long nanosUntilWanted() {
    return 0;
  }

  protected boolean mayRetry() {
    return true;
  }

  /** Starts clients with the numbers from 1 to {@code count}. */
  public final void start(int count) {
    for (int id = 1; id <= count; id++) {
      new Client(id).think();
    }
  }

  /** The clients begin no further operation. */
  public final void stop() {
    isStopped = true;
  }

  /** Whether no attempt is in flight and no retry is due. */
  public final boolean isIdle() {
    return open == 0;
  }

  /** The operations that have ended so far. */
  public final Figures figures() {
    return new Figures(acknowledged, reads, refused, unknown);
  }

  /** Runs an operation; {@code then} learns whether it got its result. */
  public final <T> void call(Operation<M, T> operation, M first, Consumer<Boolean> then) {
    Operation.Retries retries = operation.retries();
    int pending = retries == null ? 0 : 1;
    open += pending;
    Requests.Reply<T> end =
        (result, failure) -> {
          open -= pending;
          if (failure instanceof OutcomeUnknownException) {
            unknown++;
          } else if (failure != null) {
            refused++;
          } else if (operation.isRead()) {
            reads++;
          } else {
            acknowledged++;
          }
          operation.onEnded(result, failure);
          then.accept(failure == null);
        };
    if (retries == null) {
      attempt(operation, first, end);
    } else {
      new Attempts<>(this, operation, retries, end).attempt(first);
    }
  }

  /**
   * A paused host takes the attempt as soon as it resumes, before it can know that it no longer
   * leads. The attempt counts as called only then, which demands the most of its result. If the
   * host crashes first, there is no reply.
   */
  final <T> void attempt(Operation<M, T> operation, M at, Requests.Reply<T> reply) {
    if (!at.isUp()) {
      reply.accept(null, Requests.undelivered("the host is down"));
    } else if (at.isPaused()) {
      at.whenResumed(() -> attempt(operation, at, reply));
    } else {
      open++;
      operation.attempt(
          at,
          (result, failure) -> {
            open--;
            reply.accept(result, failure);
          });
    }
  }

  private final class Client {
    private final long id;
    private final SeededRandom own;
    private M host;
    private long leftOfBurst;

    /** How many operations it has stopped waiting for. */
    private long finished;

    Client(long id) {
      this.id = id;
      this.own = cluster.chance().fork("client", id);
      this.host = pick(own);
    }

    void think() {
      long nanos =
          leftOfBurst > 0
              ? own.logUniform(MILLI / 10, 20 * MILLI)
              : nanosUntilWanted() + own.logUniform(MILLI, pace.maxRestMillis() * MILLI);
      cluster.schedule(nanos, this::act);
    }

    private void act() {
      if (isStopped) {
        return;
      }
      if (leftOfBurst == 0 && nanosUntilWanted() > 0) {
        think();
        return;
      }
      if (leftOfBurst == 0 || own.oneIn(MOVE_ONE_IN) || !host.isRunning()) {
        host = pick(own);
      }
      leftOfBurst = (leftOfBurst == 0 ? own.logUniform(1, pace.maxBurst()) : leftOfBurst) - 1;
      long number = finished;
      Operation<M, ?> operation = next(own, id, host);
      if (operation.retries() == null) {
        long patience = host.isPaused() ? 0 : pace.patienceMillis() * MILLI;
        cluster.schedule(patience, () -> finish(number, false));
      }
      call(operation, host, succeeded -> finish(number, succeeded));
    }

    private void finish(long number, boolean succeeded) {
      if (number == finished) {
        finished++;
        host = !succeeded && own.oneIn(2) ? pick(own) : host;
        think();
      }
    }
  }
}
