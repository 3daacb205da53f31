// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.service.Codec;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * What the catalog stores, from feature level 4, of the recovered or restored groups that the
 * operator wants smaller than usual. Its components cannot change.
 *
 * @param byGroup the number of voters: 1 or 2
 */
@NullMarked
record ChosenSizes(Map<Long, Integer> byGroup) {
  static final ChosenSizes NONE = new ChosenSizes(Map.of());
  static final Codec<ChosenSizes> CODEC = Codec.of(ChosenSizes.class);
  private static final int USUAL = 3;

  ChosenSizes {
    byGroup = Collections.unmodifiableMap(new TreeMap<>(byGroup));
  }

  /** The size of a shard that was never recovered is a choice too. */
  static ChosenSizes beforeRestore(Catalog old) {
    Map<Long, Integer> all = new TreeMap<>(old.sizes.byGroup);
    old.shards.forEach(
        (id, shard) -> {
          Founding founding = old.inventory(id).configuration().founding();
          if (shard.phase() != ShardInfo.Phase.DELETED
              && Founding.generationOf(founding.index()) == 0) {
            all.put(id, old.destination(id).size());
          }
        });
    all.values().removeIf(voters -> voters >= USUAL);
    return new ChosenSizes(all);
  }

  ChosenSizes with(long group, int voters) {
    Map<Long, Integer> next = new TreeMap<>(byGroup);
    next.put(group, voters);
    next.values().removeIf(each -> each >= USUAL);
    return new ChosenSizes(next);
  }
}
