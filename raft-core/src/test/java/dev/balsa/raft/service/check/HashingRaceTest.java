// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.memory.Preemption;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestContexts;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.spi.StateMachine;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A group stops while the check worker reads its state. */
@Timeout(120)
class HashingRaceTest {
  @Test
  void aViewIsReleasedOnceAfterItsReaderAndBeforeItsMachineCloses() throws Exception {
    List<String> events = new CopyOnWriteArrayList<>();
    HostContext context =
        TestContexts.of(
            () -> 0,
            TestCluster.disk(1, 100),
            MemoryNetwork.turnedByHand().transport("a"),
            NodeOptions.DEFAULTS,
            NodeListener.NONE);
    try (Preemption preemption = new Preemption()) {
      StateMachine.Snapshot state =
          new StateMachine.Snapshot() {
            @Override
            public void writeTo(OutputStream out) {
              preemption.point();
              events.add("read");
            }

            @Override
            public void release() {
              events.add("released");
            }
          };
      Hashing hashing =
          new Hashing(
              context,
              new CheckControl.View(0, 0, state),
              /* viewNanos= */ 0,
              unencodable -> events.add("unencodable"),
              answer -> events.add(answer.stage().name()));
      preemption.runToPoint(hashing::run);

      preemption.runUntilBlocked(
          () -> {
            hashing.cancelAndWait();
            events.add("closed");
          });
      preemption.resume();
    }

    assertThat(events).containsExactly("read", "released", "SKIPPED", "closed");
  }
}
