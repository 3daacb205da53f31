// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes what Spring does after it has learned that the connection has no table metadata or no
 * savepoints. Whether it has asked in the same command differs between members, so only the
 * statement or the exception may decide. From feature level 6, results store these texts. Not part
 * of the API.
 */
@NullMarked
public final class LibraryRefusals {
  static final String SAVEPOINT =
      "Balsa's connection has no savepoints, because it cannot undo a part of a command; let the nested transaction join the outer one, or send it as a command of its own";
  private static final String NO_COLUMNS =
      "the insert names no column, and Balsa's connection does not support DatabaseMetaData.getTables; call usingColumns on the SimpleJdbcInsert, or write DEFAULT VALUES";

  private LibraryRefusals() {}

  /** Why this statement must not run, or null. H2 would insert a row without the given values. */
  public static @Nullable String ofStatement(String text) {
    return text.endsWith(" () VALUES()") && isInSpringInsert() ? NO_COLUMNS : null;
  }

  /** The same text is valid on H2 if the application has written it. */
  private static boolean isInSpringInsert() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames.anyMatch(frame -> frame.getClassName().endsWith(".AbstractJdbcInsert")));
  }

  /** The refusal that has led to this exception, which does not have it as its cause; or null. */
  public static @Nullable String ofFailure(Throwable failure) {
    return switch (failure.getClass().getName()) {
      case "org.springframework.transaction.NestedTransactionNotSupportedException" -> SAVEPOINT;
      case "org.springframework.dao.InvalidDataAccessApiUsageException" ->
          String.valueOf(failure.getMessage()).startsWith("Unable to locate columns")
              ? NO_COLUMNS
              : null;
      default -> null;
    };
  }
}
