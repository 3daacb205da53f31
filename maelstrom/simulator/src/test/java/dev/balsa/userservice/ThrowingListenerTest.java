// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.simulator.Replica;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host survives an exception of a leader callback, but a simulation reports it. */
class ThrowingListenerTest {
  @ParameterizedTest
  @ValueSource(strings = {"onLeaderReady", "onLeaderLost"})
  @Tag("slow")
  void aLeaderCallbackThatThrowsFailsTheSimulation(String callback) {
    NodeListener listener =
        new NodeListener() {
          @Override
          public void onLeaderReady(long group, long term) {
            call("onLeaderReady");
          }

          @Override
          public void onLeaderLost(long group, long term) {
            call("onLeaderLost");
          }

          private void call(String name) {
            if (name.equals(callback)) {
              throw new IllegalStateException("the job is broken");
            }
          }
        };
    DepositService service =
        new DepositService(Deposits::new) {
          @Override
          public NodeListener onStart(Replica<Deposits, Long> replica) {
            return listener;
          }
        };
    assertThatThrownBy(Simulation.of(service).duration(Duration.ofSeconds(20)).seeds(10)::check)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContaining("NodeListener." + callback + " threw: the job is broken");
  }
}
