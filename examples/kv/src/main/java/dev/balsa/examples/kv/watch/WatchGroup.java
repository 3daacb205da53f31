// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

import dev.balsa.examples.kv.store.KeyVersion;
import dev.balsa.examples.kv.store.RevisionLog;
import dev.balsa.examples.kv.store.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;

/** The watchers with one filter. What they are to be told is put together once for all of them. */
final class WatchGroup {
  /** How many writes are looked at for a watcher that is behind, before it is another's turn. */
  private static final int MAX_LOOKED_AT = 4_096;

  final WatchFilter filter;

  /** Those that have been told everything. */
  final Set<Watcher> upToDate = new LinkedHashSet<>();

  /** How many watchers it has in all. */
  int size;

  /** Batches put together in this turn, while new writes are given out. */
  private List<EventBatch> fresh = new ArrayList<>();

  private Cut cut;

  /** What was read for watchers that are behind, by where they stand; of this turn. */
  private final Map<Long, Piece> pieces = new HashMap<>();

  /**
   * A piece of the log.
   *
   * @param batch what of it the group wants, null for nothing
   * @param next the revision to go on from
   * @param lookedAt how many writes that took
   */
  record Piece(EventBatch batch, long next, int lookedAt) {}

  WatchGroup(WatchFilter filter) {
    this.filter = filter;
  }

  /** Takes a new write, of which its filter has been asked. Returns whether it is the first. */
  boolean take(KeyVersion write, State state) {
    boolean isFirst = cut == null;
    if (isFirst) {
      cut = new Cut(state, filter.previous());
    } else if (cut.isFull() && cut.lastRevision() != write.modRevision()) {
      fresh.add(cut.take());
    }
    cut.add(write);
    return isFirst;
  }

  /** What it has taken. */
  List<EventBatch> takeFresh() {
    fresh.add(cut.take());
    cut = null;
    List<EventBatch> taken = fresh;
    fresh = new ArrayList<>();
    return taken;
  }

  /**
   * The next piece for a watcher that is behind, from this revision on. Always of the same state
   * until {@link #forgetPieces}.
   */
  Piece read(long from, State state) {
    return pieces.computeIfAbsent(from, at -> find(at, state));
  }

  void forgetPieces() {
    pieces.clear();
  }

  private Piece find(long from, State state) {
    RevisionLog log = state.log();
    int start = log.positionOf(from);
    int steps = 0;
    // Without this, each watcher of a quiet key would read the writes to all other keys. At the
    // compact revision itself, the histories may lack a write that the log still has.
    if (from > state.compactRevision()) {
      int maxSteps = Math.min(log.size() - start, MAX_LOOKED_AT);
      List<KeyVersion> own = new ArrayList<>();
      steps = state.findWrites(filter.range(), from, maxSteps, own);
      if (steps <= maxSteps) {
        return cutPiece(own::get, own.size(), state, steps);
      }
    }
    return cutPiece(i -> log.get(start + i), log.size() - start, state, steps);
  }

  /** The first piece of {@code count} writes that took {@code steps} to find. */
  private Piece cutPiece(IntFunction<KeyVersion> writes, int count, State state, int steps) {
    Cut found = new Cut(state, filter.previous());
    long revision = 0;
    for (int i = 0; i < count; i++) {
      KeyVersion write = writes.apply(i);
      boolean isEnough = found.isFull() || i >= MAX_LOOKED_AT;
      if (isEnough && write.modRevision() != revision) {
        return new Piece(found.isEmpty() ? null : found.take(), write.modRevision(), steps + i);
      }
      revision = write.modRevision();
      if (filter.admits(write)) {
        found.add(write);
      }
    }
    return new Piece(found.isEmpty() ? null : found.take(), state.revision() + 1, steps + count);
  }
}
