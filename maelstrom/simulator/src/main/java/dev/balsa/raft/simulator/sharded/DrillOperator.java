// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.shard.ShardException;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.shard.UnexpectedReplica;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.simulator.fault.Victims;
import dev.balsa.raft.simulator.host.Figures;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The steps that drills are made of. Each lets time pass until it has ended, or for 15 s at most.
 */
@NullMarked
final class DrillOperator {
  private static final long WARM_UP_NANOS = 15_000_000_000L;

  static final long PATIENCE_MILLIS = 15_000;

  private final Deployment<?> world;
  private final SeededRandom random;

  /** Whether the drill has checked that its fault changed something. */
  boolean hasCheckedEffect;

  private long patienceMillis = PATIENCE_MILLIS;

  DrillOperator(Deployment<?> world, SeededRandom random) {
    this.world = world;
    this.random = random;
  }

  /** Ends the workload and its faults. Returns whether the cluster has settled. */
  boolean takeOver() {
    world.isDrill = true;
    world.close();
    world.operator.stop();
    // An early drill would otherwise have little history to lose, and its seed would be vacuous.
    world.await(
        WARM_UP_NANOS,
        () -> isNotAlarmed() && world.figures().succeeded() >= Figures.MIN_OPERATIONS);
    world.clients.stop();
    require(awaitEndOfCalls(), "calls do not end: " + world.admin.unfinished);
    require(await(world.clients.tables::isIdle), "a shard keeps its lowered session limits");
    world.clients.tables.stop();
    world.passMillis(3_000);
    world.operator.discardsCopies = false;
    return world.verdict().violation() == null;
  }

  /** Moves, drains and elections are no disaster. An upgrade may stop several hosts at once. */
  private boolean isNotAlarmed() {
    List<String> alarms =
        world.diagnose().problems().stream()
            .filter(problem -> problem.kind().severity() == ProblemKind.Severity.CRITICAL)
            .map(problem -> "in ordinary work: " + problem)
            .toList();
    require(Property.CONTAINMENT, world.firstVersion == world.lastVersion ? alarms : List.of());
    return world.verdict().violation() == null;
  }

  boolean await(BooleanSupplier condition) {
    return world.await(patienceMillis * Deployment.MILLI, condition);
  }

  /** In a long run, the workload plans calls further ahead than the operator waits for one. */
  private boolean awaitEndOfCalls() {
    while (true) {
      boolean hasPlannedCall = world.operator.hasPlannedCall();
      if (await(
          () -> isNotAlarmed() && world.admin.unfinished.isEmpty() && world.clients.isIdle())) {
        return true;
      }
      // The drain is planned only once the host is added, which may have been during this wait.
      hasPlannedCall |= world.operator.hasPlannedCall();
      if (!hasPlannedCall || world.verdict().violation() != null) {
        return false;
      }
    }
  }

  /** Gives these steps a third of the usual time. */
  boolean briefly(BooleanSupplier steps) {
    patienceMillis = PATIENCE_MILLIS / 3;
    boolean result = steps.getAsBoolean();
    patienceMillis = PATIENCE_MILLIS;
    return result;
  }

  void require(boolean holds, String otherwise) {
    require(Property.LIVENESS, holds, otherwise);
  }

  void require(Property property, List<String> problems) {
    require(property, problems.isEmpty(), String.join("; ", problems));
  }

  /** Requires that the drill's fault has changed what it was meant to change. */
  void requireEffect(boolean holds, String otherwise) {
    hasCheckedEffect = true;
    require(Property.FAULT_EFFECT, holds, "the drill has no effect: " + otherwise);
  }

  /** Cuts all links of the host, which may be stopped. Returns what reconnects it. */
  Runnable cutOff(Server<?> host) {
    Runnable reconnect = NetworkFaults.isolate(world, host);
    requireEffect(
        world.allMachines().stream()
            .noneMatch(
                other -> !other.equals(host) && world.network().isConnected(host.id(), other.id())),
        "host " + host.id() + " is not cut off");
    return reconnect;
  }

  /** Requires that the check, which lets time pass, comes to find no problem. */
  void eventually(Property property, Supplier<List<String>> check) {
    if (!await(() -> check.get().isEmpty())) {
      require(property, check.get());
    }
  }

  void require(Property property, boolean holds, String otherwise) {
    if (!holds && world.verdict().violation() == null) {
      world.noteReplicas();
      StringBuilder text = new StringBuilder(otherwise);
      for (Server<?> server : world.members()) {
        if (!server.lastFailure.isEmpty()) {
          text.append("\n  host ").append(server.id()).append(' ').append(server.lastFailure);
        }
      }
      world.violated(property, text.toString());
    }
  }

  /**
   * Injects up to three short faults, the first within moments. Returns what waits for their end.
   */
  Runnable beginFaults() {
    long at = 0;
    for (int left = random.below(4); left > 0; left--) {
      at += random.logUniform(1, 1_500);
      long length = random.between(1, 500);
      world.after(
          at,
          () -> {
            Runnable end = world.turbulence.begin(world, random);
            if (end != null) {
              world.after(length, end);
            }
          });
      at += length;
    }
    long end = world.trueMillis() + at;
    return () ->
        await(
            () ->
                world.trueMillis() > end
                    && world.members().stream().allMatch(host -> host.isUp() && !host.isClosing()));
  }

  /** So many of the hosts that are not shut down, in random order. */
  List<Server<?>> anyHosts(long count) {
    return Victims.<Server<?>>shuffled(world, random).stream().limit(count).toList();
  }

