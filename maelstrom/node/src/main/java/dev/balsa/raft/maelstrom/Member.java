// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.maelstrom.transport.MaelstromTransport;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.ErrorCode;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.maelstrom.wire.Lines;
import dev.balsa.raft.maelstrom.wire.RequestException;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A running member of the cluster: the real node, log and state machine. */
abstract class Member implements AutoCloseable {
  /** Just under the 5 s that Maelstrom's clients wait for a reply. */
  static final Duration PATIENCE = Duration.ofMillis(4_800);

  /** Starts a member once init has named it. */
  interface Starter {
    Member start(MemberSetup setup) throws IOException;
  }

  final Lines lines;
  final Retries retries = new Retries();
  private final MaelstromTransport transport;
  private final RaftNode<?> raft;
  private volatile boolean isAwaitingFirstLeader;

  Member(MemberSetup setup, RaftNode<?> raft) {
    this.lines = setup.lines();
    this.transport = setup.transport();
    this.raft = raft;
    raft.setLeaseReads(setup.leases());
  }

  /** Parses BALSA_LEASE_MILLIS; null or empty means off. */
  static LeaseReads leaseReads(String millis) {
    if (millis == null || millis.isEmpty()) {
      return LeaseReads.OFF;
    }
    try {
      return LeaseReads.ofMillis(Long.parseLong(millis));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "BALSA_LEASE_MILLIS must be a number from 0 (off) to 10000, but is '"
              + millis
              + "'; try 200",
          e);
    }
  }

  /** Another member said something. */
  void hear(Envelope message) {
    transport.receive(message);
  }

  boolean isAwaitingFirstLeader() {
    return isAwaitingFirstLeader;
  }

  /** Runs {@code then} once a leader has confirmed a read, or after {@code limit}. */
  void afterFirstLeader(Duration limit, Runnable then) {
    isAwaitingFirstLeader = true;
    CompletableFuture<Boolean> ready = new CompletableFuture<>();
    probe(System.nanoTime() + limit.toNanos(), ready);
    ready
        .completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS)
        .thenRun(
            () -> {
              isAwaitingFirstLeader = false;
              then.run();
            });
  }

  private void probe(long deadlineNanos, CompletableFuture<Boolean> ready) {
    raft.readIndex()
        .whenComplete(
            (index, failure) -> {
              if (!Retries.isTransient(failure)
                  || !retries.schedule(deadlineNanos, () -> probe(deadlineNanos, ready))) {
                ready.complete(failure == null);
              }
            });
  }

  /**
   * Starts a client's request, and answers it later. Called by the thread that reads the input.
   *
   * @return false if this member does not answer requests of this type
   */
  abstract boolean maybeServe(Envelope message);

  /**
   * Makes these members learners and all others voters, by one change. Answers when it is
   * committed; asked of the leader.
   */
  void changeLearners(Envelope message, Set<Long> learners) {
    Membership now = raft.status().membership();
    MembershipChange change = MembershipChange.none().expecting(now.id());
    for (var member : now.members()) {
      long id = member.id();
      if (learners.contains(id) != now.learners().contains(id)) {
        change = learners.contains(id) ? change.demote(id) : change.promote(id);
      }
    }
    boolean isChange = !change.steps().isEmpty();
    CompletableFuture<?> done = isChange ? raft.changeMembership(change) : raft.readIndex();
    done.whenComplete(
        (result, failure) ->
            lines.send(
                message.answer(
                    failure == null
                        ? Json.body(message.type() + "_ok").put("changed", isChange)
                        : errorOf(failure, false))));
  }

  /** What was refused, or reads, has changed nothing; all else may have, or may do so yet. */
  static ObjectNode errorOf(Throwable failure, boolean isReadOnly) {
    boolean isDefinite = isReadOnly || !RaftException.from(failure).mayHaveEffect();
    ErrorCode code = isDefinite ? ErrorCode.TEMPORARILY_UNAVAILABLE : ErrorCode.CRASH;
    return new RequestException(code, String.valueOf(failure.getMessage())).toBody();
  }

  /** The feature level of this member's current configuration. */
  int featureLevel() {
    return raft.status().membership().featureLevel();
  }

  /** Completes if the member stops by itself. */
  CompletableFuture<Void> terminated() {
    return raft.terminated();
  }

  @Override
  public void close() {
    raft.close();
  }
}
