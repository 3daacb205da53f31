// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.cluster.Turns;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.network.SimulatedTransport;
import dev.balsa.raft.simulator.network.TransportOwner;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.CrashMode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One process: the real host and {@link Shards} with one release, from start to crash. */
@NullMarked
final class HostProcess<C, R, M extends TypedMachine<C, R>>
    implements TransportOwner, Turns.Member, NodeListener, NanoClock {
  final Deployment<R> world;
  final Server<R> server;
  final Release<C, R, M> release;
  final SimulatedTransport transport;

  /** The latest machine of each shard that has run here. */
  final Map<Long, CheckedMachine<R, M>> machines = new TreeMap<>();

  /** The process dies in the next such call of a database. */
  DatabaseFiles.@Nullable Step fatalStep;

  private final SeededRandom random;
  private final long clockOrigin;
  private final List<Runnable> onCrash = new ArrayList<>();
  private final List<Runnable> held = new ArrayList<>();
  private final Set<Long> reconfiguring = new TreeSet<>();
  private @Nullable RaftHost host;
  private @Nullable Shards<C, R, CheckedMachine<R, M>> shards;
  private boolean hasEnded;
  private boolean isPaused;

  HostProcess(Deployment<R> world, Server<R> server, Release<C, R, M> release) {
    this.world = world;
    this.server = server;
    this.release = release;
    this.random = server.random;
    this.clockOrigin = random.between(0, 1L << 50);
    this.transport = new SimulatedTransport(world.surroundings, this);
  }

  RaftHost host() {
    return Objects.requireNonNull(host);
  }

  Shards<C, R, CheckedMachine<R, M>> shards() {
    return Objects.requireNonNull(shards);
  }

  void start() {
    world.note("start", id(), "version " + release.version());
    run(
        () -> {
          try {
            startHost();
          } catch (IOException | RuntimeException e) {
            onFatal(e);
          }
        });
  }

  private void startHost() throws IOException {
    WalConfig config =
        SimulatedDisk.config(server.files)
            .withBootMarks(random::nextLong)
            .withSpareExecutor(task -> later(random.between(100_000, 5_000_000), task))
            .withRepair(true);
    LogDirectory directory = Wal.in(config, random);
    if (!directory.isFormatted()) {
      directory.format(world.founders.clusterId("simulation"), id());
    }
    host =
        RaftHost.manualBuilder(this)
            .storage(directory.open())
            .machineDirectory(server.machineDirectory())
            .transport(transport)
            .options(world.options)
            .listener(this)
            .build();
    server.onLogOpened(host().self().incarnation());
    shards =
        Shards.<C, R, CheckedMachine<R, M>>on(host(), release.codec(), this::newMachine)
            .founders(world.founders)
            .supportedVersion(release.version())
            .clientAddress("http://host" + id())
            .start();
    host().agents().forEach(agent -> new Turns(agent, this, world.scheduler::now));
    host().start();
  }

  private CheckedMachine<R, M> newMachine(long shard) {
    M machine = release.machines().apply(shard);
    CheckedMachine<R, M> checked =
        machine instanceof DurableStateMachine<?> database
            ? new CheckedDatabase<>(this, shard, machine, database)
            : new CheckedMachine<>(this, shard, machine);
    CheckedMachine<R, M> previous = machines.put(shard, checked);
    if (previous != null) {
      previous.close();
    }
    return checked;
  }

  /**
   * Makes a remote caller's call. A crash ends it as unknown; an undocumented failure fails the
   * seed.
   */
  <T> void call(Supplier<CompletableFuture<T>> call, BiConsumer<T, @Nullable Throwable> reply) {
    CompletableFuture<T> ended = new CompletableFuture<>();
    Runnable abort =
        () -> ended.completeExceptionally(new OutcomeUnknownException("the host crashed"));
    onCrash.add(abort);
    var unused =
        ended.whenComplete(
            (value, failure) -> {
              onCrash.remove(abort);
              Throwable cause =
                  failure instanceof CompletionException ? failure.getCause() : failure;
              if (cause != null && !(cause instanceof RaftException)) {
                world.verdict.violated(
                    Property.OUTCOMES,
                    "a call on host " + id() + " failed with " + Verdict.describe(cause));
              }
              world.after(0, () -> reply.accept(value, cause));
            });
    runOrHold(
        () -> {
          var unusedToo =
              call.get()
                  .handle(
                      (value, failure) ->
                          !hasEnded
                              && (failure == null
                                  ? ended.complete(value)
                                  : ended.completeExceptionally(failure)));
        });
  }

  void pause(long millis) {
    isPaused = true;
    world.after(
        millis,
        () -> {
          isPaused = false;
          List<Runnable> due = List.copyOf(held);
          held.clear();
          due.forEach(this::run);
        });
  }

  /** Nothing leaves the process any more, and it crashes at the end of the current event. */
  void exit() {
    hasEnded = true;
  }

  void end(CrashMode mode) {
    exit();
    machines.values().forEach(machine -> machine.crash(mode));
    List.copyOf(onCrash).forEach(Runnable::run);
  }

  void runOrHold(Runnable action) {
    if (isPaused) {
      held.add(action);
    } else {
      run(action);
    }
  }

  @Override
  public boolean run(Runnable action) {
    if (hasEnded || isPaused) {
      return false;
    }
    action.run();
    if (hasEnded) {
      server.crash(CrashMode.KEEP_ALL, random.logUniform(10, 500));
    }
    return true;
  }

  @Override
  public void later(long delayNanos, Runnable action) {
    world.scheduler.after(delayNanos, () -> runOrHold(action));
  }

  @Override
  public boolean afterTurn() {
    reconfiguring.removeIf(this::reportIfCommitted);
    Set<Long> deleted = host().deletedGroups();
    if (!deleted.equals(server.deleted)) {
      for (long shard : new TreeSet<>(deleted)) {
        if (!server.deleted.contains(shard)) {
          world.note("deleted", id(), "its replica of shard " + shard);
          server.flushed.remove(shard);
          world.placements.onReplicaDeleted(shard, id());
        }
      }
      server.deleted = new TreeSet<>(deleted);
    }
    return !hasEnded;
  }

  @Override
  public void onMembership(long group, Membership membership) {
    reconfiguring.add(group);
  }

  /** Returns whether the group's configuration is committed. */
  private boolean reportIfCommitted(long group) {
    Status status = host().find(group).map(RaftNode::status).orElse(null);
    if (status == null || status.membership().id().index() > status.hardState().commit()) {
      return false;
    }
    if (world.placements.onCommitted(group, status.membership())) {
      world.note(
          "members",
          id(),
          "of group " + group + ": " + PlacementChecker.describe(status.membership()));
    }
    return true;
  }

  @Override
  public void onLeaderReady(long group, long term) {
    world.leaders++;
    reconfiguring.add(group);
  }

  @Override
  public void onSnapshotInstalled(long group, SnapshotMetadata snapshot) {
    world.count(Event.SNAPSHOT_INSTALL, id());
  }

  @Override
  public void onFatal(Throwable cause) {
    onFailure("stops", cause);
  }

  @Override
  public void onGroupFailed(long group, Throwable cause) {
    onFailure("stops group " + group, cause);
  }

  void onFailure(String what, Throwable failure) {
    if (hasEnded) {
      return;
    }
    exit();
    String text = Verdict.describe(failure);
    if (server.onTooOld != null && text.contains("supports only version")) {
      server.onTooOld.run();
    } else {
      world.verdict.violated(
          Property.NO_FAILURE,
          "host %s (version %s) %s: %s".formatted(id(), release.version(), what, text));
    }
  }

  @Override
  public long nanoTime() {
    return clockOrigin + world.scheduler.now();
  }

  @Override
  public long epochMillis() {
    return world.trueMillis() + server.clockErrorMillis;
  }

  @Override
  public long nanosUntil(long clockNanos) {
    return Math.max(0, clockNanos - clockOrigin - world.scheduler.now());
  }

  @Override
  public long drawDelay(Agent agent) {
    return writesLog(agent) ? random.logUniform(20_000, 4_000_000) : random.between(500, 20_000);
  }

  @Override
  public boolean writesLog(Agent agent) {
    return agent.name().equals("log");
  }

  /** So the log worker runs again after each step. */
  @Override
  public boolean isWriting() {
    return true;
  }

  @Override
  public boolean isHeldUp(Agent agent) {
    return false;
  }

  @Override
  public long id() {
    return server.id;
  }

  @Override
  public boolean isRunning() {
    return !hasEnded;
  }

  @Override
  public boolean isPaused() {
    return isPaused;
  }

  @Override
  public void onCrash(Runnable action) {
    onCrash.add(action);
  }
}
