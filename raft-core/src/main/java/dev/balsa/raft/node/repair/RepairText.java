// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.repair;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.MemberId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Words for the indexes and members that a repair concerns. */
@NullMarked
final class RepairText {
  private static final int MAX_NAMED = 16;

  private RepairText() {}

  /** The runs of consecutive indexes among these ascending entries. */
  static List<IndexRange> ranges(List<EntryId> entries) {
    List<IndexRange> ranges = new ArrayList<>();
    int start = 0;
    for (int i = 1; i <= entries.size(); i++) {
      if (i == entries.size() || entries.get(i).index() != entries.get(i - 1).index() + 1) {
        ranges.add(new IndexRange(entries.get(start).index(), entries.get(i - 1).index()));
        start = i;
      }
    }
    return ranges;
  }

  /** Such as "corrupt entries at index 4, 7-9". */
  static String corrupt(List<EntryId> entries) {
    return "corrupt " + entries(entries);
  }

  /** Such as "entries at index 4, 7-9 that a crash left incomplete". */
  static String torn(List<EntryId> entries) {
    return entries(entries) + " that a crash left incomplete";
  }

  private static String entries(List<EntryId> entries) {
    List<IndexRange> ranges = ranges(entries);
    String named =
        ranges.stream()
            .limit(MAX_NAMED)
            .map(range -> range.first() + (range.size() == 1 ? "" : "-" + range.last()))
            .collect(Collectors.joining(", "));
    return (entries.size() == 1 ? "entry at index " : "entries at index ")
        + named
        + (ranges.size() > MAX_NAMED ? " and " + (ranges.size() - MAX_NAMED) + " more ranges" : "");
  }

  static String members(Collection<Long> ids) {
    return ids.stream().map(MemberId::text).collect(Collectors.joining(", ", "[", "]"));
  }
}
