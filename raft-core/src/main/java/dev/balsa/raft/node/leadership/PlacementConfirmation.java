// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.Request;
import dev.balsa.raft.node.sched.Task;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps calls from a shard's replica that has started, until its placement is confirmed. The shard
 * may have been moved, recovered or restored while its host was down. Its old replicas can still
 * elect a leader among themselves, and would then serve old data and acknowledge writes that the
 * shard never gets.
 *
 * <p>The host's catalog {@linkplain #confirm confirms} the replica, and so does a confirmed leader
 * that it follows. An unconfirmed follower therefore asks its leader. An unconfirmed leader asks
 * its followers, so that {@link LeaderPlacement} can transfer leadership to a confirmed one. A
 * release that does not know the question gives no answer, and so confirms no replica.
 *
 * <p>Commands and reads wait here for up to a request timeout, because an ordinary restart is
 * confirmed as soon as there is a leader. They keep their places in the group's gates, which bound
 * them. A peer's forwarded calls do not wait: that peer has checked its own placement.
 *
 * <p>Local reads wait too, and so do calls on the node that {@code onStart} receives. An
 * unconfirmed leader gets no {@code onLeaderReady}, and runs no deadline. A backup of one shard
 * first waits a request timeout for the catalog, and then holds what the unconfirmed replicas have.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #isOverdue}. Times are in ticks.
 */
@NullMarked
public final class PlacementConfirmation implements GroupPart {
  /** As long as a replica that has just started may take to find a leader. */
  private static final int OVERDUE_TIMEOUTS = 5;

  private record Held(Request<?> request, long deadline) {}

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final MemberQueries queries;
  private final LeaderTerm term;
  private final Consumer<Request<?>> resubmit;
  private final long overdueAtNanos;

  /** In the order of their arrival, and so of their deadlines. */
  private final Queue<Held> held = new ArrayDeque<>();

  /** Open while this replica is unconfirmed and knows a leader. Each leader gets a new one. */
  private @Nullable Poll<byte[]> poll;

  private long askAt = NEVER;

  /** {@code resubmit} takes the calls that have waited, once the placement is confirmed. */
  public PlacementConfirmation(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      MemberQueries queries,
      LeaderTerm term,
      Consumer<Request<?>> resubmit) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.queries = queries;
    this.term = term;
    this.resubmit = resubmit;
    this.overdueAtNanos =
        context.clock.nanoTime()
            + context.options.tick().toNanos() * context.options.electionTicks() * OVERDUE_TIMEOUTS;
    queries.answer(
        Topics.PLACEMENT,
        (from, question, reply) -> {
          if (!isUnconfirmed() && core.status().membership().contains(from)) {
            reply.accept(encodedTerm());
          }
        });
  }

  private boolean isUnconfirmed() {
    return group.health().isUnconfirmed();
  }

  /** Whether it has been unconfirmed for so long that clients should move on. For any thread. */
  public boolean isOverdue() {
    return isUnconfirmed() && context.clock.nanoTime() - overdueAtNanos >= 0;
  }

  /** Lets the replica take calls, for as long as it runs. */
  public void confirm() {
    if (isUnconfirmed()) {
      group.health().confirm();
      closePoll();
      term.onSuspended(false);
      group.touch();
    }
  }

  // ---------------------------------------------------------------- calls

  /** Takes a request that must not reach the replica yet; returns whether it has. */
  public boolean maybeHold(Request<?> request) {
    Use use = hasWork() ? useOf(request) : null;
    if (use == null) {
      return false;
    }
    Refusal obstacle = group.refusalOf(use);
    if (obstacle == null && group.condition().has(Limit.SUPERSEDED)) {
      // It already knows that the shard has gone on without it, so waiting would not help.
      obstacle = group.health().refusal(Limit.SUPERSEDED, 0);
    }
    if (obstacle == null) {
      held.add(new Held(request, group.ticks() + HostSettings.requestTicks(context.options)));
    } else {
      refuse(request, obstacle);
    }
    return true;
  }

  /** Null for a backup and for the operator's requests, which must work without the catalog. */
  private static @Nullable Use useOf(Request<?> request) {
    if (request instanceof Read<?> read && !read.isForBackup) {
      return read.isLocal ? Use.LOCAL_READ : Use.READ;
    }
    return request instanceof Proposal ? Use.PROPOSE : null;
  }

  private void refuse(Request<?> request, Refusal refusal) {
    group.applies().add(Task.of(() -> request.refuse(refusal)));
  }

  /** Also true just after the confirmation, so that no new call overtakes those that wait. */
  @Override
  public boolean hasWork() {
    return isUnconfirmed() || !held.isEmpty();
  }

  @Override
  public void beforeTick() {
    if (poll != null && isConfirmed(core.status().leader())) {
      confirm();
    }
    if (!isUnconfirmed() && !held.isEmpty()) {
      List<Held> released = List.copyOf(held);
      held.clear();
      released.forEach(call -> resubmit.accept(call.request));
      core.invalidateStatus();
    }
  }

  @Override
  public long dueTick() {
    return held.isEmpty() ? askAt : Math.min(askAt, held.element().deadline);
  }

  @Override
  public void onTick(long now) {
    while (!held.isEmpty() && held.element().deadline <= now) {
      Refusal refusal = group.health().refusal(Limit.UNCONFIRMED, 0);
      refuse(held.remove().request, Objects.requireNonNull(refusal));
    }
    if (now >= askAt) {
      ask();
    }
  }

  @Override
  public void stop() {
    closePoll();
    while (!held.isEmpty()) {
      refuse(held.remove().request, new Refusal(Refusal.Reason.STOPPED, 0));
    }
  }

  // ---------------------------------------------------------------- the peers

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    closePoll();
    if (isUnconfirmed() && now.leader() != 0) {
      poll = queries.open(Topics.PLACEMENT, new byte[0]).continuous();
      ask();
    }
  }

  private void ask() {
    askAt = group.ticks() + context.options.heartbeatTicks();
    Poll<byte[]> open = Objects.requireNonNull(poll);
    Status status = core.status();
    status.membership().members().stream()
        .filter(member -> member.id() != status.self().id())
        .filter(member -> status.role() == RoleType.LEADER || member.id() == status.leader())
        .forEach(member -> open.ask(member.memberId()));
  }

  private void closePoll() {
    if (poll != null) {
      poll.close();
    }
    poll = null;
    askAt = NEVER;
  }

  /** Whether this replica is unconfirmed, and that peer has said in this term that it is not. */
  boolean isConfirmed(long peer) {
    // In another term it may no longer be the leader, and would say nothing about this replica.
    return poll != null && Arrays.equals(poll.answers.get(peer), encodedTerm());
  }

  boolean knowsConfirmedPeer() {
    return poll != null && poll.answers.keySet().stream().anyMatch(this::isConfirmed);
  }

  private byte[] encodedTerm() {
    return ByteBuffer.allocate(Long.BYTES).putLong(core.status().hardState().term()).array();
  }
}
