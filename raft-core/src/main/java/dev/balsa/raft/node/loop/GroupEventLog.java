// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.sched.HostLogger;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs one group's elections, leaders and configurations at INFO, each with its cause. The core
 * does not log, so this compares the status before and after an iteration of the loop, and notes
 * the inputs that explain a difference.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class GroupEventLog implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final BooleanSupplier isCorrupt;
  private Status last;

  /** The last configuration that was logged as committed, or found so at the start. */
  private Membership committed;

  /** The last leader known; kept through an election. */
  private long formerLeader;

  /** An input of this iteration that may start an election or depose a leader. */
  private @Nullable Message trigger;

  /** Why the current election began; null if there is none. */
  private @Nullable String electionCause;

  private @Nullable String transferCause;
  private boolean isLeaderGone;

  GroupEventLog(Status status, BooleanSupplier isCorrupt) {
    this.isCorrupt = isCorrupt;
    this.last = status;
    this.committed = isCommitted(status) ? status.membership() : Membership.NONE;
  }

  void onStarted() {
    info(
        "starts in term "
            + last.hardState().term()
            + " with snapshot index "
            + last.snapshotIndex()
            + ", last index "
            + last.last().index()
            + ", "
            + describe(last.membership()));
  }

  @Override
  public void onMessage(Message message) {
    boolean isPreVote = message instanceof RequestVote vote && vote.preVote();
    boolean isNewer = message.term() > last.hardState().term() && !isPreVote;
    if (message instanceof TimeoutNow || (isNewer && trigger == null)) {
      trigger = message;
    }
  }

  /** The leader's port refuses connections. */
  void onLeaderGone() {
    isLeaderGone = true;
  }

  /** The host has begun a leadership transfer. */
  void onTransfer(String cause) {
    transferCause = cause;
  }

  /** Called before the Ready is carried out, so that the log has an event before its effects. */
  void logChanges(Status now) {
    Status before = last;
    last = now;
    if (LOG.isInfoEnabled()) {
      logMembership(before, now);
      logTransfer(before, now);
      if (now.role() != before.role()
          || now.leader() != before.leader()
          || (now.leader() != 0 && now.hardState().term() != before.hardState().term())) {
        logRole(before, now);
      }
    }
    trigger = null;
    transferCause = null;
  }

  // ---------------------------------------------------------------- leadership

  private void logRole(Status before, Status now) {
    long term = now.hardState().term();
    if (before.role() == RoleType.LEADER) {
      info("steps down as leader of term " + before.hardState().term() + ": " + whyDeposed(before));
    }
    if (before.role() == RoleType.CANDIDATE && now.role() == RoleType.PRE_CANDIDATE) {
      electionCause = "the election for term " + term + " had no winner";
    } else if (electionCause == null) {
      electionCause = whyElection(before);
    }
    if (now.role() == RoleType.LEADER) {
      info("becomes leader in term " + term + ": won the election; " + electionCause);
    } else if (now.role() == RoleType.CANDIDATE) {
      info("starts an election for term " + term + ": " + electionCause);
    } else if (now.role() == RoleType.PRE_CANDIDATE) {
      info("starts a pre-vote for term " + (term + 1) + ": " + electionCause);
    } else if (now.leader() != 0) {
      info("follows leader " + MemberId.text(now.leader()) + " in term " + term);
    } else if (before.role() != RoleType.LEADER) {
      info("has no leader in term " + term + ": " + electionCause);
    }
    if (now.leader() != 0) {
      formerLeader = now.leader();
      electionCause = null;
      isLeaderGone = false;
    }
  }

  private String whyElection(Status before) {
    Message cause = trigger;
    if (cause instanceof TimeoutNow) {
      return "leader " + MemberId.text(cause.from()) + " transfers leadership to this member";
    } else if (cause != null) {
      return newerTerm(cause);
    } else if (before.role() == RoleType.LEADER) {
      return "this member stepped down";
    } else if (formerLeader == 0) {
      return "no leader is known since the start";
    }
    return isLeaderGone
        ? "leader " + MemberId.text(formerLeader) + " refuses connections"
        : "no heartbeat from leader "
            + MemberId.text(formerLeader)
            + " within the election timeout";
  }

  private String whyDeposed(Status before) {
    Message cause = trigger;
    if (cause != null && last.hardState().term() > before.hardState().term()) {
      return newerTerm(cause);
    } else if (!last.membership().isVoter(last.self().id())) {
      return "it is no longer a voter";
    }
    if (isCorrupt.getAsBoolean()) {
      return "it needs an entry that is corrupt";
    }
    return last.diskStalled()
        ? "its disk has stalled"
        : "no quorum has answered within the election timeout";
  }

  private static String newerTerm(Message message) {
    String sender = "member " + MemberId.text(message.from());
    if (message instanceof RequestVote vote) {
      String transfer = vote.leadershipTransfer() ? " after a leadership transfer" : "";
      return sender + " campaigns in term " + vote.term() + transfer;
    }
    return sender + " is in term " + message.term();
  }

  private void logTransfer(Status before, Status now) {
    if (now.transferee() != 0 && now.transferee() != before.transferee()) {
      info("transfers leadership to " + MemberId.text(now.transferee()) + ": " + whyTransfer(now));
    } else if (before.transferee() != 0 && now.transferee() == 0 && now.role() == RoleType.LEADER) {
      info("stays leader: " + MemberId.text(before.transferee()) + " did not take over in time");
    }
  }

  private String whyTransfer(Status now) {
    if (transferCause != null) {
      return transferCause;
    } else if (!now.membership().isVoter(now.self().id())) {
      return "it is no longer a voter";
    } else if (now.diskStalled()) {
      return "its disk has stalled";
    }
    return now.storageFull() ? "its disk is full" : "its state machine needs to be restored";
  }

  // ---------------------------------------------------------------- membership

  private void logMembership(Status before, Status now) {
    Membership membership = now.membership();
    boolean isNew = !membership.id().equals(before.membership().id());
    boolean isNewlyCommitted = isCommitted(now) && !membership.id().equals(committed.id());
    if (!isNew && !isNewlyCommitted) {
      return;
    }
    String name = "configuration at index " + membership.id().index();
    if (isNew) {
      String state = isCommitted(now) ? " is committed: " : " takes effect: ";
      info(name + state + describe(membership));
    } else {
      info(name + " is committed");
    }
    if (isNewlyCommitted) {
      committed = membership;
    }
  }

  private static boolean isCommitted(Status status) {
    return status.membership().id().index() <= status.hardState().commit();
  }

  private static String describe(Membership membership) {
    if (membership.members().isEmpty()) {
      return "waiting to be added to the group";
    }
    List<String> parts = new ArrayList<>();
    parts.add("voters " + describe(membership, membership.voters()));
    if (membership.isJoint()) {
      parts.add("outgoing voters " + describe(membership, membership.outgoingVoters()));
    }
    if (!membership.learners().isEmpty()) {
      parts.add("learners " + describe(membership, membership.learners()));
    }
    parts.add("feature level " + membership.featureLevel());
    return String.join(", ", parts);
  }

  private static String describe(Membership membership, IdSet ids) {
    StringJoiner all = new StringJoiner(", ", "[", "]");
    for (long id : ids.toArray()) {
      Member member = membership.member(id);
      all.add(member.memberId() + "=" + Addresses.printable(Members.addressOf(member)));
    }
    return all.toString();
  }

  private void info(String event) {
    LOG.info("member {}: group {}: {}", MemberId.text(last.self().id()), last.group(), event);
  }
}
