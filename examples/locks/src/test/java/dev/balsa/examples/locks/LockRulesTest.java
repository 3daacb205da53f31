// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.examples.locks.Locks.Release;
import dev.balsa.examples.locks.Locks.Renew;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules that the tutorial's {@link LocksTest} leaves out. */
class LockRulesTest {
  private final TestMachine<Command, Long, Locks> machine =
      TestMachine.startWithTwin(Locks.PROTOCOL.commands(), Locks::new).failOnWarnings();

  @AfterEach
  void close() {
    machine.close();
  }

  @Test
  void grantsEachLockInArrivalOrderWhoeverRenews() {
    long zoe = machine.apply(new Acquire("zoe", "printer", 10));
    long bob = machine.apply(new Acquire("bob", "scanner", 10));
    long max = machine.apply(new Acquire("max", "printer", 10));
    long amy = machine.apply(new Acquire("amy", "printer", 10));
    machine.apply(new Renew("max"));
    machine.apply(new Renew("zoe"));
    machine.snapshot();
    machine.restart();

    assertThat(holder("printer")).isEqualTo(zoe);
    machine.apply(new Release("zoe"));
    assertThat(holder("printer")).isEqualTo(max).isGreaterThan(zoe);
    machine.apply(new Release("max"));
    assertThat(holder("printer")).isEqualTo(amy).isGreaterThan(max);
    machine.apply(new Release("amy"));
    assertThat(holder("printer")).isZero();
    assertThat(holder("scanner")).isEqualTo(bob);
    assertThat(machine.apply(new Acquire("zoe", "printer", 10))).isGreaterThan(amy);
  }

  @Test
  void deadWaiterLosesItsPlace() {
    machine.apply(new Acquire("holder", "printer", 60));
    machine.apply(new Acquire("dead", "printer", 10));
    long alive = machine.apply(new Acquire("alive", "printer", 10));
    machine.advance(Duration.ofSeconds(9));
    machine.apply(new Renew("alive"));
    machine.advance(Duration.ofSeconds(9));
    machine.apply(new Release("holder"));

    assertThat(holder("printer")).isEqualTo(alive);
  }

  @Test
  void formerHolderCanNeitherRenewNorReleaseTheLock() {
    long former = machine.apply(new Acquire("former", "printer", 10));
    long next = machine.apply(new Acquire("next", "printer", 60));
    machine.advance(Duration.ofMillis(9_999));
    assertThat(holder("printer")).isEqualTo(former);
    machine.advance(Duration.ofMillis(1));

    assertRejected(new Renew("former"), "expired");
    assertThat(machine.apply(new Release("former"))).isZero();
    assertThat(holder("printer")).isEqualTo(next);
  }

  @Test
  void badRequestsChangeNothing() {
    long token = machine.apply(new Acquire("zoe", "printer", 3600));

    assertRejected(new Acquire("zoe", "scanner", 10), "duplicate");
    assertRejected(new Acquire("amy", "scanner", 0), "lease");
    assertRejected(new Acquire("amy", "scanner", 3601), "lease");
    assertRejected(new Acquire("a".repeat(294), "scanner", 10), "name");
    assertThat(holder("printer")).isEqualTo(token);
    assertThat(holder("scanner")).isZero();
  }

  @Test
  @Tag("slow")
  void ticketsAreBounded() {
    try (var plain = TestMachine.start(Locks.PROTOCOL.commands(), Locks::new).failOnWarnings()) {
      for (int i = 0; i < 1000; i++) {
        plain.apply(new Acquire("client-" + i, "printer", 10));
      }
      Acquire late = new Acquire("late", "scanner", 10);
      assertThatExceptionOfType(RejectedException.class)
          .isThrownBy(() -> plain.apply(late))
          .withMessageContaining("1000 tickets");
      plain.apply(new Release("client-7"));
      assertThat(plain.apply(late)).isPositive();
    }
  }

  private long holder(String lock) {
    return machine.read(locks -> locks.holder(lock));
  }

  private void assertRejected(Command command, String code) {
    assertThatExceptionOfType(RejectedException.class)
        .isThrownBy(() -> machine.apply(command))
        .extracting(RejectedException::code)
        .isEqualTo(code);
  }
}
