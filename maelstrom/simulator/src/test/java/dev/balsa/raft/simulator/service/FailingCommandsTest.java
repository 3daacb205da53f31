// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailingCommandsTest {
  private static final byte[] COMMAND = {1};
  private static final byte[] REPLACEMENT = {2, 1};

  private final FailingCommands commands = new FailingCommands();
  private final List<String> violations = new ArrayList<>();

  @Test
  void aCommandThatNoReplicaHasAppliedMayBeSkipped() {
    assertThat(commands.failsAt(null, 4, COMMAND)).isFalse();
    FailingCommands.Command next = commands.failNext();
    assertThat(commands.failsAt(null, 4, COMMAND)).isFalse();
    assertThat(commands.failsAt(null, 5, COMMAND)).isTrue();

    assertThat(commands.onApplied(4, 5, REPLACEMENT, violations::add)).isTrue();

    assertThat(next.isSkipped).isTrue();
    assertThat(commands.logged(5, REPLACEMENT)).isEqualTo(COMMAND);
    assertThat(violations).isEmpty();
  }

  @Test
  void aSkipOfAnAppliedCommandIsAViolation() {
    assertThat(commands.failsAt(null, 4, COMMAND)).isFalse();
    assertThat(commands.failLast()).isNotNull();

    commands.onApplied(3, 4, REPLACEMENT, violations::add);

    assertThat(violations).singleElement().asString().contains("which a replica had applied");
  }

  @Test
  void passingAFailedCommandIsAViolation() {
    commands.failNext();
    assertThat(commands.failsAt(null, 5, COMMAND)).isTrue();

    commands.onApplied(4, 6, COMMAND, violations::add);

    assertThat(violations).singleElement().asString().contains("gone past index 5");
  }
}
