// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RepairStatus.Phase;
import dev.balsa.raft.node.metrics.Meters;
import dev.balsa.raft.node.sched.Mailbox;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RepairsTest {
  @Test
  void aProbeDoesNotWaitForTheLockUnderWhichAReportIsLogged() throws Exception {
    Repairs repairs =
        new Repairs(new MemberId(1, 1), new Meters(), new NodeListener() {}, new Mailbox());
    repairs.reportState(7, Phase.BLOCKED, "the log is lost", null);

    synchronized (repairs) { // as a report does whose log appender blocks
      var probe = CompletableFuture.supplyAsync(() -> repairs.of(7));
      assertThat(probe.get(DEADLINE_SECONDS, TimeUnit.SECONDS)).hasSize(1);
    }
  }
}