  static Set<Long> idsOf(List<Server<?>> servers) {
    return new TreeSet<>(servers.stream().map(Server::id).toList());
  }

  /** How a call has ended. */
  enum Outcome {
    DONE,
    REFUSED,
    PENDING
  }

  /** Makes the call, again and again while its outcome is unknown or no leader takes it. */
  Outcome call(String name, AdminClient.Action action) {
    return call(() -> world.anyMember(random), name, action);
  }

  Outcome callOn(Server<?> host, String name, AdminClient.Action action) {
    return call(() -> host, name, action);
  }

  /** Makes the call, and counts it if it succeeds. */
  boolean count(ShardEvent event, long subject, AdminClient.Action action) {
    boolean isDone = call(event + " " + subject, action) == Outcome.DONE;
    if (isDone) {
      world.count(event, 0);
    }
    return isDone;
  }

  /** The call must succeed, though perhaps not at once. */
  void insist(ShardEvent event, long subject, AdminClient.Action action) {
    boolean isDone = await(() -> count(event, subject, action));
    require(
        Property.RECOVERABILITY,
        isDone,
        event + " " + subject + " does not succeed; last failure: " + world.admin.lastFailure);
  }

  private Outcome call(Supplier<Server<?>> hosts, String name, AdminClient.Action action) {
    Outcome[] outcome = {Outcome.PENDING};
    long deadline = world.trueMillis() + patienceMillis;
    attempt(hosts, name, action, deadline, outcome);
    await(() -> outcome[0] != Outcome.PENDING);
    return outcome[0];
  }

  private void attempt(
      Supplier<Server<?>> hosts,
      String name,
      AdminClient.Action action,
      long deadline,
      Outcome[] outcome) {
    world.admin.once(
        hosts,
        name,
        action,
        failure -> {
          if (failure.isEmpty()) {
            outcome[0] = Outcome.DONE;
          } else if (failure.get() instanceof ShardException) {
            outcome[0] = Outcome.REFUSED;
          } else if (world.trueMillis() < deadline) {
            world.after(200, () -> attempt(hosts, name, action, deadline, outcome));
          }
        });
  }

  /** The catalog's shards. */
  List<ShardInfo> list() {
    return query("list", Shards::list);
  }

  Optional<ShardInfo> info(long shard) {
    return list().stream().filter(each -> each.id() == shard).findAny();
  }

  List<UnexpectedReplica> unexpected() {
    return query("list unexpected replicas", Shards::unexpectedReplicas);
  }

  private <T> List<T> query(
      String name, Function<Shards<?, ?, ?>, CompletableFuture<List<T>>> query) {
    List<List<T>> answers = new ArrayList<>();
    call(name, shards -> query.apply(shards).thenAccept(answers::add));
    require(!answers.isEmpty(), "the catalog does not answer");
    return answers.isEmpty() ? List.of() : answers.get(answers.size() - 1);
  }

  /** Creates a shard on these hosts and uses it; 0 if the library refuses that. */
  long createAndUse(List<Server<?>> hosts) {
    long id = world.operator.newShard(hosts.size());
    Outcome outcome =
        call("create " + id + " on " + idsOf(hosts), shards -> shards.create(id, idsOf(hosts)));
    require(
        outcome != Outcome.PENDING, "a create on running hosts neither succeeds nor is refused");
    if (outcome != Outcome.DONE) {
      return 0;
    }
    world.operator.live.add(id);
    use(id);
    return id;
  }

  /** Makes some calls, which must succeed. */
  void use(long shard) {
    for (int i = 0; i < 5; i++) {
      require(serves(shard), "shard " + shard + " does not serve");
    }
  }

  /** Clients call the shard until the condition holds. */
  void callUntil(long shard, BooleanSupplier condition) {
    boolean[] isOpen = {false};
    await(
        () -> {
          if (!isOpen[0]) {
            isOpen[0] = true;
            world.clients.call(shard, () -> isOpen[0] = false);
          }
          return condition.getAsBoolean();
        });
  }

  /** Some commands, which all replicas store and know to be committed. */
  void write(long shard) {
    int earlier = world.calls.size();
    callUntil(
        shard,
        () -> world.calls.stream().skip(earlier).filter(call -> call.index != 0).count() > 2);
    world.passMillis(500);
  }

  /** Moves one of the shard's replicas to a host that has none. */
  Outcome moveAny(ShardInfo shard) {
    long from = Deployment.pick(shard.replicas(), random);
    return move(shard.id(), from, shard.replicas());
  }

  Outcome move(long shard, long from, Collection<Long> replicas) {
    return anyHosts(Deployment.HOSTS).stream()
        .map(Server::id)
        .filter(id -> !replicas.contains(id))
        .findFirst()
        .map(
            to ->
                call(
                    "move " + shard + " from " + from + " to " + to,
                    shards -> shards.move(shard, from, to)))
        .orElse(Outcome.REFUSED);
  }

  /** Whether a client's call succeeds. The shard's checker sees its result. */
  boolean serves(long shard) {
    world.clients.served.remove(shard);
    boolean[] isOpen = {false};
    return await(
        () -> {
          if (!isOpen[0] && !world.clients.served.contains(shard)) {
            isOpen[0] = true;
            world.clients.call(shard, () -> isOpen[0] = false);
          }
          return world.clients.served.contains(shard);
        });
  }
}
