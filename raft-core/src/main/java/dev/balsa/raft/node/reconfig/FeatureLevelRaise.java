// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.request.MembershipRequest;
import dev.balsa.raft.node.request.Refusals;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Raises a group's feature level once every member, learners included, reports support. */
@NullMarked
final class FeatureLevelRaise extends CheckedRequest {
  private final int level;

  FeatureLevelRaise(Scope scope, MembershipRequest request, long now) {
    super(scope, request, now);
    this.level = request.featureLevel;
  }

  @Override
  void advance(Status status, long now) {
    Membership current = status.membership();
    if (current.featureLevel() >= level) {
      if (current.id().index() <= status.hardState().commit()) {
        succeed(current);
      } else if (now >= request.deadline) {
        refuse(Refusals.timedOut(context.options, status.leader()));
      }
      return;
    }
    List<String> obstacles = obstacles(current, reachable(status));
    if (obstacles.isEmpty()) {
      ProposeResult result = core.raiseFeatureLevel(level);
      if (result.isAccepted() || !isTransient(result.refusal()) || now >= request.deadline) {
        finish(result);
      }
    } else if (areAnswersDue(now)) {
      refuse(
          invalid(
              "feature level "
                  + level
                  + " needs every member: "
                  + String.join(", ", obstacles)
                  + "; upgrade, start or remove them first"));
    }
  }

  private List<String> obstacles(Membership current, Set<Long> reachable) {
    List<String> obstacles = new ArrayList<>();
    for (Member member : current.members()) {
      boolean isSelf = member.id() == context.identity.member().id();
      String name = "member " + MemberId.text(member.id());
      int supported = isSelf ? context.maxFeatureLevel : reports.featureLevel(member.id());
      if (!isSelf && !reachable.contains(member.id())) {
        // Its last report does not count: it may be down because it is being rolled back.
        obstacles.add(name + " is not reachable");
      } else if (supported < 0) {
        obstacles.add(name + " has a transport that reports no level");
      } else if (supported < level) {
        obstacles.add(name + " supports level " + supported);
      }
    }
    return obstacles;
  }
}
