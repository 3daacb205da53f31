// SPDX-License-Identifier: Apache-2.0
package dev.balsa.micrometer;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Keeps one set of meters for each id of a changing set. Not thread-safe. */
@NullMarked
abstract class TaggedMeters {
  private final MeterSet parent;
  private final String tag;
  private final Map<Long, MeterSet> byId = new HashMap<>();

  TaggedMeters(MeterSet parent, String tag) {
    this.parent = parent;
    this.tag = tag;
  }

  abstract Set<Long> ids();

  abstract void register(MeterSet meters, long id);

  final void refresh() {
    Set<Long> current = ids();
    retain(current);
    for (long id : current) {
      if (!byId.containsKey(id)) {
        MeterSet meters = parent.tagged(tag, id);
        byId.put(id, meters);
        register(meters, id);
      }
    }
  }

  /** Removes the meters of all other ids. */
  final void retain(Set<Long> ids) {
    byId.forEach(
        (id, meters) -> {
          if (!ids.contains(id)) {
            meters.remove();
          }
        });
    byId.keySet().retainAll(ids);
  }
}
