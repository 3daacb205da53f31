// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import dev.balsa.examples.ledger.Accounts.Result;
import dev.balsa.examples.ledger.Command.AccrueInterest;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * This member's replica of one shard: its requests and its interest job. It never blocks and has no
 * thread or clock of its own, so the simulator runs it unchanged.
 *
 * <p><b>Threads.</b> Safe for any thread.
 */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored") // a timer fails only when the shard stops
class Shard {
  final TypedClient<Command, Result> client;
  private final RaftNode<Applied<Result>> node;
  private final Accounts accounts;
  private final Duration interestEvery;
  private final AtomicLong jobTerm = new AtomicLong();

  Shard(RaftNode<Applied<Result>> node, Accounts accounts, Duration retry, Duration interestEvery) {
    this.client = TypedClient.of(Command.CODEC, node).withRetryTime(retry);
    this.node = node;
    this.accounts = accounts;
    this.interestEvery = interestEvery;
  }

  /** Applies the command once, however often and wherever it is submitted with this key. */
  CompletableFuture<Applied<Result>> submit(String key, Command command) {
    return client.proposeOnce(key, command);
  }

  /** A local read at or after {@code index}; without one, a linearizable read. */
  <T> CompletableFuture<T> read(OptionalLong index, Function<Accounts, T> query) {
    Supplier<T> read = () -> query.apply(accounts);
    return index.isPresent() ? node.readAtLeast(index.getAsLong(), read) : node.read(read);
  }

  /** Starts the job, once per term: a second one would accrue each period again. */
  void onLeaderReady(long term) {
    if (jobTerm.getAndAccumulate(term, Math::max) < term) {
      startJob(term);
    }
  }

  /** A ready leader has applied every period that earlier leaders accrued. */
  private void startJob(long term) {
    node.readLocally(accounts::summary)
        .whenComplete(
            (summary, failure) ->
                later(
                    term,
                    failure == null
                        ? () -> accrue(term, summary.lastPeriod() + 1)
                        : () -> startJob(term)));
  }

  private void accrue(long term, long period) {
    propose(term, new AccrueInterest(period))
        .whenComplete(
            (applied, failure) -> {
              // After an unknown outcome the entry is in this term's log, ahead of the next.
              long next = failure instanceof RefusedException ? period : period + 1;
              later(term, () -> accrue(term, next));
            });
  }

  /** Unfenced, a deposed leader's period would be forwarded to a successor that accrues it too. */
  CompletableFuture<Applied<Result>> propose(long term, AccrueInterest command) {
    return client.proposeAsLeader(term, command);
  }

  private void later(long term, Runnable step) {
    node.after(interestEvery)
        .thenRun(
            () -> {
              if (node.readyTerm() == term) {
                step.run();
              }
            });
  }
}
