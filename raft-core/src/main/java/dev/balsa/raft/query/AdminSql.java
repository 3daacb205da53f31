// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.query;

import dev.balsa.raft.spi.Report;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Lets the remote port run an operator's SQL on a machine, without a public method there. */
@NullMarked
public final class AdminSql {
  private static volatile Function<Object, Optional<Source>> sources = machine -> Optional.empty();

  private AdminSql() {}

  /** A machine on SQLite. For any thread. */
  public interface Source {
    String withoutLiterals(String statement);

    /** The report throws {@link IllegalArgumentException} if the statement is refused or fails. */
    Report<Answer> report(String statement, int maxRows, int maxBytes);
  }

  /** Each value is a SQL literal. {@code isCut} says that a limit has left out further rows. */
  public record Answer(List<String> columns, List<List<String>> rows, boolean isCut) {}

  /** {@code JdbcMachine} calls this when it is initialized, and so before it has an instance. */
  public static void register(Function<Object, Optional<Source>> sourceOf) {
    sources = sourceOf;
  }

  /** Empty unless the machine keeps its state in SQLite. */
  public static Optional<Source> sourceOf(Object machine) {
    return sources.apply(machine);
  }
}
