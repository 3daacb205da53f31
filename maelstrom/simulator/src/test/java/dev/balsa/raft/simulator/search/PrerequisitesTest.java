// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class PrerequisitesTest {
  private final Prerequisites prerequisites = new Prerequisites();

  private void run(String... succeeded) {
    prerequisites.beginRun();
    List.of(succeeded).forEach(prerequisites::onSuccess);
  }

  @Test
  void aTypeNeedsWhatHasPrecededItInEveryRun() {
    run("Register", "Rename", "Place", "Pay", "Ship");
    run("Register", "Place", "Pay");

    run("Register");
    assertThat(prerequisites.areMet("Place")).isTrue();
    assertThat(prerequisites.areMet("Pay")).isFalse();
    prerequisites.onSuccess("Place");
    assertThat(prerequisites.areMet("Pay")).isTrue();
  }

  @Test
  void noTypeWaitsForMoreThanHalfOfTheOthers() {
    run("Register", "Rename", "Place", "Pay");

    run("Register");
    assertThat(List.of("Pay", "Ship")).noneMatch(prerequisites::areMet);
    prerequisites.onSuccess("Place");
    assertThat(List.of("Pay", "Ship")).allMatch(prerequisites::areMet);
  }

  @Test
  void aWrongGuessEndsAfterThirtySuccesses() {
    run("Rename", "Place", "Pay");

    run();
    for (int i = 0; i < 30; i++) {
      assertThat(prerequisites.areMet("Place")).isFalse();
      prerequisites.onSuccess("Register");
    }
    assertThat(prerequisites.areMet("Place")).isTrue();
  }
}
