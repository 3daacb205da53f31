// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.client;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.shard.ShardException;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.time.SeededRandom;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Repeats one operation, at random hosts or where it is redirected, until it has an outcome. */
@NullMarked
final class Attempts<M extends Machine, T> {
  private static final long MILLI = 1_000_000;
  private static final long ATTEMPT_NANOS = 1_500 * MILLI;

  /** No attempt begins after this and one more pause. */
  private static final long RETRY_NANOS = 12_000 * MILLI;

  private final Clients<M> clients;
  private final Cluster<M> cluster;
  private final SeededRandom chance;
  private final Operation<M, T> operation;
  private final Operation.Retries retries;
  private final Requests.Reply<T> end;
  private final long deadline;

  /** How many attempts have ended for the client. It ignores any later reply to them. */
  private int ended;

  private @Nullable Throwable unknown;

  Attempts(
      Clients<M> clients,
      Operation<M, T> operation,
      Operation.Retries retries,
      Requests.Reply<T> end) {
    this.clients = clients;
    this.cluster = clients.cluster;
    this.chance = clients.chance;
    this.operation = operation;
    this.retries = retries;
    this.end = end;
    this.deadline = cluster.scheduler().now() + RETRY_NANOS;
  }

  void attempt(M at) {
    int attempt = ended;
    cluster.schedule(
        ATTEMPT_NANOS,
        () -> {
          if (ended == attempt) {
            onFailed(new OutcomeUnknownException("no reply in time"));
          }
        });
    clients.attempt(
        operation,
        at,
        (result, failure) -> {
          if (ended == attempt) {
            onReply(result, failure);
          }
        });
  }

  private void onReply(@Nullable T result, @Nullable Throwable failure) {
    if (failure != null) {
      onFailed(failure);
    } else if (chance.oneIn(retries.loseReplyOneIn())) {
      cluster.trace().note("reply lost", 0, operation.toString());
      onFailed(new OutcomeUnknownException("the reply was lost"));
    } else {
      ended++;
      end.accept(result, null);
    }
  }

  private void onFailed(Throwable failure) {
    ended++;
    unknown = failure instanceof OutcomeUnknownException ? failure : unknown;
    // A refusal speaks for the last attempt only.
    Runnable giveUp = () -> end.accept(null, unknown == null ? failure : unknown);
    if (failure instanceof RejectedException
        || ended == retries.maxAttempts()
        || cluster.scheduler().now() >= deadline) {
      giveUp.run();
      return;
    }
    long pause =
        chance.logUniform(retries.minPauseMillis() * MILLI, retries.maxPauseMillis() * MILLI);
    cluster.schedule(
        pause,
        () -> {
          if (clients.mayRetry()) {
            retry(failure);
          } else {
            giveUp.run();
          }
        });
  }

  private void retry(Throwable failure) {
    M next =
        failure instanceof ShardException redirect && !redirect.replicas().isEmpty()
            ? cluster.member(redirect.replicas().get(chance.below(redirect.replicas().size())).id())
            : cluster.anyMember(chance);
    cluster.trace().note("retry", next.id(), operation.toString());
    attempt(next);
  }
}
