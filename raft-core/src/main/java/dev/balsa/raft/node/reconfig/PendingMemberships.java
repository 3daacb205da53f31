// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.request.Endings;
import dev.balsa.raft.node.request.MembershipRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Changes of membership that were asked of this member and appended by it, on their way to being
 * certain. They end as proposals do: their entry is committed, or one of a later term at or before
 * its place is, or nobody can tell.
 *
 * <p>A change of several voters is done when the configuration is committed that ends the joint
 * phase: until then the old voters still decide with the new ones.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
public final class PendingMemberships {
  private final HostContext context;
  private final GroupCore core;
  private final Endings<?> endings;
  private final List<MembershipRequest> waiting = new ArrayList<>();

  public PendingMemberships(HostContext context, GroupCore core, Endings<?> endings) {
    this.context = context;
    this.core = core;
    this.endings = endings;
  }

  public boolean isIdle() {
    return waiting.isEmpty();
  }

  boolean allMatch(Predicate<MembershipRequest> condition) {
    return waiting.stream().allMatch(condition);
  }

  /** The core has answered. */
  void onAnswer(MembershipRequest request, ProposeResult result) {
    if (result.isAccepted()) {
      request.entry = result.first();
      waiting.add(request);
    } else {
      refuse(request, result.refusal());
    }
  }

  /**
   * A single member serves wherever it is started, so a stale address shows only when a second one
   * answers there. A proxy can also explain an address that this member does not listen on.
   */
  private Refusal namingOwnAddress(Refusal refusal) {
    Status status = core.status();
    Membership members = status.membership();
    long self = status.self().id();
    if (!members.isSoleVoter(self)
        || Addresses.isShared(members)
        || status.progress().stream().anyMatch(peer -> peer.match() > 0)) {
      return refusal;
    }
    String own = Members.addressOf(members.member(self));
    String hint =
        "new members answer to %s, the address that the group records for member %s. If that member has moved, correct it first with updateContext, or offline with 'wal set-addresses'"
            .formatted(Addresses.printable(own), MemberId.text(self));
    String detail =
        context.transport.listensOn(own)
            ? refusal.detail() + ". Also, " + hint
            : hint + ". Otherwise: " + refusal.detail();
    return new Refusal(refusal.reason(), refusal.leader(), detail);
  }

  private void refuse(MembershipRequest request, Refusal given) {
    Refusal refusal =
        given.reason() == Refusal.Reason.LEARNER_BEHIND ? namingOwnAddress(given) : given;
    if (request.leftBehind == null) {
      String code = request.lacksQuorum ? RefusedException.NO_REACHABLE_QUORUM : "";
      endings.end(() -> request.fail(new RefusedException(refusal, code)));
    } else {
      // A refusal would promise that nothing has changed.
      endUnknown(request, new RefusedException(refusal).getMessage());
    }
  }

  private void endUnknown(MembershipRequest request, String why) {
    String message = request.leftBehind == null ? why : why + "; " + request.leftBehind;
    context.metrics.outcomesUnknown.add(1);
    endings.end(() -> request.endUnknown(message));
  }

  /** These entries are committed. */
  public void onCommitted(List<Entry> entries) {
    if (waiting.isEmpty()) {
      return;
    }
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      waiting.removeIf(request -> isSettled(request, entry));
    }
  }

  /** Whether this committed entry decides what becomes of the request; tells it if so. */
  private boolean isSettled(MembershipRequest request, Entry entry) {
    if (entry.term() > request.entry.term() && entry.index() <= request.entry.index()) {
      // The terms of a log never fall, so no log that holds this one holds the request's.
      Refusal refusal = new Refusal(Refusal.Reason.LEADER_CHANGED, core.status().leader());
      refuse(request, refusal);
      return true;
    }
    if (entry.type() != EntryType.CONFIGURATION || entry.index() < request.entry.index()) {
      return false;
    }
    Membership membership = MembershipCodec.decode(entry.id(), entry.data());
    if (membership.isJoint() && membership.autoLeave()) {
      return false;
    }
    endings.end(() -> request.succeed(membership));
    return true;
  }

  /** A snapshot takes the place of everything up to {@code index}. */
  public void onRestored(long index) {
    endUnknown(request -> request.entry.index() <= index, "a snapshot covers the change");
  }

  /** One tick has passed. */
  public void onTick(long now) {
    endUnknown(request -> request.deadline <= now, "the change is not known committed in time");
  }

  /** The node stops: ends all. */
  public void stop() {
    endUnknown(request -> true, "the node stopped before the change was committed here");
  }

  private void endUnknown(Predicate<MembershipRequest> which, String why) {
    waiting.removeIf(
        request -> {
          boolean ends = which.test(request);
          if (ends) {
            endUnknown(request, why);
          }
          return ends;
        });
  }
}
