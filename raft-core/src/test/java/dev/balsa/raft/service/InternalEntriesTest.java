// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Only the entries that run no command are spared during overload. If a renewal were taken for a
 * command, its session could expire; a command that is taken for none would escape the limits.
 */
class InternalEntriesTest {
  private static final Session.Owner OWNER = new Session.Owner(7, 50, false);
  private static final byte[] EMPTY = {};
  private static final Operation.Keyed KEYED = new Operation.Keyed("key", EMPTY);
  private static final Operation RENEWAL = new Operation.Sequenced(5, Long.MAX_VALUE, 0, EMPTY);

  private static List<byte[]> withAndWithoutOwner(Operation operation) {
    return List.of(
        Operation.CODEC.encode(operation),
        Operation.CODEC.encode(Operation.owned(OWNER.stored(), operation)));
  }

  @Test
  void everyKindOfCommandMayRunOne() {
    for (Operation command :
        List.of(
            new Operation.Plain(EMPTY),
            KEYED,
            new Operation.Retry(1, KEYED),
            new Operation.Fenced(1, KEYED),
            new Operation.Sequenced(Long.MAX_VALUE, 1, 0, EMPTY))) {
      assertThat(withAndWithoutOwner(command)).as("%s", command).allMatch(Operation::mayRunCommand);
    }
  }

  @Test
  void renewalsAndOtherEntriesOfBalsaRunNone() {
    for (Operation own : List.of(RENEWAL, new Operation.Open(), new Operation.Close(5))) {
      assertThat(withAndWithoutOwner(own)).as("%s", own).noneMatch(Operation::mayRunCommand);
    }
    assertThat(Operation.mayRunCommand(Operation.CODEC.encode(new Operation.Tick(0, 1)))).isFalse();
  }

  @Test
  void aTruncatedRenewalIsNotSpared() {
    for (byte[] entry : withAndWithoutOwner(RENEWAL)) {
      for (int length = 0; length < entry.length; length++) {
        assertThat(Operation.mayRunCommand(Arrays.copyOf(entry, length)))
            .as("the first %s of %s bytes", length, entry.length)
            .isTrue();
      }
    }
  }
}
