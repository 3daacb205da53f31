// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import static dev.balsa.raft.model.GatedFeature.GROUP_DELETION;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.DeletionRefusedException;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.storage.StoredConfigurations;
import java.io.IOException;
import java.util.List;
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
  private boolean mayWriteTombstones;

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

  /**
   * A release at feature level 0 cannot open a log with a tombstone, and all groups share the log.
   * So the first tombstone is refused while it would take away a rollback that is still possible: a
   * group runs at level 0 and none is above. A group that never bound its founders has no level to
   * raise, and does not count.
   */
  void requireFeatureLevel(long id) throws IOException {
    if (mayWriteTombstones) {
      return;
    }
    Long atLevelZero = null;
    for (long stored : context.storage.storedGroups()) {
      for (Membership membership : configurations(stored)) {
        if (GROUP_DELETION.isOn(membership.featureLevel())) {
          mayWriteTombstones = true;
          return;
        }
        if (!membership.members().isEmpty() && membership.isBound()) {
          atLevelZero = stored;
        }
      }
    }
    if (atLevelZero != null && context.storage.deletedGroups().isEmpty()) {
      throw new DeletionRefusedException(
          DeletionRefusedException.Reason.FEATURE_LEVEL_TOO_LOW,
          "deleting group "
              + id
              + " needs feature level "
              + GROUP_DELETION.level()
              + ", because the previous release could not open this log afterwards, and group "
              + atLevelZero
              + " is at level 0; upgrade all members and call raiseFeatureLevel() for one group of this host");
    }
    mayWriteTombstones = true;
  }

  /** The log engine may be asked to recover only a group that does not run. */
  private List<Membership> configurations(long id) throws IOException {
    GroupLoop<?> running = groups.find(id);
    return running == null
        ? StoredConfigurations.of(context.storage.recover(id))
        : List.of(running.membership());
  }
}
