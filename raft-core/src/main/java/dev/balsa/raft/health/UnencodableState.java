// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import java.util.Arrays;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Marks the exception of a state's codec, and says where it occurred. It is never thrown, but added
 * as a suppressed exception, because the class and message of a codec's exception must not change.
 * Its own message has no client's data.
 */
@NullMarked
public final class UnencodableState extends Exception {
  private static final long serialVersionUID = 1;
  private static final int MAX_CAUSES = 32;

  /** What can store the value, besides corrected code. */
  public enum Remedy {
    NONE,
    FEATURE_LEVEL,
    APPLICATION_VERSION
  }

  public final Remedy remedy;

  public UnencodableState(String message, Remedy remedy) {
    super(message, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    this.remedy = remedy;
  }

  /** The mark on this failure or on one of its causes; null if there is none. */
  public static @Nullable UnencodableState in(Throwable failure) {
    return withCauses(failure)
        .flatMap(each -> Arrays.stream(each.getSuppressed()))
        .filter(UnencodableState.class::isInstance)
        .map(UnencodableState.class::cast)
        .findFirst()
        .orElse(null);
  }

  /** The failure, and then its causes. */
  public static Stream<Throwable> withCauses(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }
}
