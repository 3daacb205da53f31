// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.request;

import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.raft.membership.Changer;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.spi.StateMachine;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A cluster of one without a log: what is proposed is applied at once, in the caller's thread. */
public final class LocalReplica implements Replica {
  public static final long MEMBER = 0x77;
  public static final long TERM = 5;

  private final KvMachine machine;

  /** Why everything is refused; null if it is not. */
  public Refusal.Reason refusal;

  String detail = "";

  public Optional<String> snapshotProgress = Optional.empty();

  int refused;
  private long applied;

  /** Whether proposals wait until somebody {@linkplain #commit commits} them. */
  public volatile boolean isStalled;

  /** Those that wait. */
  public final Queue<Stalled> stalled = new ConcurrentLinkedQueue<>();

  public record Stalled(byte[] command, CompletableFuture<Result> outcome) {}

  /** Committed without this member's knowing: applied before the next proposal or fresh read. */
  public final Queue<byte[]> missed = new ConcurrentLinkedQueue<>();

  public RoleType role = RoleType.LEADER;

  /** The configuration in force. */
  public Membership membership =
      Membership.bootstrap(List.of(Member.of(MEMBER, "127.0.0.1:1\nhttp://127.0.0.1:1")));

  /** Who else is heard, and has all of the log. */
  public final TreeSet<Long> active = new TreeSet<>();

  /** Those that have not answered yet since this member began to lead. */
  public final TreeSet<Long> silent = new TreeSet<>();

  /** Those whose disks are full, as the leader hears it; this one among them if its own is. */
  public final TreeSet<Long> full = new TreeSet<>();

  /** Whom leadership was handed to. */
  public long transferee;

  /** How that goes. */
  public CompletableFuture<Void> transfer = CompletableFuture.completedFuture(null);

  public LocalReplica(KvMachine machine) {
    this.machine = machine;
  }

  @Override
  public CompletableFuture<Result> propose(byte[] command) {
    CompletableFuture<Result> future = new CompletableFuture<>();
    if (isStalled) {
      stalled.add(new Stalled(command, future));
      return future;
    }
    if (refusal != null) {
      return refuse();
    }
    catchUp();
    apply(command, future);
    return future;
  }

  private void catchUp() {
    for (byte[] command = missed.poll(); command != null; command = missed.poll()) {
      apply(command, new CompletableFuture<>());
    }
  }

  /** Commits the proposal that has waited longest. */
  public void commit() {
    Stalled next = stalled.remove();
    apply(next.command, next.outcome);
  }

  private synchronized void apply(byte[] command, CompletableFuture<Result> future) {
    long index = ++applied;
    machine.apply(
        new StateMachine.Batch<>() {
          @Override
          public int size() {
            return 1;
          }

          @Override
          public long index(int position) {
            return index;
          }

          @Override
          public byte[] command(int position) {
            return command;
          }

          @Override
          public boolean isAwaited(int position) {
            return true;
          }

          @Override
          public void result(int position, Result result) {
            future.complete(result);
          }
        });
  }

  @Override
  public CompletableFuture<Long> readIndex() {
    if (refusal != null) {
      return refuse();
    }
    catchUp();
    return CompletableFuture.completedFuture(applied);
  }

  @Override
  public CompletableFuture<Membership> changeMembership(MembershipChange change) {
    if (refusal != null) {
      return refuse();
    }
    if (!membership.id().equals(change.expected())) {
      return CompletableFuture.failedFuture(
          new RefusedException(new Refusal(Refusal.Reason.CONFIGURATION_MISMATCH, MEMBER)));
    }
    Changer.Result result = Changer.change(membership, change);
    if (result.isRefused()) {
      return CompletableFuture.failedFuture(
          new RefusedException(new Refusal(result.reason(), MEMBER, result.problem())));
    }
    membership = result.membership().at(new EntryId(TERM, ++applied));
    return CompletableFuture.completedFuture(membership);
  }

  /** Does what a real leader does for learners with {@link Member#autoPromote}. */
  public void promoteCaughtUp() {
    for (Member member : membership.members()) {
      long id = member.id();
      if (member.autoPromote() && membership.learners().contains(id) && progress(id).match() > 0) {
        changeMembership(MembershipChange.none().promote(id).expecting(membership.id()));
      }
    }
  }

  @Override
  public CompletableFuture<Void> transferLeadership(long target) {
    transferee = target;
    return transfer;
  }

  /** The hand-over under way is given up. */
  public void endTransfer(Refusal.Reason reason) {
    transfer.completeExceptionally(new RefusedException(new Refusal(reason, MEMBER)));
  }

  private <T> CompletableFuture<T> refuse() {
    refused++;
    return CompletableFuture.failedFuture(new RefusedException(new Refusal(refusal, 0, detail)));
  }

  @Override
  public Optional<String> snapshotProgress() {
    return snapshotProgress;
  }

  @Override
  public Status status() {
    long leader = refusal == Refusal.Reason.NO_LEADER ? 0 : MEMBER;
    return new Status(
        new MemberId(MEMBER, 1),
        1,
        role,
        leader,
        new HardState(TERM, MEMBER, applied),
        new EntryId(TERM, applied),
        applied,
        applied,
        1,
        0,
        full.contains(MEMBER),
        false,
        0,
        membership,
        membership.members().stream()
            .filter(member -> member.id() != MEMBER)
            .map(member -> progress(member.id()))
            .toList(),
        0,
        "");
  }

  private Status.PeerProgress progress(long id) {
    boolean isActive = active.contains(id);
    long match = isActive && !silent.contains(id) ? applied : 0;
    return new Status.PeerProgress(
        id, "replicate", match, applied + 1, 0, 0, isActive, full.contains(id));
  }
}
