// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A disk fills up, and each further group on it gets an entry that fits into no spare segment. The
 * groups' operator stops half of the replicas that report a full disk, so these stop while their
 * writes wait for space.
 */
@NullMarked
public final class HeldBackWrite extends Story {
  /** More than a simulated segment holds. */
  private static final int COMMAND_BYTES = 40 << 10;

  @Override
  boolean tell() {
    SimulatedMember<?> member = world.anyMember(chance);
    List<RaftNode<?>> nodes =
        member.nodes().stream().filter(node -> node.group() != Observed.GROUP).toList();
    if (nodes.isEmpty()) {
      return false;
    }
    member.disk().limitRoom(0);
    repairLater(member.disk()::freeRoom);
    member.run(() -> nodes.forEach(HeldBackWrite::proposeLarge));
    return true;
  }

  /** The session does not exist, so the command is logged and never reaches the state machine. */
  @SuppressWarnings("unchecked") // Further groups run typed machines.
  private static void proposeLarge(RaftNode<?> node) {
    var unused =
        TypedClient.of(Codec.BYTES, (RaftNode<Applied<Long>>) node)
            .withRetryTime(Duration.ZERO)
            .proposeInSession(Long.MAX_VALUE, 1, 0, new byte[COMMAND_BYTES]);
  }
}
