// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import java.util.Arrays;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Builds a state from another store's writes, keeping their revisions. Add the writes in order of
 * revision and position. The arrays are kept and must not be changed.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public final class StateBuilder {
  private final SortedMap<byte[], History> keys = new TreeMap<>(Arrays::compareUnsigned);
  private final long compactRevision;

  /** A builder that drops the versions that a compaction at this revision removes. */
  public StateBuilder(long compactRevision) {
    this.compactRevision = compactRevision;
  }

  /** Adds a put; the arguments are those of {@link KeyVersion}. */
  public void put(
      byte[] key,
      byte[] value,
      long createRevision,
      long modRevision,
      int position,
      long version,
      long lease) {
    keys.compute(
        key,
        (same, older) -> {
          byte[] shared = older == null ? key : older.newest().key();
          return add(
              KeyVersion.of(shared, value, createRevision, modRevision, position, version, lease),
              older);
        });
  }

  /** Adds a delete. */
  public void delete(byte[] key, long modRevision, int position) {
    keys.compute(
        key, (same, older) -> add(KeyVersion.tombstone(key, modRevision, position), older));
  }

  private @Nullable History add(KeyVersion version, @Nullable History older) {
    History history = History.of(version, older);
    return version.modRevision() > compactRevision ? history : history.compacted(compactRevision);
  }

  /**
   * Detaches live keys from leases that do not exist. If such an id were granted later, a member
   * would attach these keys only when it next loads a snapshot, and members would diverge.
   *
   * @return how many keys were detached
   */
  public int detachFromMissingLeases(LongPredicate exists) {
    int detached = 0;
    for (Map.Entry<byte[], History> entry : keys.entrySet()) {
      KeyVersion last = entry.getValue().newest();
      if (last.lease() != 0 && !exists.test(last.lease())) {
        KeyVersion permanent =
            KeyVersion.of(
                last.key(),
                last.value(),
                last.createRevision(),
                last.modRevision(),
                last.position(),
                last.version(),
                /* lease= */ 0);
        entry.setValue(History.of(permanent, entry.getValue().older()));
        detached++;
      }
    }
    return detached;
  }

  /** The state at this revision, for {@link State#writeTo}: it has no log to serve watches from. */
  public State build(long revision) {
    long footprint = keys.values().stream().mapToLong(History::totalFootprint).sum();
    KeyTree tree = KeyTree.ofSorted(keys.values().iterator());
    return new State(tree, revision, compactRevision, RevisionLog.EMPTY, footprint);
  }
}
