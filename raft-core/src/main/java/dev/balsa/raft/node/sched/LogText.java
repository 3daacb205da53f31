// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Prepares a state machine's exceptions for the log. Their messages can quote a client's command,
 * which must not forge log lines or control a terminal.
 */
@NullMarked
public final class LogText {
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private LogText() {}

  /** The exception itself if all its texts are printable; otherwise a copy that escapes them. */
  public static Throwable escape(Throwable thrown) {
    return isPrintable(thrown, newSet()) ? thrown : copy(thrown, newSet());
  }

  /**
   * The exception's message, or its type if it has none. In compiled code the JVM throws a {@link
   * NullPointerException}, for example, without a message.
   */
  public static String messageOrType(Throwable thrown) {
    return Objects.requireNonNullElseGet(thrown.getMessage(), thrown::toString);
  }

  private static Set<Throwable> newSet() {
    return Collections.newSetFromMap(new IdentityHashMap<>());
  }

  private static boolean isPrintable(Throwable thrown, Set<Throwable> seen) {
    if (!seen.add(thrown)) {
      return true;
    }
    for (Throwable suppressed : thrown.getSuppressed()) {
      if (!isPrintable(suppressed, seen)) {
        return false;
      }
    }
    Throwable cause = thrown.getCause();
    return !UNPRINTABLE.matcher(thrown + " " + thrown.getMessage()).find()
        && (cause == null || isPrintable(cause, seen));
  }

  private static Throwable copy(Throwable thrown, Set<Throwable> seen) {
    seen.add(thrown);
    Throwable cause = thrown.getCause();
    Throwable copy =
        new Throwable(
            UNPRINTABLE
                .matcher(thrown.toString())
                .replaceAll(found -> "\\\\u%04x".formatted(found.group().codePointAt(0))),
            cause == null || seen.contains(cause) ? null : copy(cause, seen));
    copy.setStackTrace(thrown.getStackTrace());
    for (Throwable suppressed : thrown.getSuppressed()) {
      if (!seen.contains(suppressed)) {
        copy.addSuppressed(copy(suppressed, seen));
      }
    }
    return copy;
  }
}
