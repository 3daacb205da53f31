// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** An operator who does only what the diagnosis says. The drill decides what is possible. */
@NullMarked
final class Advice {
  private static final int MAX_STEPS = 80;

  /** How often a step is tried before its alternatives. Only the first attempt meets faults. */
  private static final int ATTEMPTS = 3;

  private static final int WAITS = 15;

  /** The stopped hosts that can be started. The others are gone for good. */
  final Set<Long> startable = new TreeSet<>();

  /** By host: what gives it its latest volumes back. */
  final Map<Long, Runnable> remounts = new TreeMap<>();

  /** What the operator's work outside the library does, such as freeing disk space. */
  final Map<Action, Runnable> effects = new EnumMap<>(Action.class);

  /** The groups for which a step was taken whose advice named a loss of writes. */
  final Set<Long> givenUp = new TreeSet<>();

  /** Whether the operator can get new hosts. */
  boolean hasSpareHosts = true;

  private final Set<Long> replaced = new TreeSet<>();
  private final Deployment<?> world;
  private final DrillOperator operator;
  private final Backups backups;
  private final Map<String, Integer> attempts = new TreeMap<>();

  Advice(Deployment<?> world, DrillOperator operator, Backups backups) {
    this.world = world;
    this.operator = operator;
    this.backups = backups;
  }

  /** Requires that the diagnosis comes to name one of these problems. */
  void expect(ProblemKind... kinds) {
    List<ProblemKind> expected = List.of(kinds);
    Supplier<List<ProblemKind>> named =
        () ->
            world.diagnose().problems().stream()
                .map(Problem::kind)
                .filter(expected::contains)
                .toList();
    boolean isNamed = operator.await(() -> !named.get().isEmpty());
    operator.require(
        Property.RECOVERABILITY, isNamed, "no " + expected + " in " + world.diagnose().problems());
    operator.hasCheckedEffect = true;
    named.get().forEach(kind -> world.events.merge("problem-" + kind, 1L, Long::sum));
  }

  /** Takes the steps for the first problem, if there is one. */
  void followOnce() {
    world.diagnose().problems().stream().findFirst().ifPresent(this::solve);
  }

  /** Solves the first problem until none of these is left, for two seconds in a row. */
  void follow(Predicate<Problem> which) {
    List<Problem> left = List.of();
    for (int steps = 0, clean = 0;
        steps < MAX_STEPS && world.verdict().violation() == null;
        steps++) {
      world.passMillis(1_000);
      Diagnosis diagnosis = world.diagnose();
      left = diagnosis.problems().stream().filter(which).toList();
      clean = left.isEmpty() ? clean + 1 : 0;
      if (clean == 3) {
        return;
      } else if (!left.isEmpty()) {
        world.note("diagnosis", 0, diagnosis.problems().toString());
        solve(left.get(0));
      }
    }
    operator.require(Property.RECOVERABILITY, left.isEmpty(), "the advice does not end: " + left);
  }

  private void solve(Problem problem) {
    Step next = problem.next();
    int attempt = attempts.merge(problem.name() + next + problem.groups(), 1, Integer::sum);
    boolean hasFailed = attempt > (next.action() == Action.WAIT ? WAITS : ATTEMPTS);
    boolean isHopeless = !isPossible(next) || (hasFailed && !problem.alternatives().isEmpty());
    Runnable calm =
        attempt == 1 && next.action() != Action.WAIT ? operator.beginFaults() : () -> {};
    for (Step step : isHopeless ? alternativesOf(problem) : problem.steps()) {
      if (isPossible(step)) {
        world.note("follow", 0, step.toString());
        if (!step.loss().isEmpty()
            && !List.of(Action.DISCARD, Action.REPLACE, Action.SKIP).contains(step.action())) {
          givenUp.addAll(step.groups());
        }
        take(step, attempt == 1);
        if (step.action() == Action.ADD_SHARD_HOSTS) {
          break; // It says to look again.
        }
      }
    }
    calm.run();
  }

  /** Of two histories, the operator keeps the one that serves, or else the first. */
  private static List<Step> alternativesOf(Problem problem) {
    List<Step> all = problem.alternatives();
    if (problem.kind() == ProblemKind.TWO_HISTORIES) {
      return all.stream().filter(step -> step.action() != Action.REINSTATE).toList();
    }
    return problem.next().action() == Action.CHOOSE_HISTORY ? all.subList(0, 1) : all;
  }

  private boolean isPossible(Step step) {
    return switch (step.action()) {
      case START_HOSTS ->
          step.hosts().stream()
              .anyMatch(id -> startable.contains(id) || !world.member(id).hasStopped());
      case CHOOSE_HISTORY -> false;
      case ADD_SHARD_HOSTS -> hasSpareHosts && !replaced.containsAll(step.hosts());
      case MOUNT_DATA, FIND_WRONG_DATA -> step.hosts().stream().anyMatch(remounts::containsKey);
      case DEPLOY_FIX -> effects.containsKey(Action.DEPLOY_FIX);
      case RESTORE_SHARD -> backups.exists();
      case DELETE_SHARD -> !backups.exists();
      default -> true;
    };
  }

