// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import org.junit.jupiter.api.Test;

class ApplyFailureTest {
  private static Throwable haltReason(Throwable cause) {
    Entry entry = Entry.of(new EntryId(1, 7), EntryType.NORMAL, new byte[] {1});
    return new ApplyFailure(entry, "Deposit", "cannot apply index 7", cause, true)
        .toHalt(3, false, false, false, false)
        .reason();
  }

  @Test
  void aHaltNamesTheMessageOfItsCauseOrElseItsType() {
    assertThat(haltReason(new IllegalStateException("no such account")))
        .hasMessage("group 3: cannot apply index 7: no such account");
    assertThat(haltReason(new NullPointerException()))
        .hasMessage("group 3: cannot apply index 7: java.lang.NullPointerException");
  }
}
