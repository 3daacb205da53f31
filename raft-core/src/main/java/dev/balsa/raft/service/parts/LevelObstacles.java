// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.parts;

import static dev.balsa.raft.model.GatedFeature.RECORDED_FACTS;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.service.control.MachineFacts;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.polls.FactsRecorder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a raise to feature level 9 after which a member would stop serving: one with other facts,
 * or an odd one in a SQL group that has run outside strict mode.
 *
 * <p><b>Threads.</b> Each step is started by the one before.
 */
@NullMarked
final class LevelObstacles {
  private final RunningNode<?> node;
  private final GroupLoop<?> group;
  private final TypedControl control;
  private final Poll<byte[]> poll;

  private LevelObstacles(RunningNode<?> node, FactsRecorder facts) {
    this.node = node;
    this.group = node.loop();
    this.control = TypedControl.find(node).orElseThrow();
    this.poll = facts.open().schedule(0, 1, node.host().options().electionTicks());
  }

  /** Completes if the raise may go on; null if there is nothing to check. */
  static @Nullable CompletableFuture<?> check(RunningNode<?> node, FactsRecorder facts, int level) {
    Status status = node.status();
    if (status.leader() != status.self().id()
        || !RECORDED_FACTS.isOn(level)
        || RECORDED_FACTS.isOn(status.membership().featureLevel())) {
      return null;
    }
    LevelObstacles obstacles = new LevelObstacles(node, facts);
    return obstacles
        .compareFacts(0)
        .whenComplete((done, failure) -> obstacles.poll.close())
        .thenCompose(done -> obstacles.compareStates());
  }

  private CompletableFuture<?> compareFacts(long ticks) {
    Membership members = node.status().membership();
    if (poll.answers.size() < members.members().size() && !poll.isOverdue(ticks)) {
      group.post(() -> poll.ask(members, ticks));
      return node.afterInternal(node.host().options().tick())
          .thenCompose(done -> compareFacts(ticks + 1));
    }
    List<String> silent =
        members.members().stream()
            .filter(member -> !poll.answers.containsKey(member.id()))
            .map(member -> "member " + MemberId.text(member.id()))
            .toList();
    if (!silent.isEmpty()) {
      return refuse(
          "%s does not answer; start or remove each of them".formatted(String.join(", ", silent)));
    }
    MachineFacts facts = control.facts().orElseThrow();
    String differences = facts.differences(poll.answers);
    return differences.isEmpty()
        ? CompletableFuture.completedFuture(true)
        : refuse(
            differences
                + "; start all members with the same (see docs/4-operate/runbook.md#other-facts)");
  }

  private CompletableFuture<?> compareStates() {
    if (!control.settingsControl().hasOldRows()) {
      return CompletableFuture.completedFuture(true);
    }
    return node.checkState()
        .thenCompose(
            check ->
                check.oddMembers().isEmpty()
                    ? CompletableFuture.completedFuture(true)
                    : refuse(
                        "the rows of members %s differ from the majority's, so they would stop serving; first replace them (see docs/4-operate/runbook.md#replicas-differ)"
                            .formatted(check.oddMembers())));
  }

  private CompletableFuture<Boolean> refuse(String why) {
    String detail = "cannot raise the feature level: " + why;
    return CompletableFuture.failedFuture(
        new RefusedException(
            new Refusal(Refusal.Reason.INVALID_CHANGE, node.status().leader(), detail)));
  }
}
