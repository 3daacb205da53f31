// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Adds a learner, or corrects the addresses with which a member was added. Safe for any thread.
 *
 * <p>A correction is valid only for the configuration that it was planned on. The leader can
 * replace that configuration at any time, for example when the new member first answers. The caller
 * named no configuration, so the correction is then planned again.
 */
@NullMarked
final class MemberAddition {
  private static final int MAX_ATTEMPTS = 10;

  private MemberAddition() {}

  /** Plans the first attempt on {@code seen}, which may be out of date. */
  static CompletableFuture<Membership> run(RaftNode<?> node, Member member, Membership seen) {
    return attempt(node, member, seen, 1);
  }

  private static CompletableFuture<Membership> attempt(
      RaftNode<?> node, Member member, Membership seen, int number) {
    return node.changeMembership(plan(member, seen))
        .exceptionallyCompose(
            failure ->
                number < MAX_ATTEMPTS && isOutdated(failure)
                    ? attempt(node, member, node.status().membership(), number + 1)
                    : CompletableFuture.failedFuture(failure));
  }

  private static boolean isOutdated(Throwable failure) {
    return RaftException.from(failure) instanceof RefusedException refused
        && refused.refusal().reason() == Refusal.Reason.CONFIGURATION_MISMATCH;
  }

  private static MembershipChange plan(Member member, Membership members) {
    Member known = members.member(member.id());
    MembershipChange none = MembershipChange.none();
    if (known == null || known.context().equals(member.context())) {
      return none.addLearner(member);
    } else if (known.memberId().incarnation() == 0 && !members.isVoter(member.id())) {
      // It has never answered, so no live member is cut off.
      return none.updateContext(member.id(), member.context()).expecting(members.id());
    }
    // A mistyped id would come with another peer address.
    Optional<String> client = member.clientAddress();
    return Members.addressOf(known).equals(Members.addressOf(member))
            && client.isPresent()
            && !client.equals(known.clientAddress())
        ? none.updateClientAddress(members, member.id(), client.get())
        : none.addLearner(member);
  }
}
