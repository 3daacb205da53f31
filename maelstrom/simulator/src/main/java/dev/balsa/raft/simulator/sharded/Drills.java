// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Quorums;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.disk.Volume;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.service.FileImage;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * An operator's recoveries from more than the fault budget allows. A drill stops the workload, lets
 * the cluster settle, and ends the run with its own checks: a shard whose data still exists must
 * serve it, and every other state must have an exit.
 */
@NullMarked
public final class Drills {
  /** The groups that may need the operator. */
  final Set<Long> touched = new TreeSet<>();

  /** The shards that were created after some of the restored snapshots had been taken. */
  final Set<Long> newerThanSnapshots = new TreeSet<>();

  Runnable afterRecovery = () -> {};

  final Backups backups;

  final Advice advice;
  final Deployment<?> world;
  final DrillOperator operator;
  final SeededRandom random;

  /** The groups that have lost nothing, but are halted or lack a quorum until the operator acts. */
  final Set<Long> paused = new TreeSet<>();

  private List<Server<?>> restored = List.of();

  Drills(Deployment<?> world, DrillOperator operator, SeededRandom random) {
    this.world = world;
    this.operator = operator;
    this.random = random;
    this.backups = new Backups(world, operator, random);
    this.advice = new Advice(world, operator, backups);
  }

  /** These steps, and then the {@link Remedies}; no fault if another drill has ended the run. */
  public static Fault drill(Consumer<Drills> steps) {
    return drill(world -> true, steps);
  }

  /** The same; no fault either in a cluster that lacks what the steps need. */
  static Fault drill(Predicate<Deployment<?>> isPossible, Consumer<Drills> steps) {
    return (cluster, random) -> {
      if (!(cluster instanceof Deployment<?> world) || world.isDrill || !isPossible.test(world)) {
        return null;
      }
      DrillOperator operator = new DrillOperator(world, random);
      if (operator.takeOver()) {
        Drills drills = new Drills(world, operator, random);
        steps.accept(drills);
        operator.requireEffect(operator.hasCheckedEffect, "it checks none");
        new Remedies(world, operator, drills.advice).apply(drills);
      }
      return Fault.BY_ITSELF;
    };
  }

  /**
   * After more writes, stops all hosts and mounts older copies, with which any group may suffer.
   */
  void restoreAll(Runnable writes, Runnable mountCopies) {
    Map<Long, Long> indexes = new TreeMap<>();
    world.operator.live.forEach(id -> indexes.put(id, world.checker(id).lastKeptEntry()));
    writes.run();
    rewriteHistory();
    indexes.forEach((id, index) -> world.checker(id).onRestoredTo(index));
    touched.addAll(indexes.keySet());
    touched.add(Shards.CATALOG_GROUP);
    restored = List.copyOf(world.members());
    restored.forEach(Server::retire);
    mountCopies.run();
  }

  void switchOnAll() {
    restored.forEach(Server::switchOn);
  }

  void rewriteHistory() {
    world.isRewritten = true;
    world.placements.isOff = true;
  }

  /** These hosts keep their data, but do not work until the operator acts. */
  void onPaused(List<Server<?>> hosts) {
    paused.addAll(groupsThatNeed(DrillOperator.idsOf(hosts)));
  }

  List<Long> groupsThatNeed(Set<Long> hosts) {
    return Stream.concat(world.operator.live.stream(), Stream.of(Shards.CATALOG_GROUP))
        .filter(id -> !Quorums.isQuorum(world.placements.of(id), host -> !hosts.contains(host)))
        .toList();
  }

  /** These hosts have just lost their data for good. */
  void onLost(List<Server<?>> hosts) {
    Set<Long> lost = DrillOperator.idsOf(hosts);
    touched.addAll(groupsThatNeed(lost));
    for (Server<?> host : world.members()) {
      ShardProgram<?, ?, ?> program = host.program();
      if (program != null && !lost.contains(host.id())) {
        program.machines.values().stream()
            .filter(
                replica ->
                    !replica.observed.isClosed() && host.host().find(replica.shard).isPresent())
            .forEach(replica -> replica.checker.keep(replica.applied()));
      }
    }
  }

