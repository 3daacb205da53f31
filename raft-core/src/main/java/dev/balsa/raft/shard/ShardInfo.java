// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Where a shard is, and how far its current operation has come. Lists of hosts are ascending.
 *
 * <p><b>Threads.</b> Immutable.
 *
 * @param id the shard's id, which is also its group's
 * @param phase the current step
 * @param replicas the hosts that it is placed on; a move changes them when it ends
 * @param from the source of the current move; 0 if there is none, or it only adds a replica
 * @param to the target of the current move; 0 if there is none, or it only removes a replica
 * @param deleting the hosts that have yet to delete an obsolete replica
 * @param version the application version that the shard has confirmed
 * @param problem what the current step waits for, or what is wrong with a replica, as one line;
 *     empty if nothing is reported
 */
@NullMarked
public record ShardInfo(
    long id,
    Phase phase,
    List<Long> replicas,
    long from,
    long to,
    List<Long> deleting,
    int version,
    String problem) {
  /** A move goes from {@code READY} through the three phases that follow it, and back. */
  public enum Phase {
    /** The replicas start and elect their first leader. */
    CREATING,
    /** No operation is in progress. */
    READY,
    /** The target starts an empty replica. */
    JOINING,
    /** The target copies the shard as a learner, and is then promoted. */
    CATCHING_UP,
    /** The target votes and serves; the source is being removed. */
    REMOVING,
    /** The move was cancelled; the target is being removed. */
    CANCELLING,
    /** The shard is gone, and its id cannot be used again. */
    DELETED,
    /**
     * No host of the placement has the shard's data. It ends when a replica returns or is
     * {@linkplain Shards#reinstateReplica reinstated}. Reported also for an {@linkplain
     * Shards#unfinishedCopies unfinished copy}.
     */
    LOST
  }
}
