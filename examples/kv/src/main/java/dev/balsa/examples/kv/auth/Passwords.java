// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * Passwords as they are kept: who has such a hash can only try one guess after the other, and each
 * takes some time.
 */
public final class Passwords {
  private static final String ALGORITHM = "PBKDF2WithHmacSHA512";

  /** As recommended for this algorithm. Stands with each hash, so that it can grow. */
  private static final int ROUNDS = 210_000;

  private static final int SALT_BYTES = 16;
  private static final int HASH_BYTES = 32;
  private static final SecureRandom RANDOM = new SecureRandom();

  private Passwords() {}

  /** Hashes a new password. Takes a good part of a second. */
  public static ByteString hash(String password) {
    byte[] salt = new byte[SALT_BYTES];
    RANDOM.nextBytes(salt);
    return hash(password, ROUNDS, salt);
  }

  private static ByteString hash(String password, int rounds, byte[] salt) {
    try {
      PBEKeySpec spec =
          new PBEKeySpec(password.toCharArray(), salt, rounds, HASH_BYTES * Byte.SIZE);
      byte[] hash = SecretKeyFactory.getInstance(ALGORITHM).generateSecret(spec).getEncoded();
      spec.clearPassword();
      ByteBuffer kept = ByteBuffer.allocate(Integer.BYTES + SALT_BYTES + HASH_BYTES);
      return ByteString.copyFrom(kept.putInt(rounds).put(salt).put(hash).flip());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has " + ALGORITHM, e);
    }
  }

  /** Whether it is that password. Takes as long as to hash it. */
  public static boolean isRight(String password, ByteString hash) {
    byte[] kept = hash.toByteArray();
    int rounds = ByteBuffer.wrap(kept).getInt();
    byte[] salt = Arrays.copyOfRange(kept, Integer.BYTES, Integer.BYTES + SALT_BYTES);
    return MessageDigest.isEqual(hash(password, rounds, salt).toByteArray(), kept);
  }
}
