// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.disk.Volume;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.service.FailingCommands;
import dev.balsa.raft.simulator.service.Flawed;
import dev.balsa.raft.simulator.service.ObservedStateMachine;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Drills that each create one of the diagnosis's problems, on a new shard of three hosts, and
 * require its name. The other problems have their drill in {@link Drills}.
 */
@NullMarked
public final class ProblemDrills {
  private final Drills drills;
  private final Deployment<?> world;
  private final DrillOperator operator;
  private final Advice advice;
  private final SeededRandom random;
  private final List<Server<?>> hosts;
  private final Server<?> victim;
  private final long shard;

  private ProblemDrills(Drills drills) {
    this.drills = drills;
    this.world = drills.world;
    this.operator = drills.operator;
    this.advice = drills.advice;
    this.random = drills.random;
    this.hosts = operator.anyHosts(Deployment.REPLICAS);
    this.victim = hosts.get(0);
    this.shard = operator.createAndUse(hosts);
  }

  public static Fault problem(Consumer<ProblemDrills> steps) {
    return problem(world -> true, steps);
  }

  private static Fault problem(Predicate<Deployment<?>> isPossible, Consumer<ProblemDrills> steps) {
    return Drills.drill(
        isPossible,
        drills -> {
          ProblemDrills prepared = new ProblemDrills(drills);
          drills.operator.require(
              Property.RECOVERABILITY, prepared.shard != 0, "no shard can be created");
          if (drills.world.verdict().violation() == null) {
            steps.accept(prepared);
          }
        });
  }

  /** A drill for a service with databases. */
  public static Fault databaseProblem(Consumer<ProblemDrills> steps) {
    return problem(world -> world.has(Feature.DATABASES), steps);
  }

  /** A drill that puts a mistake into a built-in service. */
  public static Fault builtInProblem(Consumer<ProblemDrills> steps) {
    return problem(world -> world.isBuiltIn, steps);
  }

  private void expectUnderLoad(ProblemKind kind) {
    operator.callUntil(
        shard, () -> world.diagnose().problems().stream().anyMatch(each -> each.kind() == kind));
    advice.expect(kind);
  }

  /** The hosts stop, and may be gone for good. */
  private void stop(List<Server<?>> some) {
    drills.onPaused(some);
    if (random.oneIn(2)) {
      advice.startable.addAll(DrillOperator.idsOf(some));
    } else {
      drills.onLost(some);
    }
    some.forEach(Server::retire);
  }

  /** A shard may be on all hosts, so that only a new host can take the stopped one's replica. */
  public void stopHost() {
    if (random.oneIn(2)) {
      operator.createAndUse(operator.anyHosts(Deployment.HOSTS));
      advice.hasSpareHosts = !random.oneIn(4);
    }
    stop(List.of(victim));
    advice.expect(ProblemKind.HOST_DOWN);
  }

  public void stopMajority() {
    stop(hosts.subList(0, 2));
    advice.expect(ProblemKind.NO_QUORUM);
  }

  /** Two hosts stop. During the remedy, a host stops, returns, or loses its volumes. */
  public void interruptRemedy() {
    List<Server<?>> majority = hosts.subList(0, 2);
    List<Server<?>> lost = new ArrayList<>();
    drills.paused.addAll(world.operator.live);
    if (random.oneIn(3)) {
      advice.startable.addAll(DrillOperator.idsOf(majority));
    } else {
      lost.addAll(majority);
      drills.touched.addAll(drills.groupsThatNeed(DrillOperator.idsOf(lost)));
    }
    majority.forEach(Server::retire);
    advice.expect(ProblemKind.NO_QUORUM);
    advice.followOnce();
    world.passMillis(random.logUniform(1, 3_000));

    Server<?> next = operator.anyHosts(1).get(0);
    switch (random.below(3)) {
      case 0 -> {
        next.retire();
        advice.startable.add(next.id());
      }
      case 1 -> {
        if (victim.hasStopped()) {
          victim.switchOn();
        }
      }
      default -> {
        lost.add(next);
        drills.onLost(lost);
        var _ = next.unmount();
      }
    }
  }

  public void isolateHost() {
    drills.onPaused(List.of(victim));
    advice.effects.put(Action.CONNECT_HOSTS, operator.cutOff(victim));
    advice.expect(ProblemKind.HOST_UNREACHABLE);
  }

