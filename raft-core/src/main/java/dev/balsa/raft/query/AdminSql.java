// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.query;

import dev.balsa.raft.spi.Report;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What the remote port needs to run an operator's SQL on a machine. */
@NullMarked
public final class AdminSql {

  private AdminSql() {}

  /** A machine on SQLite. For any thread. */
  public interface Source {
    String withoutLiterals(String statement);

    /** The report throws {@link IllegalArgumentException} if the statement is refused or fails. */
    Report<Answer> report(String statement, int maxRows, int maxBytes);
  }

  /** Each value is a SQL literal. {@code isCut} says that a limit has left out further rows. */
  public record Answer(List<String> columns, List<List<String>> rows, boolean isCut) {}
}
