// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** A built-in machine into which a drill can put the mistakes of an application. */
@NullMarked
public interface Flawed {
  Flaws flaws();

  /** None by default. */
  final class Flaws {
    private static final String BAD_SQL = "ADD A CONSTRAINT THAT THE ROWS VIOLATE";

    /** Whether the state has a row that only a state check reads. */
    public BooleanSupplier hasExtraRow = () -> false;

    public List<Migration> migrations = List.of();

    /** Gives a machine that has not started a migration, and support for its version. */
    public void migrateTo(int version, boolean isRefused) {
      migrations = List.of(Migration.sql(version, isRefused ? BAD_SQL : "CHANGE NOTHING"));
    }

    public static void run(List<Migration> logged, Migration.Action commit) throws Exception {
      if (logged.stream().anyMatch(each -> each.statements().contains(BAD_SQL))) {
        throw RejectedException.of("CONSTRAINT_VIOLATED", "the rows violate the constraint");
      }
      commit.run();
    }
  }
}
