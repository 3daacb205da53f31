// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The requests cost 10 ms each. */
class OverloadTest {
  private static final long SECOND = 1_000_000_000;

  private final Overload overload = new Overload(Duration.ofSeconds(5));
  private long now;

  /** A caller with a full window, which keeps the queue at the allowed wait. */
  private void floodForATick() {
    now += SECOND / 10;
    long wait = Math.min(overload.maxWait(now), 10 * SECOND);
    overload.onHiddenGrowth(now);
    overload.update(wait / (SECOND / 100), wait, now);
  }

  private void floodUntil(int seconds) {
    while (now < seconds * SECOND) {
      floodForATick();
    }
  }

  @Test
  void theWaitShortensInTwoSteps() {
    floodUntil(3);
    assertThat(overload.maxWait(now)).isEqualTo(20 * SECOND);
    floodUntil(4);
    assertThat(overload.maxWait(now)).isEqualTo(3 * SECOND);
    floodUntil(34);
    assertThat(overload.maxWait(now)).isEqualTo(SECOND);
  }

  /** A client's own queue is not cut back in the first 30 s, so it gains few percent per probe. */
  @Test
  void aLongQueueThatKeepsGrowingStaysOverloaded() {
    for (; now < 60 * SECOND; now += SECOND / 10) {
      overload.update(now / 1_000_000, now, now);
    }
    assertThat(overload.isSustained(now)).isTrue();
  }

  @Test
  void aLongQueueThatDoesNotGrowIsNoOverload() {
    for (; now < 60 * SECOND; now += SECOND / 10) {
      assertThat(overload.update(1500, 15 * SECOND, now)).isFalse();
    }
    assertThat(overload.isOverloaded()).isFalse();
  }

  @Test
  void anOverloadWhoseCallerHasGoneInAProbeDoesNotReturn() {
    floodUntil(34);
    while (overload.isShortened()) {
      floodForATick();
    }
    floodForATick();

    now += 3600 * SECOND;
    overload.update(0, 0, now);
    assertThat(overload.isOverloaded()).isFalse();
    assertThat(overload.maxWait(now)).isEqualTo(20 * SECOND);
  }
}
