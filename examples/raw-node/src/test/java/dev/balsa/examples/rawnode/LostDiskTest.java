// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.rawnode.SimulatedCluster.Host;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LostDiskTest {
  private static final int STEPS = 80 * SimulatedCluster.STEPS_PER_TICK;

  private final SimulatedCluster cluster = new SimulatedCluster(new Random(1));

  @Test
  void twoWipedFoundersDoNotStartAnEmptyCluster() {
    cluster.isLossy = false;
    List<Host> founders = cluster.hosts.subList(0, 3);
    for (int step = 0; step < STEPS; step++) {
      cluster.step();
    }
    assertThat(founders).allMatch(host -> host.replica.raft.status().appliedIndex() > 0);

    founders.set(0, cluster.new Host(1));
    founders.set(1, cluster.new Host(2));
    for (int step = 0; step < STEPS; step++) {
      cluster.step();
    }
    assertThat(founders.subList(0, 2))
        .extracting(host -> host.replica.raft.status().last().index())
        .containsExactly(0L, 0L);
  }
}
