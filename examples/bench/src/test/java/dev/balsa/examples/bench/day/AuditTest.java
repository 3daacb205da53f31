// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class AuditTest {
  private final Audit audit = new Audit();

  @Test
  void concurrentIncrementsMayEndInAnyOrderButNotWithOneValue() {
    audit.onIncremented(7, 2);
    audit.onIncremented(7, 1);
    assertThat(audit.hasProblem()).isFalse();

    audit.onIncremented(7, 2);
    assertThatThrownBy(audit::requireNoProblem).hasMessageContaining("a write was lost");
  }

  @Test
  void readMustSeeAcknowledgedWrites() {
    audit.onIncremented(7, 2);
    audit.onRead(ClientKind.READER, 7, 2, audit.highestAcknowledged(7));
    audit.onRead(ClientKind.READER, 7, 1, audit.highestAcknowledged(7));
    assertThatThrownBy(audit::requireNoProblem)
        .hasMessage("the reader got 1 for key 7, which had reached 2");
  }
}
