// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class PasswordsTest {
  @Test
  void onlyTheSamePasswordIsRight() {
    ByteString hash = Passwords.hash("correct horse");
    assertThat(Passwords.isRight("correct horse", hash)).isTrue();
    assertThat(Passwords.isRight("correct horsE", hash)).isFalse();
    assertThat(Passwords.isRight("", hash)).isFalse();
  }

  /** Or a list of hashes would tell who has the same, and one guess would be tried on all. */
  @Test
  void equalPasswordsHaveOtherHashes() {
    assertThat(Passwords.hash("")).isNotEqualTo(Passwords.hash(""));
  }
}
