// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;

/** The requests of {@link ServiceProgram} about repairs. It may use only the API of ffd1af3b. */
final class RepairRequests {
  private RepairRequests() {}

  static Object answer(RaftNode<?> node, String[] words) {
    RaftHost host = node.host();
    return switch (words[0]) {
      case "repairs" ->
          node.repairs().stream().map(each -> each.kind() + " " + each.phase()).toList();
      case "last" -> node.status().last().index();
      case "set-note" -> {
        Member self = node.status().membership().member(node.self().id());
        // The padding makes the entry too long for the copy in its batch's trailer.
        String context = Members.addressOf(self) + "\n" + words[2] + "x".repeat(5_000);
        node.requestMembershipChange(MembershipChange.none().updateContext(self.id(), context))
            .join();
        yield "ok";
      }
      case "recover" -> {
        host.planRecovery(node.group(), 0).thenCompose(host::recover).join();
        yield "ok";
      }
      default -> throw new IllegalArgumentException("unknown request " + words[0]);
    };
  }
}