  public void restartReplicas() {
    hosts.forEach(Server::retire);
    hosts.forEach(Server::switchOn);
    advice.expect(ProblemKind.NO_LEADER);
  }

  public void replaceDisk() {
    drills.onLost(List.of(victim));
    var _ = victim.unmount();
    advice.expect(ProblemKind.REPAIRING);
  }

  /** Two of the shard's hosts start on empty volumes. Their own may still exist. */
  public void emptyMajority() {
    // Two emptied founders would found the catalog again.
    List<Server<?>> emptied =
        operator.anyHosts(Deployment.HOSTS).stream()
            .filter(host -> host.id() > Deployment.REPLICAS)
            .limit(1)
            .toList();
    List<Server<?>> on = new ArrayList<>(emptied);
    operator.anyHosts(Deployment.HOSTS).stream()
        .filter(host -> host.id() <= Deployment.REPLICAS)
        .limit(2)
        .forEach(on::add);
    operator.createAndUse(on);
    drills.onPaused(on.subList(0, 2));
    boolean areGone = random.oneIn(2);
    if (areGone) {
      drills.onLost(on.subList(0, 2));
    }
    for (Server<?> host : on.subList(0, 2)) {
      Runnable remount = host.unmount();
      if (!areGone) {
        advice.remounts.put(host.id(), remount);
      }
    }
    advice.expect(ProblemKind.EMPTIED_HOSTS);
  }

  /**
   * All founders start without their volumes, and the operator orders them to found the catalog.
   */
  public void foundTwice() {
    drills.paused.addAll(world.operator.live);
    world.marks().on(Excuse.TWO_CATALOGS);
    drills.rewriteHistory();
    List<Server<?>> running = List.copyOf(world.members());
    running.forEach(Server::retire);
    world.orders().expectNewCluster();
    for (Server<?> founder : world.allMachines().subList(0, Deployment.REPLICAS)) {
      Runnable remount = founder.unmount();
      advice.remounts.put(founder.id(), running.contains(founder) ? remount : founder::retire);
      founder.switchOn();
    }
    var _ = world.await(world.timeouts(100), () -> !world.orders().isDue());
    world.passMillis(3_000);
    running.forEach(Server::switchOn);
    advice.expect(ProblemKind.TWO_FOUNDINGS);
  }

  /** What mounts copies of the host's volumes as they are now. */
  private Runnable copyOf(Server<?> host) {
    Volume log = new Volume(host.disk().volume());
    DatabaseVolume databases = world.newDatabaseVolume();
    host.databases.image().writeTo(databases.path);
    return () -> host.mount(log, databases);
  }

  /** A host returns on copies from before its shard moved away, and cannot reach the others. */
  public void serveOldCopy() {
    long moved = operator.createAndUse(List.of(victim));
    Runnable restore = copyOf(victim);
    operator.insist(
        ShardEvent.MOVE, moved, shards -> shards.move(moved, victim.id(), hosts.get(1).id()));
    drills.rewriteHistory();
    drills.onPaused(List.of(victim));
    world.checker(moved).outdatedHost = victim.id();
    advice.effects.put(Action.CONNECT_HOSTS, operator.cutOff(victim));
    restore.run();
    advice.expect(ProblemKind.SUPERSEDED_REPLICA);
    // Once the old replica is gone, the host must be able to serve the shard again.
    drills.afterRecovery =
        () -> {
          advice.follow(problem -> true);
          operator.insist(
              ShardEvent.MOVE, moved, shards -> shards.move(moved, hosts.get(1).id(), victim.id()));
          operator.write(moved);
        };
  }

  /**
   * Two of the shard's hosts return on older copies, and elect a leader before the third is back.
   */
  public void restoreMajority() {
    List<Runnable> restores = hosts.subList(0, 2).stream().map(this::copyOf).toList();
    drills.restoreAll(() -> operator.write(shard), () -> restores.forEach(Runnable::run));
    hosts.subList(0, 2).forEach(Server::switchOn);
    // Until the new leader has committed an entry, the third host could still win, and heal them.
    operator.await(() -> hosts.stream().anyMatch(this::leads));
    world.passMillis(500);
    drills.switchOnAll();
    advice.expect(ProblemKind.STALE_DIRECTORY);
  }

