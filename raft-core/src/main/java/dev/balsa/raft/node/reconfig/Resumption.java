// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.context.Withdrawals;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Accompanies a withdrawn replica from its {@link Withdrawals.Permit} until its log covers all that
 * it may have forgotten.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class Resumption {
  /** After how many election timeouts without a leader the logs are compared again. */
  private static final int PATIENCE = 20;

  private final Withdrawals.Permit permit;
  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private long leaderSeenAt;

  /** An entry of the permit's term or later; null until the log has one. */
  private @Nullable EntryId fresh;

  Resumption(HostContext context, GroupHandle group, GroupCore core, Withdrawals.Permit permit) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.permit = permit;
    this.leaderSeenAt = group.ticks();
    if (!context.directory.hasFinding()) {
      context.repairs.finish(
          RepairStatus.ALL_GROUPS,
          RepairStatus.Kind.STATE,
          "the log stays in use, and each group resumes by itself");
    }
    context.repairs.report(
        RepairStatus.of(
            group.id(),
            RepairStatus.Kind.STATE,
            RepairStatus.Phase.REPAIRING,
            "the replica resumes in term " + permit.term()));
    Tombstone deleted = context.storage.tombstone(group.id());
    core.resume(
        permit.term(),
        deleted == null || permit.floor().isAtLeast(deleted.last())
            ? permit.floor()
            : deleted.last());
    // A sole voter resumes with such a database only as the source of a recovery.
    if (context.directory.databaseIndex(group.id()) > 0
        && !context.directory.isSoleVoter(core.status())) {
      group
          .health()
          .stateFence()
          .discard(new StateFence.Reason(false, "the database is ahead of the log"));
    }
  }

  /** Asks a leader that addresses another directory of this member to bind this one again. */
  boolean intercept(Message message) {
    // Were the log to pass a database of another history, a restart would use that database.
    if (context.directory.databaseIndex(group.id()) > 0
        && group.health().stateFence().isDiscardUnrecorded()) {
      return true;
    }
    MemberId addressed = message.route().to();
    if (addressed.matches(context.identity.member())
        || !(message instanceof Heartbeat || message instanceof AppendEntries)) {
      return false;
    }
    Route back = new Route(context.identity.member(), message.route().from());
    context.transport.send(
        group.id(),
        new Replacement(back, message.term(), Replacement.Kind.REQUEST, addressed.incarnation()));
    context.transport.flush();
    return true;
  }

  /** Returns whether the replica is intact again. */
  boolean advance() {
    Status status = core.status();
    if (status.leader() != 0) {
      leaderSeenAt = group.ticks();
    } else if (group.ticks() - leaderSeenAt > (long) PATIENCE * context.options.electionTicks()) {
      // The floor may be an entry that its only holder has lost in a crash.
      context.directory.withdrawals().revoke(group.id(), permit);
    }
    if (status.last().term() < permit.term()) {
      return false;
    }
    if (fresh == null || fresh.term() != status.last().term()) {
      fresh = status.last();
    }
    // Leader Completeness: all that was ever committed precedes that entry.
    if (Math.min(status.hardState().commit(), status.durableIndex()) < fresh.index()
        || !status.membership().binds(status.self())) {
      return false;
    }
    context.directory.onDatabaseAhead(group.id(), 0);
    context.directory.withdrawals().onCaughtUp(group.id(), permit);
    context.repairs.finish(
        group.id(), RepairStatus.Kind.STATE, "the replica has resumed and caught up");
    return true;
  }
}
