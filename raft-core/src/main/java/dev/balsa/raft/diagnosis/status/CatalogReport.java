// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * What a host's copy of the catalog says beside its shards. Its components cannot change.
 *
 * @param chosenSizes the voters that the operator wants, by group, if fewer than three
 */
@NullMarked
record CatalogReport(List<Long> draining, Map<Long, Integer> chosenSizes) {
  static final CatalogReport NONE = new CatalogReport(List.of(), Map.of());
}