  /**
   * Takes a snapshot of every volume, and restores them all. Between the earlier snapshots and the
   * later ones, a shard is created, moved or written to.
   */
  public void restoreSnapshots() {
    List<Server<?>> hosts = operator.anyHosts(Deployment.HOSTS);
    operator.createAndUse(operator.anyHosts(random.between(1, 2)));
    Map<Long, Volume> logs = new TreeMap<>();
    Map<Long, FileImage> databases = new TreeMap<>();
    List<Runnable> snapshots = new ArrayList<>();
    for (Server<?> host : hosts) {
      snapshots.add(() -> logs.put(host.id(), new Volume(host.disk().volume())));
      snapshots.add(() -> databases.put(host.id(), host.databases.image()));
    }
    int earlier = (int) random.between(1, snapshots.size() - 1);
    if (world.has(Feature.DATABASES) && random.oneIn(2)) {
      earlier = random.oneIn(2) ? hosts.size() : earlier;
      // All logs first, as by one job for each kind of volume.
      List<Runnable> byHost = List.copyOf(snapshots);
      snapshots.sort(Comparator.comparingInt(snapshot -> byHost.indexOf(snapshot) % 2));
    }
    Map<Long, Long> indexes = new TreeMap<>();
    world.operator.live.forEach(
        id -> indexes.put(id, world.checker(id).lastEntryUpTo(Long.MAX_VALUE)));
    Map<Long, Long> before = lastIndexes(Math::min);
    snapshots.subList(0, earlier).forEach(Runnable::run);
    changeSomething();
    newerThanSnapshots.addAll(world.operator.live);
    newerThanSnapshots.removeAll(indexes.keySet());
    world.passMillis(random.logUniform(50, 3_000));
    snapshots.subList(earlier, snapshots.size()).forEach(Runnable::run);
    // The library's own entries count too: nothing shows that a lost one was only a session tick.
    lastIndexes(Math::max)
        .forEach(
            (group, index) -> {
              if (!index.equals(before.get(group))) {
                touched.add(group);
              }
            });
    operator.requireEffect(!touched.isEmpty(), "no log has grown between the snapshots");
    rewriteHistory();
    world.operator.live.forEach(id -> world.checker(id).onRestoredTo(indexes.getOrDefault(id, 0L)));
    hosts.forEach(Server::retire);
    for (Server<?> host : hosts) {
      DatabaseVolume restored = world.newDatabaseVolume();
      Objects.requireNonNull(databases.get(host.id())).writeTo(restored.path);
      host.mount(Objects.requireNonNull(logs.get(host.id())), restored);
    }
    for (Server<?> host : hosts) {
      host.switchOn();
      world.passMillis(random.between(0, 1_000));
    }
    world.passMillis(3_000);
  }

  /** By group: the end of the shortest or the longest durable log. */
  private Map<Long, Long> lastIndexes(BiFunction<Long, Long, Long> choice) {
    Map<Long, Long> indexes = new TreeMap<>();
    for (Server<?> host : world.members()) {
      host.nodes()
          .forEach(node -> indexes.merge(node.group(), node.status().durableIndex(), choice));
    }
    return indexes;
  }

  private void changeSomething() {
    long shard = Deployment.pick(world.operator.live, random);
    switch (random.below(3)) {
      case 0 -> operator.createAndUse(operator.anyHosts(Deployment.REPLICAS));
      case 1 -> {
        if (operator.info(shard).map(operator::moveAny).orElse(null)
            != DrillOperator.Outcome.DONE) {
          operator.write(shard);
        }
      }
      default -> operator.write(shard);
    }
  }

