// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WatchdogTest {
  /** Otherwise close() would fail a healthy node that works through a backlog. */
  @Test
  void progressExtendsTheDeadlineUpToItsLimit() {
    Watchdog.Deadline deadline = new Watchdog.Deadline(100, 10, 160, "closing");
    assertThat(deadline.nanosLeft(105, 50)).isEqualTo(5);
    assertThat(deadline.nanosLeft(125, 120)).isEqualTo(5);
    assertThat(deadline.nanosLeft(160, 159)).isZero();
  }
}
