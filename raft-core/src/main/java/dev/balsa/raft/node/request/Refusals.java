// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.sched.RequestGate;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** The refusals that the host makes itself, each with the value, the limit and the remedy. */
@NullMarked
public final class Refusals {
  private Refusals() {}

  public static Refusal tooLarge(NodeOptions options, int bytes, long leader) {
    return new Refusal(
        Reason.TOO_LARGE,
        leader,
        "the command has "
            + bytes
            + " bytes and maxCommandBytes is "
            + options.maxCommandBytes()
            + "; split the command or raise the option on all members");
  }

  public static Refusal overloaded(NodeOptions options, RequestGate gate, long leader) {
    return new Refusal(
        Reason.OVERLOADED,
        leader,
        gate.count()
            + " requests with "
            + gate.bytes()
            + " bytes are unanswered; inboxCapacity is "
            + options.inboxCapacity()
            + " and inboxBytes is "
            + options.inboxBytes()
            + " for all groups together; retry later or raise these options");
  }

  public static Refusal tooManyWaiters(NodeOptions options, RequestGate all, long leader) {
    return new Refusal(
        Reason.OVERLOADED,
        leader,
        all.count()
            + " reads wait for a condition; the limit is inboxCapacity="
            + options.inboxCapacity()
            + " for all groups together, of which no group gets more than it leaves free; cancel"
            + " those that are no longer needed or raise the option");
  }

  public static Refusal conditionNotMet(Duration timeout) {
    return new Refusal(
        Reason.TIMED_OUT,
        0,
        "the condition did not hold within the timeout of " + timeout.toMillis() + " ms");
  }

  static Refusal backlogged(NodeOptions options, long bytes, long leader) {
    return new Refusal(
        Reason.OVERLOADED,
        leader,
        bytes
            + " bytes of this member's commands wait to be committed, so a further one might time out ("
            + timeLimit(options)
            + "); send less, or check the links and disks of the voters");
  }

  public static Refusal timedOut(NodeOptions options, long leader) {
    String cause =
        leader == 0
            ? "no leader is known; check that a majority of the voters is up and connected, and that"
                + " this member was not removed while it was down"
            : "check the connection to the leader and whether this member is catching up";
    return new Refusal(Reason.TIMED_OUT, leader, timeLimit(options) + "; " + cause);
  }

  /** The same, for a member that may not have been admitted yet. */
  static Refusal timedOut(NodeOptions options, Status status) {
    if (status.leader() != 0 || !status.membership().members().isEmpty()) {
      return timedOut(options, status.leader());
    }
    return new Refusal(
        Reason.TIMED_OUT,
        0,
        timeLimit(options)
            + "; this member waits to be admitted. Add it on the group's leader; or, to found a"
            + " new group, call group(id, machine, members) with an unused id");
  }

  public static Refusal indexNotReached(
      NodeOptions options, long index, long applied, long leader) {
    return new Refusal(
        Reason.TIMED_OUT,
        leader,
        "index "
            + index
            + " was not applied in time ("
            + timeLimit(options)
            + "); this member is at index "
            + applied
            + "; check that the index comes from this group, or read at another member");
  }

  public static String timeLimit(NodeOptions options) {
    return "requestTimeout is " + options.requestTimeout().toMillis() + " ms";
  }

  public static Refusal halted(long group, long index) {
    return new Refusal(
        Reason.STOPPED,
        0,
        "group %s is halted at index %s on all members that answer; restart them with corrected code, or skip the entry (group-halted: run 'balsa-admin status', or see docs/4-operate/runbook.md#group-halted)"
            .formatted(group, index));
  }

  public static Refusal removed(Status status) {
    return new Refusal(
        Reason.NOT_A_MEMBER,
        status.leader(),
        "member "
            + MemberId.text(status.self().id())
            + " was removed from group "
            + status.group()
            + "; send the request to a current member, and call stopGroup() or, for a single group, close()");
  }

  public static Refusal notLeaderOf(long term, Status status) {
    return new Refusal(
        Reason.NOT_LEADER,
        status.leader(),
        "this member does not lead term "
            + term
            + " (its role is "
            + status.role()
            + " in term "
            + status.hardState().term()
            + "); wait for onLeaderReady and decide again");
  }

  public static Refusal leaderUnreachable(long leader) {
    return new Refusal(
        Reason.NOT_LEADER,
        leader,
        "this member receives from the leader but cannot reach it; send the request to another"
            + " member");
  }

  /** For a read whose time is over. While the state is being restored, that is the reason. */
  public static Refusal readExpired(NodeOptions options, GroupCore core) {
    long leader = core.status().leader();
    return core.isRestoring()
        ? new Refusal(Refusal.Reason.RESTORING, leader)
        : timedOut(options, core.status());
  }
}
