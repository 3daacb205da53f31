// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.format;

import dev.balsa.raft.wal.WalException;
import java.lang.invoke.MethodHandles;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Creates a {@link WalException} whose {@link WalException#isDamage()} is true. That constructor is
 * not public API, so the exception's static initializer registers it here for the internal
 * packages.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class CorruptionErrors {
  private static volatile @Nullable Factory factory;

  /** The private constructor of {@link WalException}. */
  public interface Factory {
    /** Returns an exception that reports corruption. */
    WalException create(String finding, String advice, @Nullable Throwable cause);
  }

  private CorruptionErrors() {}

  /** Called once, by the static initializer of {@link WalException}. */
  public static void register(Factory constructor) {
    factory = constructor;
  }

  /** Returns an exception that reports corruption. */
  public static WalException create(String message, @Nullable Throwable cause) {
    return create(message, "", cause);
  }

  /** The same, with {@link Damage#REMEDY} after the finding. */
  public static WalException withRemedy(String finding, @Nullable Throwable cause) {
    return withRemedy(finding, Damage.REMEDY, cause);
  }

  /** The same with another remedy. */
  public static WalException withRemedy(String finding, String remedy, @Nullable Throwable cause) {
    return create(finding, ". " + remedy, cause);
  }

  private static WalException create(String finding, String advice, @Nullable Throwable cause) {
    try {
      // This may be the first WalException of the process.
      MethodHandles.lookup().ensureInitialized(WalException.class);
    } catch (IllegalAccessException e) {
      throw new LinkageError("WalException is not accessible", e);
    }
    return Objects.requireNonNull(factory).create(finding, advice, cause);
  }
}
