// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BackoffTest {
  @Test
  void thePauseDoublesUpToTheCapAndIsResetByASuccess() {
    Backoff backoff = new Backoff(5);
    for (int pause : new int[] {1, 2, 4, 5, 5}) {
      backoff.begin(100);
      assertThat(backoff.until()).isEqualTo(100 + pause);
    }
    backoff.end();
    backoff.begin(200);
    assertThat(backoff.until()).isEqualTo(201);
  }
}
