// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.storage.StoredConfigurations;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a replica may be deleted.
 *
 * <p><b>Threads.</b> The log worker's, between submissions.
 */
@NullMarked
final class DeletionRules {

  private final HostContext context;
  private final RunningGroups groups;

  DeletionRules(HostContext context, RunningGroups groups) {
    this.groups = groups;
    this.context = context;
  }

  /** The other members count on a member's copy until its removal is committed. */
  void requireRemoved(long id) throws IOException {
    GroupLoop<?> running = groups.find(id);
    boolean isMember =
        running == null
            ? mayBeMember(context.storage.recover(id))
            : !running.isRemoved() && !running.membership().members().isEmpty();
    if (isMember) {
      throw new DeletionRefusedException(
          DeletionRefusedException.Reason.STILL_A_MEMBER,
          "member "
              + MemberId.text(context.identity.member().id())
              + " is still a member of group "
              + id
              + ", as far as it knows; remove it with changeMembership(...) and wait for onRemoved,"
              + " or use forceDeleteGroup(...)");
    }
  }

  /** Whether the last committed configuration, or a later one, names this member. */
  private boolean mayBeMember(@Nullable RecoveredLog log) {
    if (log == null) {
      return false;
    }
    boolean isNamed = false;
    for (Membership membership : StoredConfigurations.of(log)) {
      Member named = membership.member(context.identity.member().id());
      isNamed &=
          membership.id().index() > Math.max(log.hardState().commit(), log.snapshot().index());
      isNamed |= named != null && named.memberId().matches(context.identity.member());
    }
    return isNamed;
  }
}
