// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.FetchRequest;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.testkit.TestNode;
import dev.balsa.raft.trace.TraceEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Who replays a trace needs every input, also one that changed nothing. */
class TracedInputsTest {
  private static final SnapshotMetadata START = SnapshotMetadata.bootstrap(TestNode.voters(1, 2));

  private static void heard(Class<? extends TraceEvent> event, Consumer<HostedNode> input) {
    List<TraceEvent> trace = new ArrayList<>();
    RaftConfig config = RaftConfig.builder(TestNode.memberId(1)).build();
    HostedNode node = new HostedNode(config, RecoveredLog.fresh(START), 0, trace::add);
    trace.clear();
    input.accept(node);
    assertThat(trace).hasAtLeastOneElementOfType(event);
  }

  @Test
  void memoryForLessThanNothingIsRefused() {
    assertThatThrownBy(() -> TestNode.member(1, 1).start().raw().setEntryCacheBytes(-1))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("entryCacheBytes");
  }

  @Test
  void theCacheShrinksAlsoWithoutATrace() {
    HostedNode untraced = TestNode.member(1, 1).start().becomeLeader().raw().copy();
    var last = List.of(untraced.status().last());
    assertThat(untraced.cachedEntries(last)).hasSize(1);
    untraced.setEntryCacheBytes(0);
    assertThat(untraced.cachedEntries(last)).isEmpty();
  }

  @Test
  void theOnlyVoterBeginsANewTermAlsoWithoutATrace() {
    HostedNode untraced = TestNode.member(1, 1).start().campaign().raw().copy();
    untraced.stepDownAndCampaign();
    assertThat(untraced.status().hardState().term()).isEqualTo(2);
  }

  @Test
  void everyInputIsHeard() {
    List<byte[]> commands = List.of(new byte[1]);
    RequestId request = new RequestId(1, 1);
    Route route = new Route(TestNode.memberId(2), TestNode.memberId(1));
    heard(TraceEvent.Ticked.class, HostedNode::tick);
    heard(
        TraceEvent.Received.class,
        node -> node.step(new Heartbeat(route, 1, EntryId.ZERO, 0, true)));
    heard(TraceEvent.Proposed.class, node -> node.propose(commands));
    heard(
        TraceEvent.MembershipProposed.class,
        node -> node.proposeMembership(MembershipChange.none().remove(2)));
    heard(TraceEvent.MembershipProposed.class, node -> node.leaveJoint(null));
    heard(TraceEvent.Forwarded.class, node -> node.forward(request, commands));
    heard(TraceEvent.ReadAsked.class, node -> node.readIndex(request));
    heard(TraceEvent.CampaignAsked.class, HostedNode::campaign);
    heard(TraceEvent.CampaignAsked.class, HostedNode::stepDownAndCampaign);
    heard(TraceEvent.TransferAsked.class, node -> node.transferLeadership(2));
    heard(TraceEvent.StorageFull.class, node -> node.storageFull(true));
    heard(TraceEvent.InflightLimits.class, node -> node.setInflightLimits(1, 1));
    heard(TraceEvent.EntryCacheLimit.class, node -> node.setEntryCacheBytes(1));
    heard(TraceEvent.Unreachable.class, node -> node.unreachable(2));
    heard(TraceEvent.ElectionHastened.class, HostedNode::hastenElection);
    heard(TraceEvent.SnapshotAsked.class, HostedNode::restoreFromLeader);
    heard(TraceEvent.SnapshotFetched.class, node -> node.onSnapshotReceived(START));
    heard(TraceEvent.SnapshotAsked.class, HostedNode::onStateLost);
    heard(TraceEvent.SnapshotFetched.class, node -> node.onSnapshotFailed(EntryId.ZERO));
    FetchRequest fetch = new FetchRequest(2, new IndexRange(1, 1), 1);
    heard(TraceEvent.Fetched.class, node -> node.onFetched(fetch, List.of()));
  }
}
