// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.format;

import dev.balsa.raft.wal.WalException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Creates a {@link WalException} whose {@link WalException#isDamage()} is true, with the usual
 * remedy.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class CorruptionErrors {

  private CorruptionErrors() {}

  /** Returns an exception that reports corruption. */
  public static WalException create(String message, @Nullable Throwable cause) {
    return WalException.corruption(message, "", cause);
  }

  /** The same, with {@link Damage#REMEDY} after the finding. */
  public static WalException withRemedy(String finding, @Nullable Throwable cause) {
    return withRemedy(finding, Damage.REMEDY, cause);
  }

  /** The same with another remedy. */
  public static WalException withRemedy(String finding, String remedy, @Nullable Throwable cause) {
    return WalException.corruption(finding, ". " + remedy, cause);
  }
}