  private void take(Step step, boolean mayFail) {
    long group = step.groups().isEmpty() ? 0 : step.groups().get(0);
    long host = step.hosts().isEmpty() ? 0 : step.hosts().get(0);
    Set<Long> ids = new TreeSet<>(step.hosts());
    List<Server<?>> hosts = new ArrayList<>(ids.stream().map(world::member).toList());
    effects.getOrDefault(step.action(), () -> {}).run();
    switch (step.action()) {
      case WAIT, ASK_HOSTS, FIND_OTHER_SIDE, CONNECT_HOSTS, FREE_SPACE, CHECK_DISK, SEND_LESS -> {}
      case CHECK_PATH, UNBLOCK_LOOP -> {}
      case START_HOSTS ->
          hosts.stream().filter(each -> startable.remove(each.id())).forEach(Server::switchOn);
      case STOP_HOSTS -> hosts.forEach(Server::retire);
      case RESTART_HOSTS, DEPLOY_FIX -> hosts.forEach(each -> each.crash(CrashMode.KEEP_ALL));
      case MOUNT_DATA, FIND_WRONG_DATA ->
          ids.stream().filter(remounts::containsKey).map(remounts::remove).forEach(Runnable::run);
      case RECOVER -> step.groups().forEach(each -> recover(each, 0));
      case RECOVER_FROM -> recover(group, host);
      case REINSTATE ->
          operator.count(
              ShardEvent.REINSTATE, group, shards -> shards.reinstateReplica(group, host));
      case DISCARD -> {
        world.deletions(group).forget(host);
        operator.call(
            step.text(),
            shards ->
                shards
                    .unexpectedReplicas()
                    .thenAccept(found -> world.placements.onDiscard(group, host, found))
                    .thenCompose(noted -> shards.discardReplica(group, host)));
      }
      case RESTORE_SHARD -> backups.restoreShard(group, mayFail);
      case DELETE_SHARD -> {
        world.operator.live.remove(Long.valueOf(group));
        world.placements.doomed.add(group);
        operator.count(ShardEvent.DELETE, group, shards -> shards.delete(group));
      }
      case SKIP -> onReplica(step, node -> node.skipEntry(step.number(), ids));
      case CHECK -> onReplica(step, RaftNode::checkState);
      case RESTART_REPLICA ->
          operator.callOn(hosts.get(0), step.text(), shards -> shards.restartReplica(group));
      case REPLACE -> {
        operator.callOn(hosts.get(0), step.text(), shards -> shards.replaceReplica(group));
        operator.await(
            () ->
                hosts
                    .get(0)
                    .node(group)
                    .filter(node -> !node.condition().isRestoring())
                    .isPresent());
      }
      case CANCEL_MOVE ->
          operator.count(ShardEvent.CANCEL_MOVE, group, shards -> shards.cancelMove(group));
      case RESIZE -> {
        world.placements.allow(group, ids.size());
        operator.count(
            ShardEvent.RESIZE,
            group,
            shards ->
                group == Shards.CATALOG_GROUP
                    ? world.steps.setCatalogVoters(shards, ids)
                    : shards.resize(group, ids));
      }
      case DRAIN -> operator.count(ShardEvent.DRAIN, host, shards -> shards.drain(host));
      case CANCEL_DRAIN -> operator.call(step.text(), shards -> shards.cancelDrain(host));
      case REMOVE ->
          operator.count(ShardEvent.REMOVE_HOST, host, shards -> shards.removeHost(host));
      case ADD ->
          operator.count(
              ShardEvent.ADD_HOST, host, shards -> shards.addHost(host, Cluster.addressOf(host)));
      case ADD_SHARD_HOSTS ->
          hosts.stream().filter(each -> replaced.add(each.id())).forEach(this::addSuccessor);
      case SET_SESSION_LIMITS, RAISE_MAX_SESSIONS ->
          operator.call(
              step.text(), shards -> shards.client(group).changeLimits(SessionLimits.DEFAULT));
      case RAISE_VERSION ->
          operator.call(step.text(), shards -> shards.raiseVersion((int) step.number()));
      default -> operator.require(Property.RECOVERABILITY, false, "no drill needs: " + step);
    }
  }

  private void addSuccessor(Server<?> lost) {
    long id = world.startSuccessorOf(lost.id());
    operator.insist(ShardEvent.ADD_HOST, id, shards -> shards.addHost(id, Cluster.addressOf(id)));
  }

  private void onReplica(Step step, Function<RaftNode<?>, CompletableFuture<?>> call) {
    long group = step.groups().get(0);
    operator.anyHosts(Deployment.HOSTS).stream()
        .filter(host -> host.node(group).isPresent())
        .findFirst()
        .ifPresent(
            host ->
                operator.callOn(
                    host,
                    step.text(),
                    shards ->
                        host.node(group).map(call).orElseGet(() -> unknown("it does not run"))));
  }

  private void recover(long group, long source) {
    operator.briefly(
        () -> operator.count(ShardEvent.RECOVER, group, recovery(world, group, source)));
  }

  /** Plans a recovery from this host, or from the furthest if 0, and carries it out. */
  static AdminClient.Action recovery(Deployment<?> world, long group, long source) {
    world.groups().allowRecoveries();
    return shards ->
        shards.planRecovery(group, source).thenCompose(plan -> confirm(world, shards, plan));
  }

  /** The operator confirms only that hosts are stopped which are. */
  private static CompletableFuture<?> confirm(
      Deployment<?> world, Shards<?, ?, ?> shards, RecoveryPlan plan) {
    world.note("plan", plan.source(), plan.toString());
    return plan.unreachable().stream().allMatch(host -> world.member(host).hasStopped())
        ? shards.recover(plan)
        : unknown("a running host has not answered");
  }

  private static CompletableFuture<?> unknown(String why) {
    return CompletableFuture.failedFuture(new OutcomeUnknownException(why));
  }
}
