// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.digest;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.NullMarked;

/** Creates SHA-256 digests, without the checked exception. Safe for any thread. */
@NullMarked
public final class Sha256 {
  private Sha256() {}

  /** A new digest, for one thread at a time. */
  public static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
