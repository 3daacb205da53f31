// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.EstablishedGroups;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.request.FoundingOrder;
import dev.balsa.raft.node.sched.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The calls of {@code RaftNode.found} that are in progress in one group. They are never stored: an
 * order that outlived its call could found the cluster again after a disk loss.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class FoundingOrders {
  private record Open(FoundingOrder order, long givenAtNanos) {}

  private final HostContext context;
  private final GroupHandle group;
  private final long foundingId;
  private final long startedAtNanos;
  private final Duration dialTime;
  private final List<Open> open = new ArrayList<>();

  FoundingOrders(HostContext context, GroupHandle group, long foundingId) {
    this.context = context;
    this.group = group;
    this.foundingId = foundingId;
    this.startedAtNanos = context.clock.nanoTime();
    Duration election = context.options.tick().multipliedBy(context.options.electionTicks());
    this.dialTime = context.transport.maxRedialDelay().plus(election);
  }

  void add(FoundingOrder order, Status status) {
    if (EstablishedGroups.hasHadLeader(status) || isClusterKnown()) {
      end(order, ended -> ended.succeed(false));
    } else if (!status.membership().isVoter(status.self().id())) {
      refuse(order, "this member joins a cluster, and founds none; give the order to a founder");
    } else {
      open.add(new Open(order, context.clock.nanoTime()));
    }
  }

  boolean isEmpty() {
    return open.isEmpty();
  }

  /**
   * Whether the member may campaign. A founder whose disk was lost knows no member that has joined
   * since, so those must have had the time to dial it.
   */
  boolean isInForce() {
    return !open.isEmpty() && context.clock.nanoTime() - startedAtNanos >= dialTime.toNanos();
  }

  /** Whether a peer has shown that the cluster has run with another directory of this member. */
  private boolean isClusterKnown() {
    return context.directory.state().isReplacement() || context.directory.state().refusal() != null;
  }

  /** Ends the orders that have succeeded, were abandoned, or whose time is over. */
  void settle(Status status, boolean isFounded) {
    open.removeIf(each -> maybeEnd(each, status, isFounded));
  }

  private boolean maybeEnd(Open each, Status status, boolean isFounded) {
    FoundingOrder order = each.order;
    if (isFounded || isClusterKnown() || order.isAbandoned()) {
      boolean isOwn = isFounded && status.membership().founding().id() == foundingId;
      end(order, ended -> ended.succeed(isOwn));
    } else if (context.clock.nanoTime() - each.givenAtNanos < order.timeoutNanos) {
      return false;
    } else if (EstablishedGroups.hasHadLeader(status)) {
      String why = "a first leader was elected, but has not committed yet; wait, and check status";
      end(order, ended -> ended.endUnknown(why));
    } else {
      refuse(order, "nothing was founded, and the order has ended: " + obstacle(status));
    }
    return true;
  }

  private String obstacle(Status status) {
    if (!isInForce()) {
      return "it waits %s ms after the start for members of an existing cluster; repeat it with a longer timeout"
          .formatted(dialTime.toMillis());
    }
    Membership founders = status.membership();
    List<String> unreachable =
        founders.members().stream()
            .map(Member::id)
            .filter(id -> id != status.self().id() && !context.transport.isReachable(id))
            .map(MemberId::text)
            .toList();
    return "all of members %s must run, with the same founders and on new directories (unreachable: %s); then repeat it"
        .formatted(founders.voters(), unreachable);
  }

  void stop() {
    String why = "the node stopped during the order; check status after its start";
    open.forEach(each -> end(each.order, ended -> ended.endUnknown(why)));
    open.clear();
  }

  private void refuse(FoundingOrder order, String why) {
    end(order, ended -> ended.refuse(new Refusal(Refusal.Reason.INVALID_CHANGE, 0, why)));
  }

  private void end(FoundingOrder order, Consumer<FoundingOrder> ending) {
    group.applies().add(Task.of(() -> ending.accept(order)));
  }
}
