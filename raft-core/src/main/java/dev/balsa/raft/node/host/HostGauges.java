// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Meters;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.reconfig.FoundingLevel;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Connects a host's gauges to what they measure. They cost nothing until they are read. */
@NullMarked
final class HostGauges {
  private HostGauges() {}

  static void connect(HostContext context, GroupTable<GroupLoop<?>> groups) {
    Meters meters = context.metrics;
    meters.groups.readFrom(running(groups, group -> true));
    meters.leaders.readFrom(running(groups, group -> group.status().role() == RoleType.LEADER));
    meters.groupsWithoutLeader.readFrom(running(groups, group -> group.status().leader() == 0));
    meters.groupsBelowFeatureLevel.readFrom(
        running(groups, group -> FoundingLevel.isBehind(group.status())));
    meters.requestsPending.readFrom(context.gate::count);
    meters.requestBytesPending.readFrom(context.gate::bytes);
  }

  private static LongSupplier running(
      GroupTable<GroupLoop<?>> groups, Predicate<GroupLoop<?>> which) {
    return () -> groups.all().stream().filter(group -> !group.isOut()).filter(which).count();
  }
}
