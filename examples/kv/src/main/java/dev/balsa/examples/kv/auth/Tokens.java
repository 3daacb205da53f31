// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * What a client shows after it has told its password once: who it is, by which revision of the
 * accounts, until when that counts, and a signature. Every member can check it without asking
 * another one, and none has to remember it.
 */
public final class Tokens {
  /** How many random bytes make a key. */
  public static final int KEY_BYTES = 32;

  private static final String ALGORITHM = "HmacSHA256";
  private static final int SIGNATURE_BYTES = 32;

  /** Longer ones are nobody's, and not worth a look. */
  private static final int MAX_LENGTH = 4_096;

  private Tokens() {}

  /**
   * A token for a user.
   *
   * @param untilMillis when it ends, in milliseconds of the epoch
   */
  public static String sign(Caller caller, long untilMillis, Accounts accounts) {
    byte[] name = caller.name().getBytes(StandardCharsets.UTF_8);
    byte[] content =
        ByteBuffer.allocate(3 * Long.BYTES + name.length)
            .putLong(accounts.revision())
            .putLong(untilMillis)
            .putLong(caller.since())
            .put(name)
            .array();
    byte[] token =
        Arrays.copyOf(signature(content, accounts.tokenKey()), SIGNATURE_BYTES + content.length);
    System.arraycopy(content, 0, token, SIGNATURE_BYTES, content.length);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(token);
  }

  /** Whose token it is; null if it is none, or over. */
  public static Caller check(String token, long nowMillis, ByteString key) {
    if (key.isEmpty()) {
      return null;
    }
    byte[] bytes = decode(token);
    int signed = Math.min(SIGNATURE_BYTES, bytes.length);
    byte[] content = Arrays.copyOfRange(bytes, signed, bytes.length);
    // In constant time: who can measure how much of a guess was right has it soon.
    if (!MessageDigest.isEqual(Arrays.copyOf(bytes, signed), signature(content, key))) {
      return null;
    }
    ByteBuffer words = ByteBuffer.wrap(content).position(Long.BYTES);
    long until = words.getLong();
    long since = words.getLong();
    String name = StandardCharsets.UTF_8.decode(words).toString();
    return nowMillis < until ? new Caller(name, since) : null;
  }

  /**
   * Whether it says that it was given by newer accounts than these, which then cannot judge it.
   * Anybody can say so: it is a reason to catch up, and no more.
   */
  public static boolean isAhead(String token, Accounts accounts) {
    byte[] bytes = decode(token);
    if (bytes.length < SIGNATURE_BYTES + Long.BYTES) {
      return false;
    }
    long revision = ByteBuffer.wrap(bytes).getLong(SIGNATURE_BYTES);
    // The key comes without a revision of its own.
    return revision > accounts.revision()
        || (revision == accounts.revision() && accounts.tokenKey().isEmpty());
  }

  /** Empty if it is no token. */
  private static byte[] decode(String token) {
    try {
      return token.length() > MAX_LENGTH ? new byte[0] : Base64.getUrlDecoder().decode(token);
    } catch (IllegalArgumentException e) {
      return new byte[0];
    }
  }

  /** What only who has the key can make of this content. */
  public static byte[] signature(byte[] content, ByteString key) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key.toByteArray(), ALGORITHM));
      return mac.doFinal(content);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has " + ALGORITHM, e);
    }
  }
}
