// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.placement.Zones;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A host's zone, as the reporting host's configuration has it. Its components cannot change. */
@NullMarked
record ZoneReport(long host, String zone) {
  static List<ZoneReport> of(RaftNode<?> node) {
    return Zones.of(node.status().membership()).byHost().entrySet().stream()
        .map(each -> new ZoneReport(each.getKey(), each.getValue()))
        .toList();
  }
}
