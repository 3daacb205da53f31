// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import org.jspecify.annotations.NullMarked;

/** Names the class of a command or query for labels, spans and log lines. */
@NullMarked
public final class TypeNames {
  private static final int MAX_LENGTH = 100;

  private static final ClassValue<String> NAMES =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
          String name;
          try {
            name = nameOf(type);
          } catch (LinkageError e) {
            // A shrinker may have removed the outer class. A label must not fail the batch.
            name = type.getName();
          }
          return name.substring(0, Math.min(name.length(), MAX_LENGTH));
        }
      };

  private TypeNames() {}

  /** The simple name. A lambda or an anonymous class is named after the class that declares it. */
  public static String of(Class<?> type) {
    return NAMES.get(type);
  }

  private static String nameOf(Class<?> type) {
    if (Enum.class.isAssignableFrom(type) && !type.isEnum()) {
      return type.getSuperclass().getSimpleName(); // a constant with a body
    }
    // A lambda's own name has an address, which would make a new series after each restart.
    return type.isHidden() || type.isAnonymousClass()
        ? type.getNestHost().getSimpleName().replaceFirst("[$/].*", "") + ".lambda"
        : type.getSimpleName();
  }
}
