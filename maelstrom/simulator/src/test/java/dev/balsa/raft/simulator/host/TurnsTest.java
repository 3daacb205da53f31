// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.Agent;
import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;

class TurnsTest {
  private final ArrayDeque<Runnable> events = new ArrayDeque<>();
  private int steps = 5;

  private final class Simple implements Turns.Member {
    @Override
    public void later(long delayNanos, Runnable action) {
      events.add(action);
    }

    @Override
    public long drawDelay(Agent agent) {
      return 1;
    }

    @Override
    public boolean writesLog(Agent agent) {
      return true;
    }

    @Override
    public boolean isWriting() {
      return steps > 0;
    }

    @Override
    public boolean isHeldUp(Agent agent) {
      return false;
    }

    @Override
    public long nanosUntil(long clockNanos) {
      return clockNanos;
    }

    @Override
    public boolean afterTurn() {
      return true;
    }
  }

  /** As by a thread: until it finds nothing to do, although nobody brings it anything new. */
  @Test
  void whoeverWritesTheLogGoesOnByItself() {
    Agent loop =
        new Agent() {
          @Override
          public String name() {
            return "loop";
          }

          @Override
          public int doWork() {
            return steps == 0 ? 0 : steps--;
          }

          @Override
          public long dueNanos() {
            return Long.MAX_VALUE;
          }

          @Override
          public void onWork(Runnable wakeUp) {}
        };
    new Turns(loop, new Simple(), () -> 0);
    while (!events.isEmpty()) {
      events.remove().run();
    }
    assertThat(steps).isZero();
  }
}
