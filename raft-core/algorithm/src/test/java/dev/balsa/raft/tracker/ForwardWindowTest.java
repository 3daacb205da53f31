// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tracker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.RequestId;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ForwardWindowTest {
  private final ForwardWindow window = new ForwardWindow();

  private boolean add(long bootEpoch, long sequence) {
    return window.maybeAdd(new RequestId(bootEpoch, sequence));
  }

  @Test
  void anOvertakenRequestIsNewOnce() {
    assertThat(add(1, 5)).isTrue();
    assertThat(add(1, 4)).isTrue();
    assertThat(add(1, 4)).isFalse();
    assertThat(add(1, 5)).isFalse();
  }

  @Test
  void aRestartReusesNumbersAndEndsTheRunBeforeIt() {
    add(1, 5);
    assertThat(add(2, 5)).isTrue();
    assertThat(add(1, 5)).isFalse();
    assertThat(add(1, 9)).isFalse();
  }

  @Test
  void aRequestIsNewUnlessItWasSeenOr256LaterOnesWere() {
    Random random = new Random(1);
    TreeSet<Long> seen = new TreeSet<>();
    int tooOld = 0;
    for (int i = 0; i < 3000; i++) {
      long sequence = (long) i + random.nextInt(1000);
      boolean isInWindow = seen.tailSet(sequence, false).size() < 256;
      tooOld += isInWindow ? 0 : 1;
      boolean isNew = isInWindow && seen.add(sequence);
      assertThat(add(1, sequence)).as("request %s", sequence).isEqualTo(isNew);
    }
    assertThat(tooOld).isPositive();
  }

  @Test
  void aCopyIsIndependent() {
    add(1, 5);
    ForwardWindow copy = window.copy();
    add(1, 4);
    assertThat(copy.maybeAdd(new RequestId(1, 5))).isFalse();
    assertThat(copy.maybeAdd(new RequestId(1, 4))).isTrue();
  }
}
