// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Turns a row of {@code describeState}, such as {@code t|1|ann}, into {@code t|id=1|name=ann}. */
@NullMarked
public final class ColumnNames {
  private final Map<String, List<String>> byTable = new LinkedHashMap<>();

  private ColumnNames() {}

  /** Those of the machine's current tables; none unless it has a readable SQL database. */
  public static ColumnNames of(Object machine) {
    ColumnNames names = new ColumnNames();
    try {
      for (var column : SqlTables.of(machine).map(SqlTables::columns).orElse(List.of())) {
        names.byTable.computeIfAbsent(column.table(), any -> new ArrayList<>()).add(column.name());
      }
    } catch (IllegalStateException unreadable) {
      // That must not hide the failure which is being described.
    }
    return names;
  }

  /** Leaves any other line as it is, and also a row in which a value contains the separator. */
  public String label(String line) {
    String[] cells = line.split("\\|", -1);
    List<String> columns = byTable.getOrDefault(cells[0], List.of());
    for (int i = 1; i < cells.length && cells.length <= columns.size() + 1; i++) {
      cells[i] = columns.get(i - 1) + "=" + cells[i];
    }
    return String.join("|", cells);
  }
}