  /**
   * Two of the shard's hosts die, and are removed after the recovery. They return with their disks,
   * together or one at a time, and later restart cut off from the rest.
   */
  public void returnRemovedHosts() {
    List<Server<?>> lost = hosts.subList(0, 2);
    world.passMillis(1_000);
    drills.onLost(lost);
    lost.forEach(Server::retire);
    advice.expect(ProblemKind.NO_QUORUM);
    drills.afterRecovery =
        () -> {
          shrinkToRemainingHosts();
          for (Server<?> host : lost) {
            operator.insist(ShardEvent.DRAIN, host.id(), shards -> shards.drain(host.id()));
            operator.insist(
                ShardEvent.REMOVE_HOST, host.id(), shards -> shards.removeHost(host.id()));
          }
          world.passMillis(5_000);
          for (Server<?> host : lost) {
            host.switchOn();
            world.passMillis(random.oneIn(2) ? 0 : 3_000);
          }
          requireFenced(lost);
          operator.require(
              Property.CONTAINMENT,
              operator.await(() -> conflictOn(hosts.get(2)).contains("superseded")),
              "the successor does not report the old replicas of shard " + shard);
          lost.forEach(Server::retire);
          List<Runnable> reconnects = lost.stream().map(operator::cutOff).toList();
          lost.forEach(Server::switchOn);
          requireFenced(lost);
          lost.forEach(Server::retire);
          reconnects.forEach(Runnable::run);
        };
  }

  /**
   * A drain keeps the number of replicas, which two hosts cannot hold if the workload has removed
   * one.
   */
  private void shrinkToRemainingHosts() {
    Set<Long> remaining = DrillOperator.idsOf(List.copyOf(world.members()));
    if (remaining.size() < Deployment.REPLICAS) {
      advice.hasSpareHosts = false; // this operator shrinks the groups without asking for advice
      for (long id : world.operator.live) {
        world.placements.allow(id, remaining.size());
        operator.insist(ShardEvent.RESIZE, id, shards -> shards.resize(id, remaining));
      }
    }
  }

  private void requireFenced(List<Server<?>> returned) {
    world.passMillis(3_000);
    operator.await(() -> returned.stream().allMatch(host -> host.node(shard).isPresent()));
    for (Server<?> host : returned) {
      operator.require(
          Property.CONTAINMENT,
          RecoveryChecker.fencing(shard, host.node(shard).map(RaftNode::status).orElse(null)));
    }
  }

  private String conflictOn(Server<?> host) {
    return host.node(shard).map(node -> node.status().foundingConflict()).orElse("");
  }

  private boolean leads(Server<?> host) {
    return host.node(shard).filter(node -> node.readyTerm() != 0).isPresent();
  }

  /** All logs are restored to an earlier time than the databases. */
  public void restoreOlderLogs() {

    List<Runnable> restores = new ArrayList<>();
    for (Server<?> host : world.members()) {
      Volume log = new Volume(host.disk().volume());
      restores.add(() -> host.mount(log, host.databases));
    }
    Runnable writeAndFlush =
        () -> {
          operator.write(shard);
          for (Server<?> host : hosts) {
            operator.callOn(
                host,
                "snapshot",
                shards ->
                    shards.replica(shard).thenCompose(replica -> replica.node().takeSnapshot()));
          }
        };
    drills.restoreAll(writeAndFlush, () -> restores.forEach(Runnable::run));
    drills.switchOnAll();
    advice.expect(ProblemKind.REPAIR_BLOCKED);
  }

  /** All replicas throw for a command. There may be no corrected code. */
  public void haltGroup() {
    FailingCommands.Command command = world.failingCommands(shard).failNext();
    // An automatic skip could be half done when the corrected code arrives.
    if (random.oneIn(2) && !world.has(Feature.AUTOMATIC_SKIPS)) {
      advice.effects.put(Action.DEPLOY_FIX, () -> command.isFixed = true);
    }
    drills.paused.add(shard);
    expectUnderLoad(ProblemKind.GROUP_HALTED);
  }

  public void haltReplica() {
    world.failingCommands(shard).failNextOn(machineOfVictim());
    expectUnderLoad(ProblemKind.REPLICA_HALTED);
  }

  private ObservedStateMachine<?> machineOfVictim() {
    operator.await(() -> victim.node(shard).isPresent());
    return Objects.requireNonNull(victim.hosted().byGroup.get(shard));
  }

  public void stopReplica() {
    operator.callOn(victim, "stop " + shard, shards -> victim.host().stopGroup(shard));
    advice.expect(ProblemKind.REPLICA_FAILED);
  }

