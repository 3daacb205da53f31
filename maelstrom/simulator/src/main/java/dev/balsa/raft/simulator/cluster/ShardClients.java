// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The clients of one shard: they write and read at any replica that runs. */
@NullMarked
final class ShardClients {
  private static final long MAX_BURST_NANOS = 20_000_000;

  private final World<?> world;
  private final ShardSafety safety;
  private final ShardHistory history;
  private final SeededRandom chance;
  private final ShardWaiters waiters;
  private final @Nullable SessionClients sessions;

  /** By host: when the latest write and read that succeeded there were called. */
  private final Map<Long, Long> wroteAt = new TreeMap<>();

  private final Map<Long, Long> readAt = new TreeMap<>();

  ShardClients(World<?> world, ShardSafety safety, long group, List<ShardReplica> replicas) {
    this.world = world;
    this.safety = safety;
    this.history = new ShardHistory(world, safety, group);
    this.waiters = new ShardWaiters(world, safety, history, group);
    this.chance = world.chance().fork("shard clients", group);
    // Only this profile is free of clock faults, which would void the checks of expiry.
    this.sessions =
        world.focus() == Focus.SESSIONS
            ? new SessionClients(world, safety, history, chance, replicas)
            : null;
  }

  /** Whether this replica has served a write and a read that were called after that moment. */
  boolean hasServed(ShardReplica replica, long afterNanos) {
    long id = replica.member.id();
    return wroteAt.getOrDefault(id, 0L) > afterNanos && readAt.getOrDefault(id, 0L) > afterNanos;
  }

  /** After the healing: tests that sessions expire, and returns whether that is done. */
  boolean advanceExpiryTest() {
    return sessions == null || sessions.advanceExpiryTest();
  }

  ShardHistory history() {
    return history;
  }

  /** A call now and one soon after, so that calls at different replicas overlap. */
  void callAt(ShardReplica at) {
    waiters.maybeWaitAt(at);
    call(at, !chance.oneIn(4));
    at.member.later(
        chance.logUniform(10_000, MAX_BURST_NANOS),
        () -> at.member.afterwards(() -> call(at, chance.oneIn(4))));
  }

  private void call(ShardReplica at, boolean writes) {
    ShardReplica.Run run = at.run();
    if (run == null) {
      return;
    }
    long now = world.scheduler().now();
    if (!writes) {
      history.read(
          at,
          () -> run.node().read(run.state()::count),
          (count, failure) -> readAt.merge(at.member.id(), count == null ? 0 : now, Math::max));
    } else if (sessions != null && world.isOpen() && !chance.oneIn(8)) {
      sessions.callAt(at);
    } else if (!at.promises().ledTerms().isEmpty() && chance.oneIn(4)) {
      writeFenced(at, run);
    } else {
      long command = safety.newCommand();
      history.write(
          at,
          command,
          "",
          () -> run.client().propose(command),
          (applied, failure) ->
              wroteAt.merge(at.member.id(), applied == null ? 0 : now, Math::max));
    }
  }

  /** Proposes in one of the last two terms that the replica led, also in an earlier run. */
  private void writeFenced(ShardReplica at, ShardReplica.Run run) {
    ReplicaPromises promises = at.promises();
    List<Long> led = promises.ledTerms();
    long term = led.get(Math.max(0, led.size() - 1 - chance.below(2)));
    long command = safety.newCommand();
    history.write(
        at,
        command,
        " in term " + term,
        () -> run.client().proposeAsLeader(term, command),
        (applied, failure) ->
            safety.require(
                applied == null || promises.termAt(applied.index()) == term,
                Property.LEADERSHIP,
                "a fenced command is appended outside its term"));
  }

  /** A node that has stopped must serve nothing, although its group may run here again. */
  void callStopped(ShardReplica at, ShardReplica.Run stopped) {
    history.call(
        at,
        "call of a stopped node",
        () ->
            chance.oneIn(2)
                ? stopped.node().readIndex()
                : stopped.client().propose(safety.newCommand()).thenApply(Applied::index),
        (index, failure) ->
            safety.require(
                failure instanceof RefusedException || !at.member.isRunning(),
                Property.OUTCOMES,
                "a stopped node does not refuse a request"));
  }
}
