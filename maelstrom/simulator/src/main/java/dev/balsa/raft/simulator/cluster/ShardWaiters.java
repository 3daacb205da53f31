// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.client.Requests;
import dev.balsa.raft.simulator.host.HostProcess;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Clients of one shard that wait for its count to change, and the checks of what they see.
 *
 * <p>A waiter's first answer enters the history as a linearizable read, and no later one may be
 * lower. Lost wake-ups and silent staleness are found by probes, which are delays of the waiter's
 * own node. They stand still with a paused process or a hung apply thread, so no fault needs an
 * exemption, and they do not wake the group.
 */
@NullMarked
final class ShardWaiters {
  private static final int MAX_PER_REPLICA = 2;
  private static final int PROBE_TICKS = 2;

  /** For how many probes in a row a waiter may outlast the reason for its end. */
  private static final int GRACE_PROBES = 3;

  private final World<?> world;
  private final ShardSafety safety;
  private final ShardHistory history;
  private final SeededRandom chance;
  private final List<Waiter> open = new ArrayList<>();

  /** The barriers of waiters could hide a group that fails to wake, so some shards have none. */
  private final boolean isEnabled;

  ShardWaiters(World<?> world, ShardSafety safety, ShardHistory history, long group) {
    this.world = world;
    this.safety = safety;
    this.history = history;
    this.chance = world.chance().fork("shard waiters", group);
    this.isEnabled = chance.oneIn(2);
  }

  void maybeWaitAt(ShardReplica at) {
    ShardReplica.Run run = at.run();
    if (!isEnabled
        || run == null
        || !world.isOpen()
        || !chance.oneIn(2)
        || open.stream().filter(each -> each.run.equals(run)).count() >= MAX_PER_REPLICA) {
      return;
    }
    Waiter waiter = new Waiter(run);
    open.add(waiter);
    history.read(at, waiter::start, (count, failure) -> {});
    history.call(at, "wait", () -> waiter.outcome, (count, failure) -> open.remove(waiter));
  }

  /** One call of {@code readWhen}. Its methods run in the replica's process. */
  private final class Waiter {
    final ShardReplica.Run run;
    final CompletableFuture<Long> outcome = new CompletableFuture<>();
    private final RaftNode<?> node;
    private final CompletableFuture<Long> firstAnswer = new CompletableFuture<>();

    /** By how much the count must exceed the first answer. */
    private final long growth = chance.logUniform(1, 9) - 1;

    private final Duration timeout =
        chance.oneIn(3)
            ? Duration.ofNanos(chance.logUniform(1_000, 2_000_000_000))
            : Duration.ofHours(1);

    private CompletableFuture<Long> call = new CompletableFuture<>();
    private long startNanos;
    private long target = Long.MAX_VALUE;
    private long lastAnswer;
    private int probesWhileDue;
    private int probesWithoutLeader;

    Waiter(ShardReplica.Run run) {
      this.run = run;
      this.node = run.node();
    }

    CompletableFuture<Long> start() {
      startNanos = nanos();
      Object key = chance.oneIn(2) ? "count" : this;
      call = node.readWhen(key, run.state()::count, this::accepts, timeout);
      var _ = call.whenComplete(this::onEnded);
      probeLater();
      return firstAnswer;
    }

    private long nanos() {
      return ((HostProcess.WorkClock) RunningNode.of(node).clock()).clock().nanos();
    }

    private boolean accepts(long count) {
      safety.require(
          count >= lastAnswer,
          Property.LINEARIZABILITY,
          "a waiter sees an older state than before");
      lastAnswer = count;
      if (!firstAnswer.isDone()) {
        target = count + growth;
        firstAnswer.complete(count);
      }
      return count >= target;
    }

    private void onEnded(@Nullable Long count, @Nullable Throwable thrown) {
      if (thrown == null) {
        safety.require(
            count != null && count >= target,
            Property.OUTCOMES,
            "a waiter gets an answer that it has rejected");
        outcome.complete(lastAnswer);
        return;
      }
      Throwable failure =
          thrown instanceof CancellationException ? Requests.undelivered("cancelled") : thrown;
      safety.require(
          failure instanceof RefusedException, Property.OUTCOMES, "a waiter fails with " + failure);
      if (RaftException.from(failure).code().equals(RefusedException.CONDITION_NOT_MET)) {
        safety.require(
            run.state().count() < target,
            Property.OUTCOMES,
            "a waiter times out although its condition holds");
        safety.require(
            nanos() - startNanos >= timeout.toNanos(),
            Property.OUTCOMES,
            "a waiter times out early");
      }
      firstAnswer.completeExceptionally(failure);
      outcome.completeExceptionally(failure);
    }

    private void probeLater() {
      var _ =
          node.after(world.options().tick().multipliedBy(PROBE_TICKS))
              .whenComplete(
                  (none, refused) -> {
                    if (refused == null) {
                      probe();
                    } else if (((RefusedException) refused).reasonName().equals("OVERLOADED")) {
                      call.cancel(false); // nothing would end it once the faults are over
                    }
                  });
    }

    private void probe() {
      if (call.isDone()) {
        return;
      }
      if (firstAnswer.isDone()) {
        checkParked();
      }
      if (probesWhileDue == 0 && (!world.isOpen() || chance.oneIn(200))) {
        call.cancel(false);
      } else {
        probeLater();
      }
    }

    private void checkParked() {
      boolean serves =
          node.state() != NodeState.FAILED
              && !node.condition().has(ReplicaCondition.Limit.WITHDRAWN)
              && !node.condition().isRestoring()
              && !node.condition().isReopening();
      probesWhileDue = !serves || run.state().count() >= target ? probesWhileDue + 1 : 0;
      safety.require(
          probesWhileDue <= GRACE_PROBES,
          Property.LIVENESS,
          serves
              ? "a waiter is not woken although its condition holds"
              : "a waiter stays at a replica that serves no reads");
      // A busy loop may skip ticks, but runs at least one for each probe.
      long requestTicks = world.options().requestTimeout().dividedBy(world.options().tick());
      probesWithoutLeader = node.status().leader() == 0 ? probesWithoutLeader + 1 : 0;
      safety.require(
          probesWithoutLeader <= requestTicks + GRACE_PROBES,
          Property.LIVENESS,
          "a waiter stays at a replica that has lost its leader");
    }
  }
}
