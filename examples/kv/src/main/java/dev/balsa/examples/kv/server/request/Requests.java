// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.request;

import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.RefusedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Carries requests to the replica, and tries those again that were refused only because nobody was
 * leading: an election looks to clients like a slow answer.
 *
 * <p>Only a definite refusal is ever tried again; a proposal whose outcome is unknown is not.
 *
 * <p><b>Threads.</b> Safe for use by any thread. Callbacks run on the replica's apply worker, or on
 * the timer's thread.
 */
public final class Requests {
  private static final long RETRY_MILLIS = 20;

  /** So many may wait for a leader; further ones are refused. */
  private static final int MAX_WAITING = 16_384;

  private final Replica replica;
  private final Timer timer;
  private final LongSupplier clock;
  private final long timeoutNanos;

  private final LongAdder pending = new LongAdder();
  private final LongAdder failed = new LongAdder();

  /** Guarded by itself. */
  private final List<Attempt> waiting = new ArrayList<>();

  /**
   * Makes the way to this replica.
   *
   * @param clock a monotonic one, in nanoseconds
   * @param timeout how long a request may take altogether
   */
  public Requests(Replica replica, Timer timer, LongSupplier clock, Duration timeout) {
    this.replica = replica;
    this.clock = clock;
    this.timer = timer;
    this.timeoutNanos = timeout.toNanos();
  }

  /** Who is told how a request ended. */
  public interface Outcome {
    /** Nobody cares. */
    Outcome IGNORED =
        new Outcome() {
          @Override
          public void onResult(Result result) {}

          @Override
          public void onError(KvError error) {}
        };

    /** It was applied here, with this result; null for what is no proposal. */
    void onResult(Result result);

    /** It was not, or nobody knows. */
    void onError(KvError error);

    /** Nobody knows: for who can do more about it than tell the client. */
    default void onUnknown() {
      onError(KvError.TIMED_OUT);
    }
  }

  /** Replicates a command. */
  public void propose(byte[] command, Outcome outcome) {
    pending.increment();
    new Attempt(command, outcome).run();
  }

  /** Whether the store must not be served; see {@link GuardedReplica}. */
  public boolean isStateIncomplete() {
    return replica.isStateIncomplete();
  }

  /** See {@link Replica#unappliedAccountChanges}. */
  public Collection<AccountChange> unappliedAccountChanges() {
    return replica.unappliedAccountChanges();
  }

  /** Whether a repair is unfinished. */
  public boolean isRepairing() {
    return !replica.repairs().isEmpty();
  }

  /** How many proposals are under way. */
  public long pendingProposals() {
    return pending.sum();
  }

  /** How many have come to nothing so far, or may have. */
  public long failedProposals() {
    return failed.sum();
  }

  /** Waits until this member's state is fresh enough for a linearizable read. */
  public void awaitFresh(Outcome outcome) {
    new Attempt(null, outcome).run();
  }

  /**
   * Has this member, which leads, hand leadership over. That may come about just after the leader
   * has given it up, since the target was told to campaign: so it gets as long again.
   */
  void transferLeadership(long target, Outcome outcome) {
    long begin = clock.getAsLong();
    replica
        .transferLeadership(target)
        .whenComplete(
            (done, failure) -> {
              long now = clock.getAsLong();
              if (failure == null) {
                outcome.onResult(null);
              } else if (errorOf(failure) == KvError.TIMED_OUT) {
                awaitSuccessor(now + now - begin, outcome);
              } else {
                outcome.onError(errorOf(failure));
              }
            });
  }

  private void awaitSuccessor(long deadline, Outcome outcome) {
    if (replica.status().role() != RoleType.LEADER) {
      outcome.onResult(null);
    } else if (clock.getAsLong() - deadline >= 0) {
      outcome.onError(KvError.TIMED_OUT);
    } else {
      timer.after(RETRY_MILLIS, () -> awaitSuccessor(deadline, outcome));
    }
  }

  private final class Attempt implements Runnable {
    private final byte[] command;
    private final Outcome outcome;
    private final long deadline = clock.getAsLong() + timeoutNanos;

    /** A proposal if there is a command, otherwise a read. */
    Attempt(byte[] command, Outcome outcome) {
      this.command = command;
      this.outcome = outcome;
    }

