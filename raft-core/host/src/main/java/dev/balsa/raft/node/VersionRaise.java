// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.control.MemberPolls;
import dev.balsa.raft.spi.MachineControl;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link RaftNode#raiseApplicationVersion}: catches up, polls the members, and
 * proposes.
 *
 * <p><b>Threads.</b> Each step is started by the one before.
 */
@NullMarked
record VersionRaise(
    RaftNode<?> node,
    GroupHandle group,
    MemberPolls polls,
    NodeOptions options,
    int version,
    CompletableFuture<@Nullable Void> result) {
  void start() {
    Poll<MemberPolls.Answer> poll =
        polls.open(node.clock().epochMillis()).schedule(0, 1, options.electionTicks());
    var unused = result.whenComplete((done, failure) -> poll.close());
    then(node.readIndex(), () -> check(poll, 0));
  }

  /** {@code ticks} counts from the first check. */
  private void check(Poll<MemberPolls.Answer> poll, long ticks) {
    Status status = node.status();
    String obstacle = obstacle(status, poll);
    if (polls.control().version() >= version) {
      result.complete(null);
    } else if (obstacle.isEmpty()) {
      then(node.proposeNoCopy(polls.control().versionEntry(version)), () -> result.complete(null));
    } else if (poll.isOverdue(ticks)) {
      boolean isUnsupported =
          poll.answers.values().stream().anyMatch(answer -> answer.supportedVersion() < version);
      result.completeExceptionally(
          new RefusedException(
              new Refusal(
                  Refusal.Reason.INVALID_CHANGE,
                  status.leader(),
                  "cannot raise the application version to " + version + ": " + obstacle),
              isUnsupported ? RefusedException.UNSUPPORTED_VERSION : ""));
    } else {
      if (status.membership().featureLevel() >= MachineControl.FEATURE_LEVEL) {
        group.post(() -> poll.ask(status.membership(), ticks));
      }
      then(node.after(options.tick()), () -> check(poll, ticks + 1));
    }
  }

  /** Empty if there is none. A member that cannot run the version would stop at the entry. */
  private String obstacle(Status status, Poll<MemberPolls.Answer> poll) {
    Membership members = status.membership();
    if (members.featureLevel() < MachineControl.FEATURE_LEVEL) {
      return "it needs feature level %s, and the group is at level %s; call raiseFeatureLevel() first"
          .formatted(MachineControl.FEATURE_LEVEL, members.featureLevel());
    }
    if (members.id().index() > status.hardState().commit()) {
      return "a membership change is in progress; try again";
    }
    List<String> problems = new ArrayList<>();
    for (Member member : members.members()) {
      MemberPolls.Answer answer = poll.answers.get(member.id());
      if (answer == null || answer.supportedVersion() < version) {
        problems.add(
            "member "
                + MemberId.text(member.id())
                + (answer == null
                    ? " does not answer"
                    : " supports only version " + answer.supportedVersion()));
      }
    }
    return problems.isEmpty()
        ? ""
        : String.join(", ", problems) + "; upgrade and start, or remove, each of them";
  }

  private void then(CompletableFuture<?> step, Runnable next) {
    var unused =
        step.whenComplete(
            (value, failure) -> {
              if (failure == null) {
                next.run();
              } else {
                result.completeExceptionally(failure);
              }
            });
  }
}
