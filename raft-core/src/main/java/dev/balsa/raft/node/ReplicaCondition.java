// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.node.ReplicaCondition.Answer.NO;
import static dev.balsa.raft.node.ReplicaCondition.Answer.WAITS;
import static dev.balsa.raft.node.ReplicaCondition.Answer.YES;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What keeps one replica from serving, and what it may still do; see {@link RaftNode#condition}.
 * Whether its group has a leader is not part of it.
 *
 * <p><b>Threads.</b> Immutable. Equal conditions are the same object, so deriving one allocates
 * nothing.
 */
@NullMarked
@SuppressWarnings("EnumOrdinal") // the ordinals index the table, and are never stored
public final class ReplicaCondition {
  /** What a replica can be asked for: the columns of the table in {@link Limit}. */
  public enum Use {
    /** Proposing a command. */
    PROPOSE,
    /** A linearizable read. */
    READ,
    /** A read that asks no other member: a local one, one at an index, or one under a lease. */
    LOCAL_READ,
    /** Keeping a {@linkplain RaftNode#readWhen waiting read} parked. */
    WAITING_READ,
    /** Being the source of another replica's state. */
    SUPPLY_STATE,
    /** Reporting to a health check that it serves. */
    READY
  }

  /** A cell of the table. A request that waits is served if the limit ends before its timeout. */
  enum Answer {
    YES,
    WAITS,
    NO
  }

  /** The table. Several limits can hold at once; the first that refuses a use names the reason. */
  public enum Limit {
    /** The replica or its host has failed. */
    FAILED(NO, NO, NO, NO, NO, NO),
    /** It has been stopped. */
    STOPPED(NO, NO, NO, NO, NO, NO),
    /** It is {@linkplain RaftNode#haltedEntry halted} at an entry. */
    HALTED(NO, NO, NO, NO, NO, NO),
    /** It reopens its database, or replays the log after that or after a skip. */
    REOPENING(NO, NO, NO, NO, NO, NO),
    /** It knows that it is no longer a member. */
    REMOVED(NO, NO, YES, NO, YES, NO),
    /** Its log may lack writes, or contradicts its leader's. A recovery may start from it. */
    WITHDRAWN(WAITS, WAITS, NO, NO, YES, NO),
    /** Its group was recovered or restored without it, and may lack writes that it has applied. */
    SUPERSEDED(WAITS, WAITS, NO, NO, YES, NO),
    /** It has asked a peer for a state to replace its own. */
    RESTORING(WAITS, WAITS, NO, NO, NO, NO),
    /** Its state is corrupt or partly replaced. */
    DISCARDED(WAITS, WAITS, WAITS, NO, NO, NO),
    /** Its disk is full or stalled, while another member leads and has committed beyond it. */
    DISK_BEHIND(NO, NO, YES, NO, YES, NO),
    /** Its state machine is blocked or a request timeout behind, while its leader's keeps up. */
    APPLY_BEHIND(NO, NO, NO, NO, YES, NO),
    /**
     * It is a shard's replica that has started, and neither the catalog nor its leader has
     * confirmed since that the shard is still placed here.
     */
    UNCONFIRMED(WAITS, WAITS, WAITS, WAITS, YES, NO),
    /**
     * It is a founder whose directory has never had a leader. It waits for its peers, or for the
     * {@linkplain RaftNode#found order} to found the cluster.
     */
    NOT_FOUNDED(WAITS, WAITS, NO, WAITS, NO, NO),
    /**
     * A state check has found that its state differs from a majority's. It still votes and stores.
     * Whether it supplies its state is {@linkplain RaftNode#chooseState the operator's choice}.
     */
    ODD(NO, NO, NO, NO, YES, NO);

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    private final List<Answer> answers;

    Limit(Answer propose, Answer read, Answer local, Answer waiting, Answer supply, Answer ready) {
      answers = List.of(propose, read, local, waiting, supply, ready);
    }

    Answer answer(Use use) {
      return answers.get(use.ordinal());
    }
  }

  private static final Limit[] LIMITS = Limit.values();
  private static final ReplicaCondition[] ALL =
      IntStream.range(0, 1 << LIMITS.length)
          .mapToObj(ReplicaCondition::new)
          .toArray(ReplicaCondition[]::new);

  /** The condition without limits. */
  public static final ReplicaCondition HEALTHY = ALL[0];

  /** One bit for each limit, by its ordinal. */
  private final int bits;

  private ReplicaCondition(int bits) {
    this.bits = bits;
  }

  /** Whether this limit holds. */
  public boolean has(Limit limit) {
    return (bits & bit(limit)) != 0;
  }

  /** This condition, with the limit added if it holds and taken away otherwise. */
  public ReplicaCondition with(Limit limit, boolean holds) {
    return ALL[holds ? bits | bit(limit) : bits & ~bit(limit)];
  }

  /** Whether the replica waits for another member's state, and serves no reads until it has it. */
  public boolean isRestoring() {
    return has(Limit.RESTORING) || has(Limit.DISCARDED);
  }

  /**
   * Whether a running replica is reopening its database after a transient failure, or replaying the
   * log after that or after a skip.
   */
  public boolean isReopening() {
    return has(Limit.REOPENING)
        && !has(Limit.DISCARDED)
        && !has(Limit.FAILED)
        && !has(Limit.STOPPED);
  }

  /** Whether no limit refuses or delays this use. */
  public boolean permits(Use use) {
    return first(use, NO) == null && first(use, WAITS) == null;
  }

  /** The limit that refuses this use; null if it is permitted, or only has to wait. */
  public @Nullable Limit refusing(Use use) {
    return first(use, NO);
  }

  private @Nullable Limit first(Use use, Answer answer) {
    if (bits != 0) {
      for (Limit limit : LIMITS) {
        if (has(limit) && limit.answer(use) == answer) {
          return limit;
        }
      }
    }
    return null;
  }

  private static int bit(Limit limit) {
    return 1 << limit.ordinal();
  }

  @Override
  public String toString() {
    return bits == 0 ? "HEALTHY" : Stream.of(LIMITS).filter(this::has).toList().toString();
  }
}
