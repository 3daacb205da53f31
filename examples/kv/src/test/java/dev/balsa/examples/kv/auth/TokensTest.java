// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.Base64;
import org.junit.jupiter.api.Test;

class TokensTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("0123456789abcdef0123456789abcdef");
  private static final Caller CALLER = new Caller("ålice", 7);

  @Test
  void itSaysWhoseItIsUntilItEnds() {
    String token = Tokens.sign(CALLER, 100, Accounts.NONE.withTokenKey(KEY));
    assertThat(Tokens.check(token, 99, KEY)).isEqualTo(CALLER);
    assertThat(Tokens.check(token, 100, KEY)).isNull();
  }

  @Test
  void noneIsGoodWithAnotherKeyOrWithout() {
    String token = Tokens.sign(CALLER, 100, Accounts.NONE.withTokenKey(KEY));
    assertThat(Tokens.check(token, 0, ByteString.copyFromUtf8("another"))).isNull();
    assertThat(Tokens.check(token, 0, ByteString.EMPTY)).isNull();
  }

  @Test
  void nothingOfItCanBeChanged() {
    byte[] token =
        Base64.getUrlDecoder().decode(Tokens.sign(CALLER, 100, Accounts.NONE.withTokenKey(KEY)));
    for (int bit = 0; bit < token.length * Byte.SIZE; bit++) {
      byte[] forged = token.clone();
      forged[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
      assertThat(Tokens.check(Base64.getUrlEncoder().encodeToString(forged), 0, KEY)).isNull();
    }
  }

  @Test
  void whatIsNoneIsNobodys() {
    String token = Tokens.sign(CALLER, 100, Accounts.NONE.withTokenKey(KEY));
    for (int length = 0; length < token.length(); length++) {
      assertThat(Tokens.check(token.substring(0, length), 0, KEY)).isNull();
    }
    assertThat(Tokens.check("no token", 0, KEY)).isNull();
    assertThat(Tokens.check("a".repeat(1 << 20), 0, KEY)).isNull();
  }
}
