// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.quorum.Quorum;
import dev.balsa.raft.spi.Transport;
import java.util.Arrays;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Which members a valid change of a non-joint configuration needs in order to commit. */
@NullMarked
final class ChangeEffect {
  private final Set<Long> before = new TreeSet<>();
  private final Set<Long> after = new TreeSet<>();
  private final Set<Long> added = new TreeSet<>();

  /** Members that get another address. The old one says nothing about the new one. */
  private final Set<Long> moved = new TreeSet<>();

  ChangeEffect(Membership current, MembershipChange change, Transport transport) {
    Arrays.stream(current.voters().toArray()).forEach(before::add);
    after.addAll(before);
    for (MembershipChange.Step step : change.steps()) {
      if (step instanceof MembershipChange.AddVoter) {
        added.add(step.id());
        after.add(step.id());
      } else if (step instanceof MembershipChange.Promote) {
        after.add(step.id());
      } else if (step instanceof MembershipChange.UpdateContext update) {
        String from = Members.addressOf(current.member(step.id())).strip();
        String to = Members.addressOf(Member.of(step.id(), update.context()));
        if (!transport.normalize(from).equals(to) && !transport.isSameEndpoint(from, to)) {
          moved.add(step.id());
        }
      } else if (!(step instanceof MembershipChange.SetPriority)) {
        after.remove(step.id());
      }
    }
  }

  /** False for a change of learners or notes only, which needs no more than a command does. */
  boolean affectsQuorum() {
    return !after.equals(before) || moved.stream().anyMatch(after::contains);
  }

  /** The members that the change adds as voters. */
  Set<Long> addedVoters() {
    return added;
  }

  /** Whether these members alone could commit the change and whatever follows it. */
  boolean hasQuorum(Set<Long> reachable) {
    Set<Long> usable = new TreeSet<>(reachable);
    // A member that is the only voter before and after the change sends to no address.
    if (after.size() > 1 || !after.equals(before)) {
      usable.removeAll(moved);
    }
    return isMajority(after, usable) && (!isJoint() || isMajority(before, usable));
  }

  /** Whether there would be a quorum once the added voters have caught up as learners. */
  boolean hasQuorumWithAdded(Set<Long> reachable) {
    Set<Long> all = new TreeSet<>(reachable);
    all.addAll(added);
    // The learners are added, and removed again on failure, by the current voters.
    return isMajority(before, reachable) && hasQuorum(all);
  }

  /** Why {@link #hasQuorum} is false. */
  String describeShortage(Set<Long> reachable) {
    Set<Long> usable = new TreeSet<>(reachable);
    usable.removeAll(moved);
    boolean lacksNew = !isMajority(after, usable);
    Set<Long> voters = lacksNew ? after : before;
    usable.retainAll(voters);
    return "the change would leave no reachable quorum: it needs "
        + (voters.size() / 2 + 1)
        + " of the voters "
        + text(voters)
        + ", and only "
        + text(usable)
        + " can be reached"
        + (moved.isEmpty() ? "" : " (not counting " + text(moved) + ", whose address changes)")
        + "; bring the others back or remove them first, or use forceMembershipChange";
  }

  private boolean isJoint() {
    long gone = before.stream().filter(id -> !after.contains(id)).count();
    long come = after.stream().filter(id -> !before.contains(id)).count();
    return gone + come > 1;
  }

  private static boolean isMajority(Set<Long> voters, Set<Long> reachable) {
    return Quorum.of(voters).isMetBy(reachable::contains);
  }

  /** The member that this step adds, or null. */
  static @Nullable Member addedBy(MembershipChange.Step step) {
    if (step instanceof MembershipChange.AddVoter add) {
      return add.member();
    }
    return step instanceof MembershipChange.AddLearner add ? add.member() : null;
  }

  static String text(Collection<Long> ids) {
    return ids.stream().map(MemberId::text).collect(Collectors.joining(", ", "[", "]"));
  }
}
