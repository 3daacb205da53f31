// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import static dev.balsa.raft.model.GatedFeature.CHECKPOINTS;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.EstablishedGroups;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.PeerDirectory;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the feature level of a new group: the highest that ends no founder's rollback. A founder
 * counts with the level of its {@linkplain EstablishedGroups established groups}, and one that has
 * none with the highest that it supports.
 *
 * <p><b>Threads.</b> The one that starts the group, then the loop's alone.
 */
@NullMarked
public final class FoundingLevel implements GroupPart {
  private final HostContext context;
  private final PeerDirectory peers;
  private final GroupCore core;
  private Membership membership;

  public FoundingLevel(HostContext context, PeerDirectory peers, GroupCore core, Status atStart) {
    this.context = context;
    this.peers = peers;
    this.core = core;
    this.membership = atStart.membership();
    context.established.record(membership);
    choose();
  }

  @Override
  public void onStatus(Status status) {
    if (!status.membership().id().equals(membership.id()) || membership.members().isEmpty()) {
      membership = status.membership();
      context.established.record(membership);
    }
  }

  @Override
  public boolean intercept(Message message) {
    if (message instanceof RequestVote && isNew()) {
      // The notice precedes the vote, so the winner knows this host's level when it chooses.
      peers.ownRun().repeatNotice(List.of(message.from()));
    } else if (message instanceof RequestVoteResponse) {
      choose();
    }
    return false;
  }

  private boolean isNew() {
    return membership.id().index() == 0;
  }

  private void choose() {
    if (isNew()) {
      int shared = membership.members().stream().mapToInt(this::levelOf).min().orElse(0);
      core.setFoundingFeatureLevel(Math.max(context.lowestFeatureLevel, isRestored() ? 0 : shared));
    }
  }

  /**
   * A group from a backup keeps its level, and with it a rollback. The only other log that begins
   * at such an index is an import, which has one member and at most level 1.
   */
  private boolean isRestored() {
    return Founding.generationOf(core.status().snapshotIndex()) > 0
        && (membership.members().size() > 1 || membership.featureLevel() > CHECKPOINTS.level());
  }

  /** Negative if nothing is known of this founder. */
  private int levelOf(Member founder) {
    long id = founder.id();
    boolean isSelf = id == context.identity.member().id();
    int supported = isSelf ? context.maxFeatureLevel : peers.reports().featureLevel(id);
    int used =
        isSelf
            ? context.established.ownLevel()
            : context.established.levelOf(new MemberId(id, peers.reports().incarnation(id)));
    if (used == EstablishedGroups.NONE) {
      return supported;
    }
    return supported < 0 ? used : Math.min(used, supported);
  }
}
