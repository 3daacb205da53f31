// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.calls;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.FetchRequest;
import dev.balsa.raft.model.FirstElection;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.state.NumberSink;
import dev.balsa.raft.testkit.Peer;
import dev.balsa.raft.testkit.TestNode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Calls that a correct host can make at any moment, for each public method of {@link HostedNode}.
 */
final class HostCalls {
  /** One call; {@code method} is the name and the number of parameters, such as "tick/0". */
  record Call(String method, Consumer<HostedNode> action) {}

  private static final RequestId REQUEST = new RequestId(1, 1);
  private static final List<byte[]> COMMANDS = List.of(new byte[] {1});

  /** Nobody, the member itself, two peers, one that may be joining, and an unknown one. */
  private static final long[] IDS = {0, 1, 2, 3, 4, 9};

  private final List<Call> calls = new ArrayList<>();

  private HostCalls() {}

  static List<Call> all() {
    HostCalls all = new HostCalls();
    all.addQueries();
    all.addTime();
    all.addRequests();
    all.addConfigurationChanges();
    all.addCompletions();
    all.addSettings();
    all.addRepairs();
    return all.calls;
  }

  private void add(String method, Consumer<HostedNode> action) {
    calls.add(new Call(method, action));
  }

  private void addQueries() {
    add("copy/0", HostedNode::copy);
    add("encodeState/1", raw -> NumberSink.encodingOf(raw::encodeState));
    add("status/0", HostedNode::status);
    add("hasReady/0", HostedNode::hasReady);
    add("ticksUntilDue/0", HostedNode::ticksUntilDue);
    add("needsClock/0", HostedNode::needsClock);
    add("readLease/0", HostedNode::readLease);
    add("isAbstaining/0", HostedNode::isAbstaining);
    add("hasLostEntries/0", HostedNode::hasLostEntries);
    add("isRefounding/0", HostedNode::isRefounding);
    add("successorFounding/0", HostedNode::successorFounding);
    add("isRestoring/0", HostedNode::isRestoring);
    add("isFetchSuperseded/0", HostedNode::isFetchSuperseded);
    add("snapshotWantedAt/0", HostedNode::snapshotWantedAt);
    add("firstCorruptIndex/0", HostedNode::firstCorruptIndex);
    add("membershipBeforeTorn/0", HostedNode::membershipBeforeTorn);
    add("cachedEntries/1", raw -> raw.cachedEntries(List.of(EntryId.ZERO, raw.status().last())));
    add("isOfOtherFounding/1", raw -> raw.isOfOtherFounding(Peer.of(2, 1).saysTimeoutNow(1)));
    for (long id : IDS) {
      add("formerIncarnation/1", raw -> raw.formerIncarnation(id));
      add("isCaughtUp/1", raw -> raw.isCaughtUp(id));
      add("isRepairing/1", raw -> raw.isRepairing(id));
      add("termOf/1", raw -> raw.termOf(id));
      add("canSnapshotAt/1", raw -> raw.canSnapshotAt(id));
    }
  }

  private void addTime() {
    add("tick/0", HostedNode::tick);
    add("advance/1", raw -> raw.advance(100));
    add("observeClock/1", raw -> raw.observeClock(1_000_000_000));
  }

  private void addRequests() {
    add("step/1", raw -> raw.step(Peer.of(3, 1).beats(7, EntryId.ZERO)));
    add("stepNoCopy/1", raw -> raw.stepNoCopy(Peer.of(2, 1).forwards(1, 1, "a")));
    add("propose/1", raw -> raw.propose(COMMANDS));
    add("proposeNoCopy/1", raw -> raw.proposeNoCopy(COMMANDS));
    add("forward/2", raw -> raw.forward(REQUEST, COMMANDS));
    add("forwardNoCopy/2", raw -> raw.forwardNoCopy(REQUEST, COMMANDS));
    add("readIndex/1", raw -> raw.readIndex(REQUEST));
    add("campaign/0", HostedNode::campaign);
    add("stepDownAndCampaign/0", HostedNode::stepDownAndCampaign);
    add("hastenElection/0", HostedNode::hastenElection);
    for (long id : IDS) {
      add("transferLeadership/1", raw -> raw.transferLeadership(id));
      add("unreachable/1", raw -> raw.unreachable(id));
    }
  }

