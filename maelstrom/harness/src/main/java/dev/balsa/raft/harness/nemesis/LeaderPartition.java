// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.nemesis;

import dev.balsa.raft.harness.network.Interference.Cause;
import dev.balsa.raft.harness.network.Network.Link;
import dev.balsa.raft.harness.process.Cluster;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/**
 * Cuts the leader off from its peers, while its clients still reach it. Followers talk mostly to
 * their leader, so the node with the most peer messages is taken for it. That needs no cooperation
 * from the tested program.
 */
@NullMarked
record LeaderPartition(Cluster cluster) implements Fault {
  /** Several heartbeats of a typical Raft implementation. */
  private static final long SAMPLE_MILLIS = 500;

  @Override
  public String name() {
    return "partition-leader";
  }

  @Override
  public String missingEffect() {
    return "no message between nodes was blocked";
  }

  @Override
  public void aim() throws InterruptedException {
    cluster.network().traffic().reset();
    TimeUnit.MILLISECONDS.sleep(SAMPLE_MILLIS);
  }

  @Override
  public String begin(RandomGenerator random) {
    List<String> nodes = PartitionShape.shuffle(cluster.names(), random);
    String leader = cluster.network().traffic().busiestOf(nodes);
    Set<Link> links = new HashSet<>();
    for (String peer : nodes) {
      if (!peer.equals(leader)) {
        links.add(new Link(leader, peer));
        links.add(new Link(peer, leader));
      }
    }
    cluster.network().cut(Cause.LEADER_PARTITION, links);
    return leader;
  }

  @Override
  public boolean end() {
    cluster.network().cut(Cause.LEADER_PARTITION, Set.of());
    return cluster.network().interference().drainCount(Cause.LEADER_PARTITION) > 0;
  }
}