  public void fillDisk() {
    drills.onPaused(List.of(victim));
    victim.disk().refuseOverwrites();
    advice.effects.put(Action.FREE_SPACE, victim.disk()::freeRoom);
    expectUnderLoad(ProblemKind.DISK_FULL);
  }

  public void stallDisk() {
    drills.onPaused(List.of(victim));
    victim.disk().stall(true);
    advice.effects.put(Action.CHECK_DISK, () -> victim.disk().stall(false));
    expectUnderLoad(ProblemKind.DISK_FAILING);
  }

  public void blockApply() {

    drills.onPaused(List.of(victim));
    victim.slowApply(Machine.HANGS);
    advice.effects.put(Action.RESTART_HOSTS, () -> victim.slowApply(0));
    expectUnderLoad(ProblemKind.APPLY_STALLED);
  }

  /** A move's target stops. Before that, a drain that could never finish may be refused. */
  public void blockMove() {
    if (random.oneIn(3) && operator.createAndUse(operator.anyHosts(Deployment.HOSTS)) != 0) {
      operator.require(
          Property.RECOVERABILITY,
          operator.call("drain", shards -> shards.drain(victim.id()))
              == DrillOperator.Outcome.REFUSED,
          "a drain is not refused, although a shard is on all hosts");
    }
    stopMoveTarget();
    advice.expect(ProblemKind.MOVE_STUCK);
  }

  private void stopMoveTarget() {
    Server<?> target =
        operator.anyHosts(Deployment.HOSTS).stream()
            .filter(host -> !hosts.contains(host))
            .findFirst()
            .orElseThrow();
    // Its replica cannot be stored, so the move does not get past its first step.
    target.disk().stall(true);
    world.admin.once(
        () -> victim,
        "move " + shard,
        shards -> shards.move(shard, victim.id(), target.id()),
        failure -> {});
    operator.await(() -> operator.info(shard).filter(info -> info.to() != 0).isPresent());
    stop(List.of(target));
    target.disk().stall(false);
  }

  public void removeRunningHost() {
    operator.insist(ShardEvent.DRAIN, victim.id(), shards -> shards.drain(victim.id()));
    operator.await(
        () ->
            operator.callOn(hosts.get(1), "remove", shards -> shards.removeHost(victim.id()))
                == DrillOperator.Outcome.DONE);
    advice.expect(ProblemKind.MEMBER_REMOVED);
  }

  public void fillSessionTable() {
    drills.paused.add(shard);
    operator.callOn(victim, "open a session", shards -> shards.client(shard).openSession());
    operator.callOn(
        victim,
        "limit",
        shards -> shards.client(shard).changeLimits(SessionLimits.DEFAULT.withMaxSessions(1)));
    advice.expect(ProblemKind.SESSION_TABLE_FULL);
  }

  /** One replica gets a row that the others lack, until its state is replaced. */
  public void editReplica() {
    ObservedStateMachine<?> machine = machineOfVictim();
    Flawed flawed = (Flawed) machine.delegate();
    ObservedStateMachine.Origin edited = machine.origin();
    flawed.flaws().hasExtraRow = () -> machine.origin().equals(edited);
    if (world.has(Feature.EARLY_CHECKS)) {
      operator.write(shard);
    } else {
      operator.callOn(
          hosts.get(1),
          "check",
          shards -> shards.replica(shard).thenCompose(replica -> replica.node().checkState()));
    }
    advice.expect(ProblemKind.REPLICAS_DIFFER);
  }

  /** A new release has a migration that the rows violate, until a corrected one is deployed. */
  public void refuseMigration() {

    int version = ++world.lastVersion;
    deploy(world, version, true);
    operator.briefly(
        () -> operator.count(ShardEvent.RAISE, version, shards -> shards.raiseVersion(version)));
    advice.effects.put(
        Action.RAISE_VERSION,
        () -> {
          advice.effects.remove(Action.RAISE_VERSION);
          deploy(world, version, false);
        });
    advice.expect(ProblemKind.MIGRATION_REFUSED);
  }

  private <R> void deploy(Deployment<R> on, int version, boolean isRefused) {
    on.members().forEach(host -> host.deploy(host.release.withMigration(version, isRefused)));
    operator.await(() -> on.members().stream().allMatch(Server::isUp));
    world.passMillis(2_000);
  }
}
