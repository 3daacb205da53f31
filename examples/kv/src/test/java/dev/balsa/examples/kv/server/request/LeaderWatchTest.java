// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class LeaderWatchTest {
  @Test
  void aNewLeaderCountsBeforeTheNextCheck() {
    AtomicBoolean hasLeader = new AtomicBoolean();
    Queue<Runnable> checks = new ArrayDeque<>();
    LeaderWatch watch = new LeaderWatch(hasLeader::get, (millis, task) -> checks.add(task), 200);
    for (int i = 0; i < 3; i++) {
      assertThat(watch.isLost()).isFalse();
      checks.remove().run();
    }
    assertThat(watch.isLost()).isTrue();

    hasLeader.set(true);
    assertThat(watch.isLost()).isFalse();
  }
}
