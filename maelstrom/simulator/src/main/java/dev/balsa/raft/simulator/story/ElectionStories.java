// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.simulator.cluster.MembershipPlan;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import org.jspecify.annotations.NullMarked;

/** Scenarios that lose selected messages around a change of leader. */
@NullMarked
public final class ElectionStories extends Story {

  /** A member reaches a newer term unnoticed, is removed, and then answers the leader. */
  public boolean removedInNewerTerm() {
    SimulatedMember<?> leader = settledLeader();
    if (leader == null || leader.view().membership().voters().size() < 3) {
      return false;
    }
    long id = anyFollower(leader).id();
    long term = leader.view().term();
    drop(
        message ->
            message.from() == id
                && message.term() > term
                && (leader.view().membership().contains(id)
                    || !(message instanceof AppendEntriesResponse)));
    world.operator().keep(id);
    repairLater(() -> world.operator().release(id));
    // The target of a transfer raises its term without a pre-vote.
    leader.ask(() -> leader.node().transferLeadership(id));
    after(world.timeouts(2), () -> remove(id));
    return true;
  }

  private void remove(long id) {
    MembershipPlan plan = plan();
    if (plan != null && plan.voters().contains(id)) {
      plan.remove(id);
      carryOut(plan);
    }
  }

  /**
   * A deposed leader returns with uncommitted entries and gets only empty appends. These match its
   * log without truncating it.
   */
  public void staleSuffix(SimulatedMember<?> leader) {
    Runnable reconnect = NetworkFaults.isolate(world, leader);
    repairLater(reconnect);
    write(leader);
    drop(
        message ->
            message.to() == leader.id()
                && message instanceof AppendEntries append
                && !append.entries().isEmpty());
    requireSuccessor(leader, SOMEDAY, next -> reconnect.run());
  }

  /** The leader's disk stalls, and its transfer of leadership is lost. */
  public boolean stalledTransfer() {
    Runnable end = settled(MemberStories::new, MemberStories::stalledLeader).begin(world, chance);
    if (end == null) {
      return false;
    }
    repairLater(end);
    drop(TimeoutNow.class::isInstance);
    return true;
  }
}
