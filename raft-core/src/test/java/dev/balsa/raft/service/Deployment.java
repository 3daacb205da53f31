// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Three hosts on a manual clock, each with its own release of a service. */
final class Deployment {
  static final List<Long> IDS = List.of(1L, 2L, 3L);
  private static final Members FOUNDERS = Members.of("1=m1", "2=m2", "3=m3");

  /** What one binary consists of. */
  record Release(Codec<?> commands, int version, boolean isStrict, List<Long> schema) {
    static Release of(Class<?> commands) {
      return new Release(Codec.of(commands), 1, false, List.of());
    }

    Release version(int supported) {
      return new Release(commands, supported, isStrict, schema);
    }

    Release strict(Long... steps) {
      return new Release(commands, version, true, List.of(steps));
    }
  }

  /** Remembers its commands, and returns the settings under which each ran. */
  static final class Service extends TypedStateMachine<Object, String, String>
      implements Versioned {
    final List<Object> applied = new ArrayList<>();
    final Codec<Object> commands;
    final List<Integer> levels = new ArrayList<>();
    private final Release release;
    private final Function<Service, List<Migration>> migrations;

    Service(Release release) {
      this(release, service -> List.of());
    }

    @SuppressWarnings("unchecked")
    Service(Release release, Function<Service, List<Migration>> migrations) {
      super((Codec<Object>) release.commands(), Codec.STRING, Codec.STRING);
      this.commands = (Codec<Object>) release.commands();
      this.release = release;
      this.migrations = migrations;
      try {
        control.load(table.rows); // reads the schema, as opening a database does
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    protected String apply(Object command, long index) {
      applied.add(command);
      levels.add(groupSettings().featureLevel());
      return groupSettings().isStrict() + " " + groupSettings().schemaSteps();
    }

    @Override
    protected String state() {
      return "";
    }

    @Override
    protected void restoreState(String state) {}

    @Override
    protected List<Long> schemaFingerprints() {
      return release.schema();
    }

    @Override
    public int supportedVersion() {
      return release.version();
    }

    @Override
    public List<Migration> migrations() {
      return migrations.apply(this);
    }
  }

  final MemoryNetwork network = MemoryNetwork.turnedByHand();
  final Map<Long, RaftNode<Applied<String>>> nodes = new TreeMap<>();
  final Map<Long, Service> machines = new TreeMap<>();
  final Map<Long, RaftHost> hosts = new TreeMap<>();
  final Map<Long, MemoryLogEngine> disks = new TreeMap<>();
  private final Map<Long, MemoryTransport> transports = new TreeMap<>();
  private final Queue<Map.Entry<Long, Runnable>> delayed = new ArrayDeque<>();
  int level = RaftHost.supportedFeatureLevel();
  long millis;

  /** Those of the machines that start from now on. */
  Function<Service, List<Migration>> migrations = service -> List.of();

  boolean appliesOnLoop;

  /** Whether the hosts that start from now on leave the option strict alone. */
  boolean usesDefaultMode;

  /** A state machine may run the deployment, while its own thread stays blocked. */
  private final Set<Agent> busy = new HashSet<>();

  /** Runs group 1 with the release everywhere, until it is idle. */
  static Deployment of(Release release) {
    Deployment deployment = new Deployment();
    IDS.forEach(id -> deployment.start(id, release));
    deployment.leader();
    deployment.run(2_000);
    return deployment;
  }

  /** Also starts group 2, without which group 1 would never sleep. */
  void start(long id, Release release, boolean hasService) {
    transports.put(id, network.transport("m" + id));
    RaftHost host =
        RaftHost.manualBuilder(() -> millis * 1_000_000)
            .foundWithoutOrder(true)
            .maxFeatureLevel(level)
            .storage(disks.computeIfAbsent(id, any -> TestCluster.disk(id, 100 * id)))
            .transport(transports.get(id))
            .options(
                options -> options.stateCheckInterval(Duration.ZERO).applyOnLoop(appliesOnLoop))
            .options(
                usesDefaultMode ? options -> {} : options -> options.strict(release.isStrict()))
            .build();
    hosts.put(id, host);
    try {
      host.group(2, new Total.InMemory(), FOUNDERS);
      if (hasService) {
        machines.put(id, new Service(release, migrations));
        nodes.put(id, host.group(1, machines.get(id), FOUNDERS));
      }
      host.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void start(long id, Release release) {
    start(id, release, true);
  }

  void startGroup(long id, Release release) {
    machines.put(id, new Service(release));
    nodes.put(id, await(hosts.get(id).groupAsync(1, machines.get(id), FOUNDERS)));
  }

  void crash(long id) {
    transports.get(id).close();
    hosts.remove(id);
    nodes.remove(id);
    disks.put(id, disks.get(id).reopen());
  }

  void deploy(long id, Release release) {
    crash(id);
    start(id, release);
    run(3_000);
  }

  long leader() {
    runUntil(() -> nodes.values().stream().anyMatch(node -> node.readyTerm() > 0));
    return nodes.keySet().stream().filter(id -> nodes.get(id).readyTerm() > 0).findFirst().get();
  }

  /** Demotes both followers. A joint configuration stays until the test leaves it. */
  void demoteFollowers() {
    long leader = leader();
    MembershipChange change = MembershipChange.none().leavingExplicitly();
    for (long id : IDS) {
      change = id == leader ? change : change.demote(id);
    }
    await(nodes.get(leader).changeMembership(change));
  }

  TypedClient<Object, String> client(long id) {
    return TypedClient.of(machines.get(id).commands, nodes.get(id));
  }

  String propose(long id, Object command) {
    return await(client(id).propose(command)).value();
  }

  <T> List<T> onEach(Function<RaftNode<?>, T> property) {
    return nodes.values().stream().map(property).toList();
  }

  /** Delays all later messages, in order. */
  void slowDown(long oneWayMillis) {
    network.intercept(
        (message, delivery) -> delayed.add(Map.entry(millis + oneWayMillis, delivery)));
  }

  private void settle() {
    while (!delayed.isEmpty() && delayed.peek().getKey() <= millis) {
      delayed.remove().getValue().run();
    }
    for (int work = 1, steps = 0; work > 0; steps++) {
      assertThat(steps).isLessThan(100_000);
      work = network.deliverOne() ? 1 : 0;
      for (RaftHost host : hosts.values()) {
        for (Agent agent : host.agents()) {
          if (busy.add(agent)) {
            work += agent.doWork();
            busy.remove(agent);
          }
        }
      }
    }
  }

  void run(long forMillis) {
    long end = millis + forMillis;
    runUntil(() -> millis >= end);
  }

  void runUntil(BooleanSupplier done) {
    settle();
    for (int ticks = 0; !done.getAsBoolean(); ticks++) {
      assertThat(ticks).isLessThan(2_000);
      millis += 100;
      settle();
    }
  }

  <T> T await(CompletableFuture<T> future) {
    runUntil(future::isDone);
    return future.join();
  }

  Throwable failureOf(CompletableFuture<?> future) {
    runUntil(future::isDone);
    return future.handle((value, failure) -> failure).join();
  }
}
