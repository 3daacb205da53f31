// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import static dev.balsa.compatibility.consumer.Requests.number;
import static dev.balsa.compatibility.consumer.Requests.ok;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.SessionLimits;
import java.util.Set;

/** The requests of {@link ShardHost} to one replica. Their second word is the group. */
final class GroupRequests {
  private GroupRequests() {}

  static Object answer(RaftNode<?> node, String[] words) {
    return switch (words[0]) {
      case "leader" -> node.status().leader();
      case "transfer" -> ok(node.transferLeadership(number(words, 2)));
      case "snapshot" -> ok(node.takeSnapshot());
      case "hears" ->
          node.status().progress().stream()
              .anyMatch(peer -> peer.id() == number(words, 2) && peer.active());
      case "leases" -> {
        node.setLeaseReads(LeaseReads.ofMillis(200));
        yield node.status().membership().leaseReads().equals(LeaseReads.ofMillis(200));
      }
      case "halted" -> node.haltedEntry().map(HaltedEntry::index).orElse(0L);
      case "skip" -> ok(node.skipEntry(number(words, 2), Set.of()));
      case "check" -> {
        StateCheck check = node.checkState().join();
        yield check.verdict() + " " + check.replicas().get(0).stateHash();
      }
      case "undecided" -> node.read(RunningNode.of(node)::undecidedMembers).join();
      case "level" -> current(node).featureLevel();
      case "recoveries" -> Founding.generationOf(current(node).founding().index());
      case "branch" -> describe(current(node).branch());
      case "session-bytes" ->
          node.read(() -> SessionLimits.of(node).orElseThrow().maxBytes()).join();
      case "settings" -> {
        Membership membership = current(node);
        yield "%s %s version %s"
            .formatted(membership.founding(), membership.leaseReads(), node.applicationVersion());
      }
      case "group-settings" -> {
        GroupSettings settings = node.read(() -> GroupSettings.of(node)).join();
        yield "recorded=%s strict=%s schema=%s"
            .formatted(settings.isRecorded(), settings.isStrict(), settings.schemaSteps());
      }
      default -> throw new IllegalArgumentException("unknown request: " + words[0]);
    };
  }

  private static Membership current(RaftNode<?> node) {
    node.read(() -> true).join();
    return node.status().membership();
  }

  private static String describe(Membership.Branch branch) {
    return "term=%s index=%s absent=%s epochs=%s"
        .formatted(
            branch.last().term(),
            branch.last().index(),
            branch.absentVoters(),
            branch.bootEpochs());
  }
}
