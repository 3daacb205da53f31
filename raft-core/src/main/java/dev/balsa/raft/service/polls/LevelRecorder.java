// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.service.control.SettingsControl;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * On the leader, logs the group's feature level as a command, because a state machine does not see
 * configurations. The entry is appended before the next command or time entry, or when the group is
 * idle.
 *
 * <p>It need not wait for the raise to commit: it follows the raise in this leader's log, so it is
 * never applied without it. Nor does it wait for the lift of an old group, because every member can
 * apply the lowest level. The entries before it keep the rules of their level.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class LevelRecorder implements GroupPart {

  private final GroupCore core;
  private final SettingsControl settings;
  private final int lowestLevel;
  private final Runnable wake;
  private long appendedTerm;
  private int appendedLevel;
  private boolean isDue;
  private boolean leads;

  public LevelRecorder(GroupCore core, SettingsControl settings, int lowestLevel, Runnable wake) {
    this.core = core;
    this.settings = settings;
    this.lowestLevel = lowestLevel;
    this.wake = wake;
    core.beforeProposal(this::appendIfMissing);
  }

  /** A leader checks each forwarded command. */
  @Override
  public boolean hasWork() {
    return leads;
  }

  @Override
  public boolean intercept(Message message) {
    if (message instanceof Propose) {
      var _ = appendIfMissing(); // what makes the core refuse it also refuses the commands
    }
    return false;
  }

  @Override
  public void onStatus(Status status) {
    leads = status.role() == RoleType.LEADER;
    // An entry that is not applied yet may be the one that records the level.
    isDue = status.appliedIndex() == status.last().index() && isMissing(status);
  }

  @Override
  public void beforeTick() {
    if (isDue) {
      isDue = appendIfMissing() != null;
    }
  }

  @Override
  public long dueTick() {
    return isDue ? EACH_TICK : NEVER;
  }

  private int levelOf(Status status) {
    return Math.max(lowestLevel, status.membership().featureLevel());
  }

  private boolean isMissing(Status status) {
    int level = levelOf(status);
    return status.role() == RoleType.LEADER
        && settings.lacksFeatureLevel(level)
        && (appendedTerm != status.hardState().term() || appendedLevel < level);
  }

  @Nullable Refusal appendIfMissing() {
    if (!settings.lacksFeatureLevel(HostSettings.FEATURE_LEVEL) || !isMissing(core.status())) {
      return null;
    }
    Status status = core.status();
    int level = levelOf(status);
    wake.run();
    ProposeResult result = core.proposeUnchecked(List.of(settings.featureLevelEntry(level)));
    if (result.isAccepted()) {
      appendedTerm = status.hardState().term();
      appendedLevel = level;
    }
    return result.refusal();
  }
}