  /**
   * One host is restored from before its only replica of a shard moved away. It starts alone
   * several times, which raises that replica's term and index. Later the shard is moved back.
   */
  public void restoreLeftover() {
    List<Server<?>> hosts = operator.anyHosts(Deployment.HOSTS);
    Server<?> source = hosts.get(0);
    long target = hosts.get(1).id();
    long shard = operator.createAndUse(List.of(source));
    Volume log = new Volume(source.disk().volume());
    DatabaseVolume databases = world.newDatabaseVolume();
    source.databases.image().writeTo(databases.path);
    operator.insist(ShardEvent.MOVE, shard, shards -> shards.move(shard, source.id(), target));
    world.passMillis(500);

    rewriteHistory();
    hosts.forEach(Server::retire);
    source.mount(log, databases);
    operator.requireEffect(source.hasEntriesOf(shard), "the restored host lacks its old replica");
    world.checker(shard).outdatedHost = source.id();
    for (long starts = random.between(1, 8); starts > 0; starts--) {
      source.retire();
      source.switchOn();
      world.passMillis(700);
    }
    hosts.forEach(Server::switchOn);
    world.passMillis(5_000);
    world.checker(shard).outdatedHost = 0;
    touched.add(Shards.CATALOG_GROUP);
    operator.use(shard);
    operator.call("move back", shards -> shards.move(shard, target, source.id()));
  }

  /** Two hosts die or lose their disks, while a third lags. One may return after the recovery. */
  public void loseQuorum() {
    List<Server<?>> hosts = operator.anyHosts(Deployment.REPLICAS);
    long shard = operator.createAndUse(hosts);
    Runnable reconnect = operator.cutOff(hosts.get(2));
    if (random.oneIn(2)) {
      operator.use(shard);
    }
    List<Server<?>> lost = hosts.subList(0, 2);
    onLost(lost);
    requireTouched(shard);
    lost.get(0).retire();
    loseHostOrDisks(lost.get(1));
    reconnect.run();
    boolean returns = random.oneIn(2);
    afterRecovery =
        () -> {
          advice.expect(ProblemKind.TOO_FEW_REPLICAS);
          if (returns) {
            lost.get(0).switchOn();
            advice.expect(ProblemKind.UNEXPECTED_REPLICA, ProblemKind.TWO_HISTORIES);
          }
        };
  }

  private void requireTouched(long shard) {
    operator.requireEffect(touched.contains(shard), "shard " + shard + " keeps its quorum");
  }

  private void loseHostOrDisks(Server<?> host) {
    if (random.oneIn(2)) {
      host.retire();
    } else {
      var _ = host.unmount();
    }
  }

  /**
   * The only replica of a shard moves, and the target is lost at some step before the source's
   * removal.
   */
  public void loseMoveTarget() {
    List<Server<?>> hosts = operator.anyHosts(2);
    long shard = operator.createAndUse(hosts.subList(0, 1));
    long target = hosts.get(1).id();
    world.admin.once(
        "move " + shard, shards -> shards.move(shard, hosts.get(0).id(), target), failure -> {});
    boolean waitsForVote = !random.oneIn(3);
    long deadline = world.trueMillis() + DrillOperator.PATIENCE_MILLIS;
    while (world.verdict().violation() == null
        && world.trueMillis() < deadline
        && !(waitsForVote
            ? world.placements.of(shard).isVoter(target)
            : world.placements.of(shard).contains(target))) {
      world.pass(Deployment.MILLI / 10);
    }
    operator.requireEffect(
        world.placements.of(shard).contains(target), "the move has not added its target");
    onLost(hosts.subList(1, 2));
    loseHostOrDisks(hosts.get(1));
    // Its promotion may have been appended.
    touched.add(shard);
    boolean[] hasEnded = {false};
    world.admin.once("cancel", shards -> shards.cancelMove(shard), failure -> hasEnded[0] = true);
    operator.require(
        Property.RECOVERABILITY, operator.await(() -> hasEnded[0]), "cancelMove does not end");
  }

