// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import dev.balsa.raft.service.RejectedException;
import java.sql.SQLException;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A failure that depends only on the statement, the rows and the schema. Its texts become the
 * stored result of a command, so they hold nothing that can differ between members: no generated
 * name and no wording of the driver.
 *
 * @param name of the constraint if the schema gives one, or else its columns or its expression
 * @param usedIndexes those that set the order of the rows, if the violation depends on that order
 */
@NullMarked
public record Violation(Kind kind, String name, String detail, Set<String> usedIndexes) {
  public enum Kind {
    CONSTRAINT,
    FOREIGN_KEY,
    DATA,
    REFUSED_SQL
  }

  public static Violation of(Kind kind, String name, String detail) {
    return new Violation(kind, name, detail, Set.of());
  }

  /** For SQL that strict mode does not allow. */
  public static Violation refused(String reason) {
    return of(Kind.REFUSED_SQL, "refused-sql", reason);
  }

  /** For a function or table whose value is not replicated. */
  public static Violation localInput(String what) {
    return refused(
        what
            + " can differ between members; compute the value outside the machine and put it into the command");
  }

  public static Violation impureDate(String function) {
    return refused(
        "'now' cannot be used where "
            + function
            + "() serves an index, a CHECK or a generated column; bind the time");
  }

  public static Violation noClock() {
    return refused(
        "the statement reads the clock, but the group has no replicated time; implement Timed, or put the time into the command");
  }

  public RejectedException toRejection() {
    return kind == Kind.REFUSED_SQL
        ? RejectedException.of(name, detail)
        : RejectedException.ofConstraint(name, detail);
  }

  /** Carries a violation that the library has found itself, rather than the database. */
  public static final class Found extends SQLException {
    private static final long serialVersionUID = 1;
    public final transient Violation violation;

    public Found(Violation violation) {
      super(violation.detail());
      this.violation = violation;
    }
  }
}
