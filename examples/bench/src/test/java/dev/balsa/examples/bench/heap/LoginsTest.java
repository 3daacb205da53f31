// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.kit.TestMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePMap;

/** The machine of docs/3-build/large-states.md. */
class LoginsTest {
  private static List<String> tokens(Logins machine) {
    return List.copyOf(machine.state().logins().keySet());
  }

  @Test
  void theIndexFollowsRenewalsLogoutsAndRestores() {
    try (var logins = TestMachine.startWithTwin(Logins.COMMANDS, Logins::new).failOnWarnings()) {
      for (String token : List.of("a", "b", "renewed", "left")) {
        assertThat(logins.apply(new Logins.LogIn(token, "alice", 10))).isFalse();
      }
      assertThat(logins.apply(new Logins.LogIn("renewed", "alice", 20))).isTrue();
      assertThat(logins.apply(new Logins.LogOut("left"))).isTrue();
      logins.advance(Duration.ofSeconds(9));
      assertThat(logins.read(LoginsTest::tokens)).containsExactly("a", "b", "renewed");
      logins.advance(Duration.ofSeconds(1));
      assertThat(logins.read(LoginsTest::tokens)).containsExactly("renewed");

      logins.snapshot();
      logins.restart();
      assertThat(logins.read(Logins::nextDeadline)).contains(logins.now().plusSeconds(10));
      logins.advance(Duration.ofSeconds(10));
      assertThat(logins.read(LoginsTest::tokens)).isEmpty();
      assertThat(logins.read(Logins::nextDeadline)).isEmpty();
    }
  }

  @Test
  void anExpiryAmong20000DeadlinesVisitsFewLoginsAndLeavesAnEarlierViewAlone() {
    AtomicLong comparisons = new AtomicLong();
    TreePMap<String, Logins.Login> all =
        TreePMap.empty(
            (left, right) -> {
              comparisons.incrementAndGet();
              return left.compareTo(right);
            });
    for (int second = 1; second <= 20_000; second++) {
      all = all.plus("token " + second, new Logins.Login("alice", Instant.ofEpochSecond(second)));
    }
    Logins machine = new Logins();
    machine.restoreState(new Logins.State(all));
    Logins.State view = machine.state();
    comparisons.set(0);

    machine.onTime(Instant.ofEpochSecond(1));
    assertThat(machine.nextDeadline()).contains(Instant.ofEpochSecond(2));
    assertThat(comparisons).hasValueBetween(1, 60);
    assertThat(machine.state().logins()).hasSize(19_999);
    assertThat(view.logins()).isSameAs(all).hasSize(20_000);
  }
}