  /** Forces one host, and lets the others join empty. Only the survivor's shards can return. */
  public void force() {
    List<Server<?>> hosts = operator.anyHosts(Deployment.HOSTS);
    Server<?> survivor = hosts.get(0);
    Set<Long> kept = Set.copyOf(survivor.host().runningGroups());
    rewriteHistory();
    hosts.forEach(Server::retire);
    SimulatedFileSystem files = survivor.disk().volume().image();
    long clusterId;
    try {
      clusterId = OfflineRecovery.of(SimulatedDisk.config(files)).forceMembership().clusterId();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    world.founders = Cluster.membersOf(LongStream.of(survivor.id()));
    survivor.mount(new Volume(survivor.id(), Volume.CLUSTER, files), survivor.databases);
    survivor.switchOn();
    for (Server<?> host : hosts.subList(1, hosts.size())) {
      host.mount(Volume.joining(host.id(), clusterId), world.newDatabaseVolume());
      host.switchOn();
    }
    world.operator.live.stream().filter(shard -> !kept.contains(shard)).forEach(touched::add);
    world.clients.onlyHost = survivor.id();
    afterRecovery = () -> world.clients.onlyHost = 0;
    advice.expect(ProblemKind.NOT_ADMITTED);
  }

  /** One or two hosts start once without their volumes, and then get them back. */
  public void startUnmounted() {
    List<Server<?>> hosts = operator.anyHosts(random.between(1, 3));
    operator.createAndUse(hosts);
    List<Server<?>> unmounted = hosts.subList(0, hosts.size() / 2 + 1);
    List<Long> own = incarnationsOf(unmounted);
    List<Runnable> returns = unmounted.stream().map(Server::unmount).toList();
    world.passMillis(random.between(4_000, 8_000));
    operator.requireEffect(
        incarnationsOf(unmounted).stream().noneMatch(other -> other == 0 || own.contains(other)),
        "a host has not started on empty volumes");
    returns.forEach(Runnable::run);
  }

  private static List<Long> incarnationsOf(List<Server<?>> hosts) {
    return hosts.stream().map(host -> host.disk().incarnation()).toList();
  }

  /** A host of a shard with one or two replicas gets new disks. */
  public void replaceDiskUnderSmallShard() {
    List<Server<?>> hosts = operator.anyHosts(random.between(1, 2));
    long shard = operator.createAndUse(hosts);
    onLost(hosts.subList(0, 1));
    requireTouched(shard);
    var _ = hosts.get(0).unmount();
  }

  /** After a backup, all hosts of a shard get new disks. At most one of them is a founder. */
  public void loseBackedUpShard() {
    List<Server<?>> hosts = operator.anyHosts(2);
    if (hosts.stream().allMatch(host -> host.id() <= Deployment.REPLICAS)) {
      hosts = hosts.subList(0, 1);
    }
    loseBackedUpShardOn(hosts);
  }

  void loseBackedUpShardOn(List<Server<?>> hosts) {
    operator.createAndUse(hosts);
    backups.take();
    onLost(hosts);
    for (Server<?> host : hosts) {
      var _ = host.unmount();
    }
    // The workload moves the catalog's votes, so these hosts may have held its quorum. Only a
    // working catalog can record a shard as lost, or restore it, so the catalog comes first.
    if (touched.contains(Shards.CATALOG_GROUP)) {
      advice.expect(ProblemKind.EMPTIED_HOSTS);
      advice.follow(
          problem ->
              problem.kind() == ProblemKind.EMPTIED_HOSTS
                  && problem.groups().contains(Shards.CATALOG_GROUP));
    }
    advice.expect(ProblemKind.SHARD_LOST);
  }

  /** A backup founds a new cluster of three or more of the hosts. */
  public void restoreCluster() {
    operator.createAndUse(operator.anyHosts(random.between(1, 3)));
    backups.take();
    if (backups.exists()) {
      backups.restoreCluster(
          operator.anyHosts(random.between(Deployment.REPLICAS, Deployment.HOSTS)));
    }
    operator.requireEffect(
        operator.await(
            () ->
                Founding.generationOf(world.placements.of(Shards.CATALOG_GROUP).founding().index())
                    > 0),
        "the catalog has no new founding");
  }

  /** Hosts die one after another until three are left. Only then does the operator return. */
  public void loseHostsUnattended() {
    Map<Long, Integer> sizes = new TreeMap<>();
    Stream.concat(world.operator.live.stream(), Stream.of(Shards.CATALOG_GROUP))
        .forEach(group -> sizes.put(group, world.placements.of(group).voters().size()));
    List<Runnable> returns = new ArrayList<>();
    Set<Long> dead = new TreeSet<>();
    for (Server<?> host : operator.anyHosts(world.members().size() - Deployment.REPLICAS)) {
      // Hosts that die within replaceAfter of each other count as a partition, and are left alone.
      world.passMillis(world.options().replaceAfter().toMillis() + random.between(1_000, 2_000));
      returns.add(host.keepDown());
      dead.add(host.id());
      operator.eventually(Property.REPLACEMENT, () -> weakerGroups(sizes, dead));
      world.operator.live.forEach(operator::use);
    }
    operator.requireEffect(!world.replacements().counts().isEmpty(), "no host was replaced");
    returns.forEach(Runnable::run);
  }

  private List<String> weakerGroups(Map<Long, Integer> sizes, Set<Long> dead) {
    List<String> problems = new ArrayList<>();
    sizes.forEach(
        (group, size) -> {
          Membership now = world.placements.of(group);
          if (now.voters().size() != size || dead.stream().anyMatch(now::isVoter)) {
            problems.add(
                "hosts %s are dead, and group %s has %s"
                    .formatted(dead, group, PlacementChecker.describe(now)));
          }
        });
    return problems;
  }

  /** A shard is created on a host that has just died for good. That succeeds or is refused. */
  public void createOnDeadHost() {
    List<Server<?>> hosts = operator.anyHosts(Deployment.REPLICAS);
    Set<Long> ids = DrillOperator.idsOf(hosts);
    long shard = world.operator.newShard(hosts.size());
    onLost(hosts.subList(0, 1));
    hosts.get(0).retire();
    DrillOperator.Outcome outcome =
        operator.call("create " + shard, shards -> shards.create(shard, ids));
    operator.requireEffect(!hosts.get(0).isRunning(), "the dead host runs");
    operator.require(
        Property.RECOVERABILITY,
        outcome != DrillOperator.Outcome.PENDING,
        "a create with one dead host neither succeeds nor is refused");
    if (outcome == DrillOperator.Outcome.DONE) {
      world.operator.live.add(shard);
    }
  }

  /**
   * One wall clock is an hour behind, and a shard that has been idle loses its leader. A lease that
   * starts from a stale time would end early.
   */
  public void idleWithSlowClock() {
    List<Server<?>> hosts = operator.anyHosts(Deployment.REPLICAS);
    long shard = operator.createAndUse(hosts);
    hosts.get(0).clock().setWallError(-Duration.ofHours(1).toMillis());
    world.passMillis(random.between(10_000, 30_000));
    List<Server<?>> leaders =
        hosts.stream()
            .filter(
                host ->
                    host.node(shard)
                        .filter(node -> node.status().role() == RoleType.LEADER)
                        .isPresent())
            .toList();
    operator.requireEffect(!leaders.isEmpty(), "shard " + shard + " has no leader to lose");
    for (Server<?> host : leaders) {
      host.retire();
      world.after(random.between(1_000, 3_000), host::switchOn);
    }
    operator.use(shard);
    operator.await(() -> hosts.stream().allMatch(Server::isUp));
  }
}