    @Override
    public void run() {
      if (command == null) {
        replica.readIndex().whenComplete((index, failure) -> end(null, failure));
      } else {
        replica.propose(command).whenComplete(this::end);
      }
    }

    private void end(Result result, Throwable failure) {
      if (failure == null) {
        count(false);
        outcome.onResult(result);
      } else if (cannotReachLeader(failure)) {
        fail(KvError.NO_LEADER);
      } else if (mayTryAgain(failure) && clock.getAsLong() - deadline < 0) {
        await(this);
      } else if (failure instanceof RefusedException) {
        fail(errorOf(failure));
      } else {
        count(true);
        outcome.onUnknown();
      }
    }

    private void fail(KvError error) {
      count(true);
      outcome.onError(error);
    }

    private void count(boolean hasFailed) {
      if (command != null) {
        pending.decrement();
        failed.add(hasFailed ? 1 : 0);
      }
    }
  }

  private void await(Attempt attempt) {
    boolean isFull;
    boolean isFirst;
    synchronized (waiting) {
      isFull = waiting.size() >= MAX_WAITING;
      isFirst = waiting.isEmpty();
      if (!isFull) {
        waiting.add(attempt);
      }
    }
    if (isFull) {
      attempt.fail(KvError.TOO_MANY_REQUESTS);
    } else if (isFirst) {
      timer.after(RETRY_MILLIS, this::retryAll);
    }
  }

  private void retryAll() {
    List<Attempt> attempts;
    synchronized (waiting) {
      attempts = List.copyOf(waiting);
      waiting.clear();
    }
    attempts.forEach(Attempt::run);
  }

  /**
   * A one-way link, unlike an election, does not pass in a moment: the client should try another
   * member now.
   */
  private static boolean cannotReachLeader(Throwable failure) {
    return failure instanceof RefusedException refused
        && refused.refusal().reason() == Refusal.Reason.NOT_LEADER
        && !refused.refusal().detail().isEmpty();
  }

  /** Whether the request certainly was not taken, and may well be in a moment. */
  private static boolean mayTryAgain(Throwable failure) {
    return failure instanceof RefusedException refused
        && switch (refused.refusal().reason()) {
          case NOT_LEADER,
              NO_LEADER,
              TRANSFERRING,
              LEADER_CHANGED,
              TIMED_OUT,
              NO_COMMIT_IN_TERM,
              CHANGE_PENDING,
              LEARNER_BEHIND,
              RESTORING ->
              true;
          case TOO_MANY_UNCOMMITTED,
              STORAGE_FULL,
              NOT_A_MEMBER,
              OVERLOADED,
              STOPPED,
              TOO_LARGE,
              CONFIGURATION_MISMATCH,
              INVALID_CHANGE ->
              false;
        };
  }

  /** What clients are told of this. */
  public static KvError errorOf(Throwable failure) {
    if (!(failure instanceof RefusedException refused)) {
      return KvError.TIMED_OUT;
    }
    Refusal.Reason reason = refused.refusal().reason();
    return switch (reason) {
      // After all attempts; etcd says no more of why it took so long.
      case NOT_LEADER, NO_LEADER, LEADER_CHANGED, TIMED_OUT, RESTORING -> KvError.TIMED_OUT;
      case TRANSFERRING -> KvError.TRANSFERRING;
      case TOO_MANY_UNCOMMITTED, OVERLOADED -> KvError.TOO_MANY_REQUESTS;
      case STORAGE_FULL -> KvError.NO_SPACE;
      case NOT_A_MEMBER -> KvError.NOT_A_MEMBER;
      case STOPPED -> KvError.STOPPED;
      case TOO_LARGE -> KvError.REQUEST_TOO_LARGE;
      case NO_COMMIT_IN_TERM -> KvError.NO_COMMIT_IN_TERM;
      case CHANGE_PENDING -> KvError.CHANGE_PENDING;
      case CONFIGURATION_MISMATCH -> KvError.CONFIGURATION_MISMATCH;
      case LEARNER_BEHIND -> KvError.LEARNER_NOT_IN_SYNC;
      case INVALID_CHANGE -> KvError.INVALID_CHANGE;
    };
  }
}
