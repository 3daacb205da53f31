// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.Preemption;
import dev.balsa.raft.spi.StateMachine;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class SnapshotViewRaceTest {
  @Test
  void aStoppingGroupDoesNotReleaseASnapshotThatIsBeingWritten() throws Exception {
    List<String> events = new CopyOnWriteArrayList<>();
    try (Preemption preemption = new Preemption()) {
      SnapshotView view =
          new SnapshotView(
              new StateMachine.Snapshot() {
                @Override
                public void writeTo(OutputStream out) {
                  preemption.point();
                  events.add("written");
                }

                @Override
                public void release() {
                  events.add("released");
                }
              });

      preemption.runToPoint(() -> view.writeTo(OutputStream.nullOutputStream()));
      view.release();
      preemption.resume();
    }

    assertThat(events).containsExactly("written", "released");
  }
}
