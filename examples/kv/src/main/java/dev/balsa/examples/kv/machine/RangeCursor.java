// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.store.KeyRange;
import dev.balsa.examples.kv.store.KeyVersion;
import dev.balsa.examples.kv.store.State;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Reads a range in chunks, in key order and at one revision. It keeps no {@link State}, which would
 * keep compacted versions in memory for as long as a client takes.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public final class RangeCursor {
  private static final int CHUNK_KEYS = 2_000;

  /** Only a chunk of a single key has more bytes of keys and values. */
  private static final int CHUNK_BYTES = 256 << 10;

  private final RangeRequest request;
  private final long storeRevision;
  private final long count;
  private final boolean isLimited;
  private KeyRange rest;
  private long remainingKeys;

  /**
   * A cursor before the first key.
   *
   * @param request neither sorted nor filtered
   * @throws RequestException if the state does not have the requested revision
   */
  public RangeCursor(RangeRequest request, State state) throws RequestException {
    RangeQuery.checkRevision(request, state);
    storeRevision = state.revision();
    long revision = request.getRevision() > 0 ? request.getRevision() : storeRevision;
    this.request = request.toBuilder().setRevision(revision).build();
    rest = Keys.range(request.getKey(), request.getRangeEnd());
    count = state.count(rest, revision);
    long matching = request.getCountOnly() ? 0 : count;
    isLimited = request.getLimit() > 0 && request.getLimit() < matching;
    remainingKeys = isLimited ? request.getLimit() : matching;
  }

  /**
   * The next keys, with the revision, count and {@code more} of the whole range.
   *
   * @throws RequestException if the cursor's revision has been compacted
   */
  public Result.Range peek(State state) throws RequestException {
    // After a compaction, the scan would silently omit keys that have been overwritten since.
    RangeQuery.checkRevision(request, state);
    List<KeyVersion> chunk = new ArrayList<>();
    long maxKeys = Math.min(remainingKeys, CHUNK_KEYS);
    long[] bytes = {0};
    if (maxKeys > 0) {
      state.scan(
          rest,
          request.getRevision(),
          version -> {
            bytes[0] += version.key().length + (request.getKeysOnly() ? 0 : version.value().length);
            if (bytes[0] > CHUNK_BYTES && !chunk.isEmpty()) {
              return false;
            }
            chunk.add(version);
            return chunk.size() < maxKeys;
          });
    }
    return new Result.Range(storeRevision, chunk, isLimited, count, request.getKeysOnly());
  }

  /** Moves past the chunk that {@link #peek} has returned. Returns whether keys remain. */
  public boolean advance(Result.Range chunk) {
    List<KeyVersion> keys = chunk.kvs();
    if (keys.isEmpty()) {
      return false;
    }
    rest = new KeyRange(KeyRange.single(keys.get(keys.size() - 1).key()).to(), rest.to());
    remainingKeys -= keys.size();
    return remainingKeys > 0;
  }
}
