// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.service.Codec;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * What the catalog stores, from feature level 4, of the shards that have refused a raise of the
 * application version. Its components cannot change.
 *
 * @param round how often the operator has repeated the call
 */
@NullMarked
record RaiseRefusals(long round, Map<Long, Entry> byShard) {
  static final RaiseRefusals NONE = new RaiseRefusals(0, Map.of());
  static final Codec<RaiseRefusals> CODEC = Codec.of(RaiseRefusals.class);

  /**
   * @param round the round in which the shard refused; it tries again in the next
   * @param count the shard's own count of refusals, so that a new leader knows what is recorded
   */
  record Entry(long round, int version, long count, String code, String reason) {}

  /** Whether the shard has refused since the operator's last call. */
  boolean holds(long shard) {
    Entry entry = byShard.get(shard);
    return entry != null && entry.round == round;
  }

  /** Empty unless the shard {@link #holds}. */
  String problemOf(long shard) {
    Entry entry = byShard.get(shard);
    return entry == null || entry.round != round ? "" : entry.reason;
  }

  /** Ignores a late report, which would hide an attempt that is in progress. */
  RaiseRefusals with(long shard, Entry entry) {
    Map<Long, Entry> next = new TreeMap<>(byShard);
    next.put(shard, entry);
    return entry.round == round ? new RaiseRefusals(round, next) : this;
  }

  /** Forgets the shard's refusal if it is of this version or a lower one. */
  RaiseRefusals without(long shard, int version) {
    Entry entry = byShard.get(shard);
    if (entry == null || entry.version > version) {
      return this;
    }
    Map<Long, Entry> next = new TreeMap<>(byShard);
    next.remove(shard);
    return new RaiseRefusals(round, next);
  }

  RaiseRefusals nextRound() {
    return new RaiseRefusals(round + 1, byShard);
  }
}
