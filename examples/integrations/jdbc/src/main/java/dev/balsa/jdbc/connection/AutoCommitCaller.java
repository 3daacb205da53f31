// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import java.util.Iterator;
import org.jspecify.annotations.NullMarked;

/**
 * The code that is reading or setting the auto-commit mode. Some libraries rely on an answer from
 * an earlier call, which a restarted member has not given. JDBC does not show that, so the stack
 * must.
 *
 * <p><b>Frozen.</b> Removing or changing a rule would change the results of stored commands. Add no
 * library either: the remedy for others is to open and close each session within one call.
 */
@NullMarked
enum AutoCommitCaller {
  /** Spring's LazyConnectionDataSourceProxy, which keeps the answer until the process ends. */
  LAZY_PROXY,

  /** MyBatis, which is about to commit or close, and has set the mode when its session began. */
  MYBATIS_END,

  /** MyBatis, which skips its rollback if auto-commit is on. */
  MYBATIS_ROLLBACK,

  /** JDBI, which opens a handle or checks for a transaction. */
  JDBI,

  /** JDBI's last check before it runs the callback of a transaction. */
  JDBI_BEGIN,

  /** JDBI, which remembers the mode and turns auto-commit off. */
  JDBI_TURN_OFF,

  /** JDBI, which restores the mode that its handle remembers. */
  JDBI_END,

  OTHER;

  /** Enough for several wrappers between the library and the connection. */
  private static final int MAX_FRAMES = 32;

  static AutoCommitCaller find() {
    return StackWalker.getInstance().walk(frames -> firstIn(frames.limit(MAX_FRAMES).iterator()));
  }

  /** Whether this caller is JDBI, on a connection of Spring's lazy proxy. */
  boolean isJdbiOnLazyProxy() {
    return (this == JDBI || this == JDBI_BEGIN)
        && StackWalker.getInstance()
            .walk(
                frames ->
                    frames
                        .limit(MAX_FRAMES)
                        .anyMatch(
                            frame ->
                                frame.getClassName().contains(".LazyConnectionDataSourceProxy$")));
  }

  /** Whether the caller is JDBI, and not code that has called {@code Handle.isInTransaction}. */
  boolean isJdbiItself() {
    if (this != JDBI) {
      return this == JDBI_BEGIN || this == JDBI_TURN_OFF || this == JDBI_END;
    }
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames
                    .dropWhile(frame -> of(frame) != JDBI)
                    .dropWhile(frame -> frame.getMethodName().equals("isInTransaction"))
                    .limit(1)
                    .anyMatch(frame -> frame.getClassName().contains(".jdbi.v3.")));
  }

  private static AutoCommitCaller firstIn(Iterator<StackWalker.StackFrame> frames) {
    AutoCommitCaller caller = OTHER;
    while (caller == OTHER && frames.hasNext()) {
      caller = of(frames.next());
    }
    if (caller == JDBI
        && frames.hasNext()
        && frames.next().getMethodName().equals("inTransaction")) {
      return JDBI_BEGIN;
    }
    return caller;
  }

  /** None of these methods calls back into the application. */
  private static AutoCommitCaller of(StackWalker.StackFrame frame) {
    String type = frame.getClassName();
    if (type.endsWith(".LazyConnectionDataSourceProxy")) {
      return frame.getMethodName().equals("checkDefaultConnectionProperties") ? LAZY_PROXY : OTHER;
    } else if (type.endsWith(".ibatis.transaction.jdbc.JdbcTransaction")) {
      return switch (frame.getMethodName()) {
        case "commit", "close" -> MYBATIS_END;
        case "rollback" -> MYBATIS_ROLLBACK;
        default -> OTHER;
      };
    } else if (type.contains(".core.transaction.LocalTransactionHandler")) {
      return switch (frame.getMethodName()) {
        case "<init>", "isInTransaction" -> JDBI;
        case "begin" -> JDBI_TURN_OFF;
        case "restoreAutoCommitState" -> JDBI_END;
        default -> OTHER;
      };
    }
    return OTHER;
  }
}
