// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.netty.ProtobufMessageCodec;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.cluster.Settings;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.network.SimulatedTransport;
import dev.balsa.raft.simulator.network.Surroundings;
import dev.balsa.raft.simulator.time.Scheduler;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.time.Trace;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The machines, volumes, network and checkers of one seed. */
@NullMarked
final class Fleet {
  static final String CLUSTER = "simulation";

  final SeededRandom chance;
  final Scheduler scheduler;
  final Trace trace;
  final Verdict verdict = new Verdict();
  final Marks marks = new Marks();
  final SimulatedNetwork network;
  final Surroundings surroundings;
  final NodeOptions options;
  final Members founders;
  final boolean requiresAllFounders;

  /** Whether a host connects first, and adds its groups a while later. */
  final boolean addsGroupsLate;

  final FoundingChecker foundings = new FoundingChecker(this);
  final CopyChecker copies = new CopyChecker(this);
  final WriteChecker writes = new WriteChecker(this);

  /** The members' machines, then a spare one for each. */
  final List<Machine> machines = new ArrayList<>();

  /** All that ever existed: the operator deletes none. */
  final List<Volume> volumes = new ArrayList<>();

  int runs;
  long crashes;

  Fleet(SeededRandom chance, int members) {
    this.chance = chance;
    this.scheduler = new Scheduler(chance);
    this.trace = new Trace(scheduler);
    this.network = new SimulatedNetwork(scheduler, chance, trace);
    this.surroundings =
        new Surroundings(
            network, chance.fork("transports"), trace, new ProtobufMessageCodec(), this::transport);
    SeededRandom settings = chance.fork("settings");
    this.options = drawOptions(settings);
    this.requiresAllFounders = settings.oneIn(3);
    this.addsGroupsLate = settings.oneIn(3);
    for (long address = 1; address <= 2L * members; address++) {
      Machine machine = new Machine(address, this);
      machines.add(machine);
      network.attach(address, machine);
    }
    this.founders = membersOf(machines.subList(0, members));
  }

  private static NodeOptions drawOptions(SeededRandom chance) {
    return NodeOptions.builder()
        .tick(Duration.ofNanos(Settings.TICK_NANOS))
        .electionTicks(20)
        .heartbeatTicks(6)
        .requestTimeout(Duration.ofSeconds(1))
        .maxCommandBytes(1 << 10)
        .snapshotEvery(chance.oneIn(2) ? 0 : chance.logUniform(10, 200))
        .trailingEntries(chance.logUniform(1, 200))
        .scrubBytesPerSecond(1 << 17)
        .repair(!chance.oneIn(5))
        .preVote(!chance.oneIn(8))
        .checkQuorum(!chance.oneIn(8))
        .seed(chance.nextLong())
        .build();
  }

  static Members membersOf(List<Machine> hosts) {
    Map<Long, String> addresses = new TreeMap<>();
    hosts.forEach(host -> addresses.put(host.address, World.addressOf(host.address)));
    return Members.of(addresses);
  }

  private @Nullable SimulatedTransport transport(long address) {
    HostRun run = machine(address).run();
    return run == null ? null : run.transport;
  }

  Machine machine(long address) {
    return machines.get((int) address - 1);
  }

  /** The machines at the members' addresses. */
  List<Machine> homes() {
    return machines.subList(0, machines.size() / 2);
  }

  Machine spareOf(Machine home) {
    return machine(home.address + homes().size());
  }

  /** How many members the cluster can do without. */
  int minority() {
    return (homes().size() - 1) / 2;
  }

  Volume emptyVolume(long member, String cluster) {
    return keep(new Volume(volumes.size() + 1, member, cluster, new SimulatedFileSystem()));
  }

  Volume copyOf(Volume original) {
    return keep(original.copy(volumes.size() + 1));
  }

  private Volume keep(Volume volume) {
    volumes.add(volume);
    return volume;
  }

  /** Cuts these machines off from all others; returns what mends that. */
  Runnable partition(List<Machine> side) {
    List<Runnable> mends = new ArrayList<>();
    trace.note("partition", 0, side.stream().map(machine -> machine.address).toList().toString());
    for (Machine one : side) {
      for (Machine other : machines) {
        if (!side.contains(other)) {
          mends.add(cut(one.address, other.address));
        }
      }
    }
    return () -> {
      trace.note("heal", 0, "partition");
      mends.forEach(Runnable::run);
    };
  }

  private Runnable cut(long one, long other) {
    network.cut(one, other);
    network.cut(other, one);
    return () -> {
      network.mend(one, other);
      network.mend(other, one);
      // A TCP connection that has lost bytes does not go on.
      network.reset(one, other);
    };
  }

  /** So many election timeouts, in nanoseconds. */
  long timeouts(long count) {
    return count * options.electionTicks() * Settings.TICK_NANOS;
  }

  /** Lets this much time pass, unless a property is violated. */
  void pass(long nanos) {
    long until = scheduler.now() + nanos;
    while (verdict.violation() == null && scheduler.runNext(until)) {
      // The checkers are called from within.
    }
  }

  /** Lets time pass until this holds; false if it does not within so many election timeouts. */
  boolean await(long timeouts, BooleanSupplier condition) {
    long deadline = scheduler.now() + timeouts(timeouts);
    while (!condition.getAsBoolean()) {
      if (verdict.violation() != null || scheduler.now() >= deadline) {
        return false;
      }
      pass(5 * Settings.TICK_NANOS);
    }
    return true;
  }
}
