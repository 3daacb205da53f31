// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each check of the decoder, which random bytes reach only by chance. */
class MalformedMembershipTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          6  | -1    | a configuration of -1 members
          6  | 1025  | a configuration of 1025 members
          6  | 2     | fewer bytes than members
          14 | 0     | id is never 0
          31 | -1    | a context of -1 bytes
          31 | 65537 | a context of 65537 bytes
          31 | 2     | a context beyond the end
          """)
  void aWrongFieldIsNamed(int offset, int value, String message) {
    byte[] bytes = MembershipCodec.encode(Membership.bootstrap(List.of(Member.of(1, "a"))));
    ByteBuffer.wrap(bytes).putInt(offset, value);
    assertThatThrownBy(() -> MembershipCodec.decode(EntryId.ZERO, bytes))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }
}
