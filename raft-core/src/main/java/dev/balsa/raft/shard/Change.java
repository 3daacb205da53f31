// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.shard.Leftover.Verdict;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A command of the catalog. They are stored with a derived codec, so names and components cannot
 * change.
 */
@NullMarked
sealed interface Change {
  Codec<Change> CODEC = Codec.of(Change.class);

  /** The result: a refusal with its message, or the {@link Placement#operation} to wait for. */
  record Outcome(Optional<ShardException.Reason> refusal, String message, long operation) {}

  record Create(long shard, List<Long> hosts, boolean adopts) implements Change {}

  record Move(long shard, long from, long to) implements Change {}

  /** A move that the catalog's leader has chosen, void if the drain has ended since. */
  record DrainMove(Move move) implements Change {}

  record CancelMove(long shard) implements Change {}

  record Delete(long shard) implements Change {}

  record SetDraining(long host, boolean isDraining) implements Change {}

  record RemoveHost(long host) implements Change {}

  /** A host has deleted its obsolete replica. */
  record Cleaned(long shard, long operation, long host) implements Change {}

  /** What a replica reports of the operation in progress. */
  sealed interface Report extends Change {
    long shard();

    long operation();
  }

  /** The shard has a leader, and uses this application version. */
  record Serving(long shard, long operation, int version, List<Long> confirmed) implements Report {}

  record Joined(long shard, long operation, long incarnation) implements Report {}

  record Promoted(long shard, long operation) implements Report {}

  /** The shard's committed configuration has lost the source, or else the target. */
  record MoveEnded(long shard, long operation, boolean hasMoved) implements Report {}

  record Blocked(long shard, long operation, ShardInfo.Phase phase, String problem)
      implements Report {}

  /** Turns off the automatic growth to three voters. */
  record PinVoters() implements Change {}

  /** A shard has refused the catalog's application version. */
  record RaiseRefused(long shard, RaiseRefusals.Entry refusal) implements Change {}

  /** Lets the shards that have refused try again. */
  record RepeatRaise() implements Change {}

  /** The operator wants this many voters in a recovered group. */
  record ChooseSize(long group, int voters) implements Change {}

  /** A command that uses a shard's {@link Inventory}. */
  sealed interface OfInventory extends Change {
    long shard();
  }

  /** Runs these moves in order, if the shard is still on {@code replicas}. */
  record Resize(long shard, List<Long> replicas, List<Placement.Move> steps)
      implements OfInventory {}

  /** The leader's committed configuration. */
  record Configured(long shard, long operation, Configuration configuration)
      implements OfInventory {}

  /** Replaces an outdated placement. {@code operation} is 0 for an unknown shard. */
  record Corrected(long shard, long operation, Configuration configuration, List<Long> replicas)
      implements OfInventory {}

  /** The shard has a new founding, which supersedes the recorded one. */
  record Recovered(long shard, Configuration configuration, List<Long> replicas)
      implements OfInventory {}

  /**
   * A lost shard is to be restored under this founding, if the catalog still has the operation,
   * configuration and empty hosts that the caller has seen.
   */
  record Restore(
      long shard,
      long operation,
      Configuration recorded,
      Set<Long> empty,
      Founding founding,
      List<Long> replicas)
      implements OfInventory {}

  /**
   * As {@link Restore}, but the shard may be deleted or have data. Its other hosts stop their
   * replicas until {@code host} serves the restored one.
   */
  record Replace(
      long shard,
      long operation,
      Configuration recorded,
      Founding founding,
      List<Long> replicas,
      long host)
      implements OfInventory {}

  /** A host has stopped its replica for this {@link Replace}. */
  record Stopped(long shard, long operation, long host) implements OfInventory {}

  record SetEmpty(long shard, long host, boolean isEmpty) implements OfInventory {}

  /** A host's leftover, or that it has none any more. */
  record Stored(long shard, long host, Optional<Leftover.Copy> copy) implements OfInventory {}

  /** The leader's or the operator's verdict on the leftover with this report. */
  record Decided(long shard, long host, long report, Verdict verdict) implements OfInventory {}
}
