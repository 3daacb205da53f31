// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * The catalog of release c2f0d16d, which only {@link Migration} runs. Its stored commands must
 * apply as they did. An id goes from absent to live to deleted and never back.
 */
@NullMarked
final class OldCatalog
    extends TypedStateMachine<OldCatalog.Change, OldCatalog.Status, OldCatalog.State> {
  static final long GROUP = 10_000;
  static final int MAX_LIVE = 100;

  enum Status {
    ABSENT,
    LIVE,
    DELETED
  }

  /** Creates or deletes a shard. The result is the shard's status afterwards. */
  record Change(long shard, boolean create) {
    static final Codec<Change> CODEC = Codec.of(Change.class);
  }

  record State(Map<Long, Status> shards) {}

  private final Map<Long, Status> shards = new TreeMap<>();
  private final BiConsumer<Long, Status> onStatus;

  /** {@code onStatus} also receives replayed changes, so it must be idempotent, and not block. */
  OldCatalog(BiConsumer<Long, Status> onStatus) {
    super(Change.CODEC, Codec.of(Status.class), Codec.of(State.class));
    this.onStatus = onStatus;
  }

  @Override
  protected Status apply(Change change, long index) {
    Status before = status(change.shard());
    if (change.create() && before == Status.ABSENT && live().size() < MAX_LIVE) {
      set(change.shard(), Status.LIVE);
    } else if (!change.create() && before == Status.LIVE) {
      set(change.shard(), Status.DELETED);
    }
    return status(change.shard());
  }

  @Override
  protected State state() {
    return new State(new TreeMap<>(shards));
  }

  /** Deleted ids stay in the snapshot: a member that was down learns of them from it. */
  @Override
  protected void restoreState(State state) {
    shards.clear();
    state.shards().forEach(this::set);
  }

  private void set(long shard, Status status) {
    shards.put(shard, status);
    onStatus.accept(shard, status);
  }

  Status status(long shard) {
    return shards.getOrDefault(shard, Status.ABSENT);
  }

  List<Long> live() {
    return shards.keySet().stream().filter(shard -> status(shard) == Status.LIVE).toList();
  }
}
