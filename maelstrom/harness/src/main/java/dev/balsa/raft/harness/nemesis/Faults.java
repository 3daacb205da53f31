// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.nemesis;

import dev.balsa.raft.harness.network.Interference.Cause;
import dev.balsa.raft.harness.network.Network;
import dev.balsa.raft.harness.process.Cluster;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** The faults by their names. */
public final class Faults {
  private static final Map<String, Function<Cluster, Fault>> ALL =
      new TreeMap<>(
          Map.<String, Function<Cluster, Fault>>ofEntries(
              Map.entry("partition", Partition::new),
              Map.entry("partition-leader", LeaderPartition::new),
              Map.entry("isolate", Isolation::new),
              Map.entry("kill", Kill::new),
              Map.entry("power-cut", Meddling.PowerCut::new),
              Map.entry("pause", Pause::new),
              Map.entry("loss", cluster -> new Loss(cluster.network())),
              Map.entry("duplicate", cluster -> new Duplication(cluster.network())),
              Map.entry("slow-disk", Meddling.SlowDisk::new),
              Map.entry("full-disk", Meddling.FullDisk::new),
              Map.entry("membership", Meddling.Membership::new)));

  private Faults() {}

  /** All names. */
  public static List<String> names() {
    return List.copyOf(ALL.keySet());
  }

  /**
   * Fails if there is no such fault.
   *
   * @throws IllegalArgumentException naming those that there are
   */
  public static void require(String name) {
    if (!ALL.containsKey(name)) {
      throw new IllegalArgumentException(
          "there is no nemesis " + name + "; there are " + String.join(", ", ALL.keySet()));
    }
  }

  static Fault of(String name, Cluster cluster) {
    require(name);
    return ALL.get(name).apply(cluster);
  }

  /** One to all of the nodes, few more often than many. */
  static List<String> some(List<String> nodes, RandomGenerator random) {
    int most = 1 + random.nextInt(nodes.size());
    return PartitionShape.shuffle(nodes, random).subList(0, 1 + random.nextInt(most));
  }

  private record Partition(Cluster cluster) implements Fault {
    private static final List<PartitionShape> SHAPES = List.of(PartitionShape.values());

    @Override
    public String name() {
      return "partition";
    }

    @Override
    public String missingEffect() {
      return "no message between nodes was blocked";
    }

    @Override
    public String begin(RandomGenerator random) {
      // Of three nodes, a ring of majorities leaves all connected: that would be no fault.
      for (PartitionShape shape : PartitionShape.shuffle(SHAPES, random)) {
        Set<Network.Link> links = shape.cut(cluster.names(), random);
        if (!links.isEmpty()) {
          cluster.network().cut(links);
          return shape + ", " + links.size() + " ways closed";
        }
      }
      return "there is nothing to part";
    }

    @Override
    public boolean end() {
      cluster.network().cut(Set.of());
      return cluster.network().interference().drainCount(Cause.PARTITION) > 0;
    }
  }

  private static final class Kill implements Fault {
    private final Cluster cluster;
    private List<String> killed = List.of();

    Kill(Cluster cluster) {
      this.cluster = cluster;
    }

    @Override
    public String name() {
      return "kill";
    }

    @Override
    public String missingEffect() {
      return "no node was running";
    }

    @Override
    public String begin(RandomGenerator random) throws InterruptedException {
      List<String> running = cluster.running();
      if (running.isEmpty()) {
        return "nobody runs";
      }
      killed = some(running, random);
      for (String name : killed) {
        cluster.kill(name);
      }
      return killed.toString();
    }

    @Override
    public boolean end() throws IOException, InterruptedException {
      cluster.restart(killed);
      boolean hadEffect = !killed.isEmpty();
      killed = List.of();
      return hadEffect;
    }
  }

  private static final class Pause implements Fault {
    private final Cluster cluster;
    private List<String> paused = List.of();

    Pause(Cluster cluster) {
      this.cluster = cluster;
    }

    @Override
    public String name() {
      return "pause";
    }

    @Override
    public String missingEffect() {
      return "no node was running";
    }

    @Override
    public String begin(RandomGenerator random) throws IOException, InterruptedException {
      List<String> running = cluster.running();
      if (running.isEmpty()) {
        return "nobody runs";
      }
      paused = some(running, random);
      for (String name : paused) {
        cluster.pause(name);
      }
      return paused.toString();
    }

    /** One that was killed meanwhile runs anew, or not at all; going on harms neither. */
    @Override
    public boolean end() throws IOException, InterruptedException {
      for (String name : cluster.running()) {
        if (paused.contains(name)) {
          cluster.resume(name);
        }
      }
      boolean hadEffect = !paused.isEmpty();
      paused = List.of();
      return hadEffect;
    }
  }

  private record Loss(Network network) implements Fault {
    @Override
    public String name() {
      return "loss";
    }

    @Override
    public String missingEffect() {
      return "no message between nodes was lost";
    }

    @Override
    public String begin(RandomGenerator random) {
      double share = random.nextDouble(0.05, 0.5);
      network.lose(share);
      return Math.round(100 * share) + " %";
    }

    @Override
    public boolean end() {
      network.lose(0);
      return network.interference().drainCount(Cause.LOSS) > 0;
    }
  }

  private record Duplication(Network network) implements Fault {
    @Override
    public String name() {
      return "duplicate";
    }

    @Override
    public String missingEffect() {
      return "no message between nodes was repeated";
    }

    @Override
    public void prepare() throws IOException {
      if (!network.canRepeat()) {
        throw new IOException("--nemesis duplicate: on TCP nothing arrives twice");
      }
    }

    @Override
    public String begin(RandomGenerator random) {
      double share = random.nextDouble(0.05, 0.5);
      network.repeat(share);
      return Math.round(100 * share) + " %";
    }

    @Override
    public boolean end() {
      network.repeat(0);
      return network.interference().drainCount(Cause.DUPLICATION) > 0;
    }
  }
}
