// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.service.Reference;
import dev.balsa.raft.simulator.service.SqlTables;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds an edit of the SQL of version 1, with which an upgraded member would not start. */
@NullMarked
public final class SchemaEdits {
  private SchemaEdits() {}

  /** The text of the failure, or null. It opens and closes the two unused machines. */
  public static @Nullable String between(TypedMachine<?, ?> older, TypedMachine<?, ?> newer) {
    boolean hasMigrated = older instanceof Versioned versioned && !versioned.migrations().isEmpty();
    List<String> old = stepsOf(older);
    List<String> now = stepsOf(newer);
    // Whole steps may be appended until the first migration.
    boolean isEdited =
        firstDifference(old, now) < Math.min(old.size(), now.size())
            || (hasMigrated && old.size() != now.size());
    if (old.isEmpty() || now.isEmpty() || !isEdited) {
      return null;
    }
    return "the schema of version 1 was edited, so a member that has run it would not start\n"
        + describe(SqlScript.statements(old), SqlScript.statements(now))
        + "\n  restore the deployed text, such as V1__tables.sql, and make the change in a migration to a new version";
  }

  private static String describe(List<String> old, List<String> now) {
    int at = firstDifference(old, now);
    return at == old.size() && at == now.size()
        ? "  the statements are equal, but their comments or their division into steps differ"
        : "  statement %s is now: %s\n  in the old release: %s"
            .formatted(
                at + 1,
                at < now.size() ? now.get(at) : "missing",
                at < old.size() ? old.get(at) : "missing");
  }

  /** Ignores white space, as a member's start does. */
  private static int firstDifference(List<String> old, List<String> now) {
    int at = 0;
    while (at < Math.min(old.size(), now.size())
        && old.get(at).replaceAll("\\s", "").equals(now.get(at).replaceAll("\\s", ""))) {
      at++;
    }
    return at;
  }

  private static <R> List<String> stepsOf(TypedMachine<?, R> machine) {
    try (var opened = new Reference<R, TypedMachine<?, R>>(machine)) {
      return SqlTables.of(opened.machine()).map(SqlTables::schemaSteps).orElse(List.of());
    } catch (RuntimeException e) {
      return List.of(); // the runs report a machine that does not open
    }
  }
}
