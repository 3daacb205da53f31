// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.trace.TraceEvent;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Two foundings of a group never mix, and a group is founded again only by members that could not
 * know better. {@link WriteChecker} follows the commands themselves.
 */
@NullMarked
final class FoundingChecker {
  private record Election(long group, long term, long candidate) {}

  private final Fleet fleet;

  /** By group: the founding that applied a command first. */
  private final Map<Long, Founding> real = new TreeMap<>();

  /** First elections in which a volume has voted that a peer had refused. */
  private final Map<Election, TrackedVolume> refusedVoters = new LinkedHashMap<>();

  private long leaders;

  FoundingChecker(Fleet fleet) {
    this.fleet = fleet;
  }

  long leaders() {
    return leaders;
  }

  /** {@link Founding#NONE} until the group has applied a command. */
  Founding real(long group) {
    return real.getOrDefault(group, Founding.NONE);
  }

  boolean isReal(Founding founding) {
    return real.containsValue(founding);
  }

  /** A replica that has applied a command belongs to its founding for good. */
  void onApplied(Replica replica) {
    real.putIfAbsent(replica.group, replica.founding());
    replica.run.volume.foundings.putIfAbsent(replica.group, replica.founding());
    requireOwn(replica, replica.founding(), "applies a command");
  }

  /** The core does this; the replica's view is still that of before. */
  void onTrace(Replica replica, TraceEvent event) {
    if (event instanceof TraceEvent.Received received) {
      onReceived(replica, received.message());
    } else if (event instanceof TraceEvent.Sent sent) {
      onSent(replica, sent.message());
    } else if (event instanceof TraceEvent.RoleChanged now) {
      onRoleChanged(replica, now);
    } else if (event instanceof TraceEvent.Reset reset) {
      requireOwn(replica, reset.snapshot().membership().founding(), "installs a snapshot");
    } else if (event instanceof TraceEvent.Configured now) {
      requireOwn(replica, now.membership().founding(), "takes a configuration");
      if (replica.view.isLeader() && now.membership().id().index() == 1) {
        onFounding(replica, now.membership());
      }
    }
  }

  private void requireOwn(Replica replica, Founding founding, String what) {
    Founding own = replica.run.volume.foundings.getOrDefault(replica.group, founding);
    if (!own.equals(founding)) {
      violated(replica + " belongs to founding " + own + ", and " + what + " of " + founding);
    }
  }

  private void onReceived(Replica replica, Message message) {
    if (isForeign(replica, message)) {
      fleet.marks().on(Situation.FOUNDINGS_MEET);
    } else if (isVote(message) && message.term() == replica.view.term()) {
      replica.votes.add(message.from());
    }
  }

  private static boolean isForeign(Replica replica, Message message) {
    Founding own = replica.run.volume.foundings.get(replica.group);
    return own != null && message.route().isFounded() && !message.route().founding().equals(own);
  }

  private static boolean isVote(Message message) {
    return message instanceof RequestVoteResponse vote && vote.granted() && !vote.preVote();
  }

  private void onSent(Replica replica, Message message) {
    Message cause = replica.cause;
    if (cause != null && cause.from() == message.to() && isForeign(replica, cause)) {
      boolean consents =
          (message instanceof RequestVoteResponse vote && vote.granted())
              || (message instanceof AppendEntriesResponse answer && !answer.rejected())
              || message instanceof HeartbeatResponse
              || message instanceof ReadIndexResponse;
      if (consents) {
        violated(replica + " answers " + cause + " of another founding with " + message);
      }
    }
  }

  private void onRoleChanged(Replica replica, TraceEvent.RoleChanged now) {
    Message cause = replica.cause;
    boolean entersTerm = now.term() > replica.view.term();
    if (cause != null && isForeign(replica, cause)) {
      if ((entersTerm && now.term() == cause.term() && now.role() == RoleType.FOLLOWER)
          || (now.leader() == cause.from() && replica.view.leader() != cause.from())) {
        violated(replica + " follows " + cause + " of another founding");
      }
    }
    if (entersTerm) {
      replica.votes.clear();
    }
    if (now.role() == RoleType.LEADER && !replica.view.isLeader()) {
      leaders++;
    }
    TrackedVolume volume = replica.run.volume;
    boolean votes = now.votedFor() != 0 && (entersTerm || replica.view.votedFor() == 0);
    if (votes && volume.wasRefused && volume.promises.isEmpty()) {
      refusedVoters.put(new Election(replica.group, now.term(), now.votedFor()), volume);
    }
  }

  private void onFounding(Replica leader, Membership first) {
    if (!real(leader.group).isNone()) {
      fleet.marks().on(Situation.FOUNDED_TWICE);
      // A later group is founded twice by a call of group(), which needs no order.
      if (!fleet.orders().isCareless() && leader.group <= fleet.foundingGroups) {
        violated(leader + " founds the group again without an order");
      }
    }
    if (leader.votes.size() + 1 >= first.members().size()) {
      return;
    }
    String what = leader + " founds the group with only the votes of " + leader.votes;
    long self = leader.run.volume.member();
    TrackedVolume refused = refusedVoters.get(new Election(leader.group, leader.view.term(), self));
    if (fleet.has(Feature.ALL_FOUNDERS)) {
      violated(what + ", although all founders are required");
    } else if (refused != null
        && fleet.members().stream().anyMatch(home -> objects(home, leader))) {
      violated(what + ", although a peer had refused " + refused);
    }
  }

  /** Whether this machine holds another cluster's directory, or an earlier founding. */
  private static boolean objects(Site machine, Replica founder) {
    TrackedVolume volume = machine.volume();
    return !volume.cluster().equals(founder.run.volume.cluster())
        || volume.foundings.containsKey(founder.group);
  }

  private void violated(String detail) {
    fleet.violated(Property.FOUNDING, detail);
  }
}
