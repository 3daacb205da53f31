// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;

/** The requests of {@link ServiceProgram} about repairs. */
final class RepairRequests {
  private RepairRequests() {}

  static Object answer(RaftNode<?> node, String[] words) {
    RaftHost host = node.host();
    return switch (words[0]) {
      case "repairs" ->
          node.repairs().stream().map(each -> each.kind() + " " + each.phase()).toList();
      case "recover" -> {
        host.planRecovery(node.group(), 0).thenCompose(host::recover).join();
        yield "ok";
      }
      default -> throw new IllegalArgumentException("unknown request " + words[0]);
    };
  }
}
