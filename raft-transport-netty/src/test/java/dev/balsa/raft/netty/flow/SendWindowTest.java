// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SendWindowTest {
  private static final int BYTES_PER_MILLI = 625;

  /** Echoes arrive together when they wait in a queue themselves, or behind a lost packet. */
  @Test
  void echoesThatArriveTogetherDoNotLengthenTheQueue() {
    SendWindow window = new SendWindow();
    long now = 0;
    for (int round = 0; round < 30; round++) {
      int bytes = 0;
      for (; window.available(now) > 0; bytes += SendWindow.MARK_BYTES) {
        window.onSent(SendWindow.MARK_BYTES);
        window.onMark(now);
      }
      int millis = bytes / BYTES_PER_MILLI;
      assertThat(millis).as("the queue in round %s, in ms", round).isLessThan(500);
      now += TimeUnit.MILLISECONDS.toNanos(millis);
      while (!window.isIdle()) {
        window.onEcho(now);
      }
    }
  }
}
