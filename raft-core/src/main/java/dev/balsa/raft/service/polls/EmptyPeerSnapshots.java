// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import static dev.balsa.raft.model.GatedFeature.CHECKPOINTS;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.service.control.MachineFacts;
import dev.balsa.raft.service.control.SettingsControl;
import dev.balsa.raft.service.control.TypedControl;
import org.jspecify.annotations.NullMarked;

/**
 * For a machine that runs its previous release: lets a member with an empty log begin with a
 * checkpoint. The log may begin at a version for which that member has no code, and only a
 * checkpoint names the release that the group runs. The same holds once a group has changed its
 * facts, because the log begins with the old ones.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class EmptyPeerSnapshots implements GroupPart {
  private final GroupCore core;
  private final TypedControl control;
  private final SettingsControl settings;
  private final MachineFacts facts;
  private boolean isOn;

  public EmptyPeerSnapshots(GroupCore core, TypedControl control) {
    this.core = core;
    this.control = control;
    this.settings = control.settingsControl();
    this.facts = control.facts().orElseThrow();
  }

  @Override
  public void beforeInputs() {
    // The founders need the first entries, since there is no state to send yet.
    if (!isOn
        && (control.runsPreviousRelease() || facts.changedAt() > 0)
        && !settings.isNewGroup()
        && canMakeCheckpoints(core.status())) {
      isOn = true;
      core.requireSnapshotForEmptyPeers();
    }
  }

  /** An old group makes none before it has been lifted. */
  private static boolean canMakeCheckpoints(Status status) {
    return CHECKPOINTS.isOn(status.membership().featureLevel())
        && status.membership().id().index() <= status.appliedIndex();
  }
}