  private void addConfigurationChanges() {
    MembershipChange none = MembershipChange.none();
    List<MembershipChange> changes = new ArrayList<>(List.of(none));
    for (long id : new long[] {1, 3, 4}) {
      Member member = Member.of(id, "");
      changes.add(none.addVoter(member));
      changes.add(none.addLearner(member));
      changes.add(none.addLearner(member).promote(id));
      changes.add(none.demote(id).promote(id));
      changes.add(none.promote(id));
      changes.add(none.demote(id));
      changes.add(none.remove(id));
      changes.add(none.setPriority(id, 5));
    }
    for (MembershipChange change : changes) {
      add("checkMembership/1", raw -> raw.checkMembership(change));
      add("proposeMembership/1", raw -> raw.proposeMembership(change));
    }
    add("leaveJoint/1", raw -> raw.leaveJoint(null));
    add("leaveJoint/1", raw -> raw.leaveJoint(raw.status().membership().id()));
    add("raiseFeatureLevel/1", raw -> raw.raiseFeatureLevel(0));
    add("raiseFeatureLevel/1", raw -> raw.raiseFeatureLevel(3));
    add("proposeLeaseReads/1", raw -> raw.proposeLeaseReads(LeaseReads.ofMillis(100)));
    add("proposeLeaseReads/1", raw -> raw.proposeLeaseReads(LeaseReads.OFF));
  }

  /** Late and repeated ones; {@link TestNode} makes those that are due. */
  private void addCompletions() {
    SnapshotMetadata unasked = SnapshotMetadata.bootstrap(TestNode.boundVoters(1, 2, 3));
    add("onPersisted/1", raw -> raw.onPersisted(1));
    add("onApplied/1", raw -> raw.onApplied(raw.status().appliedIndex()));
    for (long id : IDS) {
      FetchRequest request = new FetchRequest(id, new IndexRange(1, 1), 100);
      add("onFetched/2", raw -> raw.onFetched(request, List.of()));
    }
    add("onSnapshotReceived/1", raw -> raw.onSnapshotReceived(unasked));
    add("onSnapshotReceived/2", raw -> raw.onSnapshotReceived(unasked.id(), unasked));
    add("onSnapshotFailed/1", raw -> raw.onSnapshotFailed(TestNode.id(1, 9)));
    add("finishRefounding/1", raw -> raw.finishRefounding(unasked));
    add("compact/2", raw -> raw.compact(unasked, 1));
  }

  private void addSettings() {
    add("storageFull/1", raw -> raw.storageFull(true));
    add("setInflightLimits/2", raw -> raw.setInflightLimits(1, 1));
    add("setEntryCacheBytes/1", raw -> raw.setEntryCacheBytes(0));
    add("requireSnapshotForEmptyPeers/0", HostedNode::requireSnapshotForEmptyPeers);
    add("setRecentCommit/1", raw -> raw.setRecentCommit(1));
    add("setFoundingFeatureLevel/1", raw -> raw.setFoundingFeatureLevel(3));
    add("setFoundingId/1", raw -> raw.setFoundingId(77));
    for (FirstElection rule : FirstElection.values()) {
      add("setFirstElection/1", raw -> raw.setFirstElection(rule));
    }
  }

  private void addRepairs() {
    add("restoreFromLeader/0", HostedNode::restoreFromLeader);
    add("onStateLost/0", HostedNode::onStateLost);
    add("setCorruptEntries/2", raw -> raw.setCorruptEntries(List.of(raw.status().last()), true));
    add(
        "setTornEntries/2",
        raw -> {
          raw.setCorruptEntries(List.of(raw.status().last()), true);
          raw.setTornEntries(List.of(raw.status().last()), false);
          raw.campaign();
        });
    add("setForgottenLog/1", raw -> raw.setForgottenLog(TestNode.id(1, 5)));
    add("enableReplacement/0", HostedNode::enableReplacement);
    add("startAsReplacement/1", raw -> raw.startAsReplacement(false));
    add("setSuperseded/1", raw -> raw.setSuperseded(true));
    add("setSuperseded/1", raw -> raw.setSuperseded(false));
    add("withdraw/0", HostedNode::withdraw);
    add("resume/1", raw -> raw.resume(raw.status().hardState().term() + 1));
  }
}
