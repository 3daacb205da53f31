// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.ForwardState;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.OutcomeTest;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestContexts;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.trace.TraceEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a leader's answers to forwarded commands mean, whatever it answers. */
class ProposerTest {
  private static final MemberId SELF = new MemberId(1, 100);
  private static final MemberId LEADER = new MemberId(2, 200);

  private final HostContext context =
      TestContexts.of(
          () -> 0,
          TestCluster.disk(1, 100),
          MemoryNetwork.turnedByHand().transport("a"),
          NodeOptions.DEFAULTS,
          NodeListener.NONE);
  private final HostedNode raw =
      new HostedNode(
          RaftConfig.builder(SELF).bootEpoch(1).build(),
          RecoveredLog.fresh(SnapshotMetadata.bootstrap(Members.of("1=a", "2=b").membership())),
          0,
          this::trace);
  private final Endings<Integer> endings = new Endings<>(context, context.applies);
  private final Proposer<Integer> proposer =
      new Proposer<>(context, new GroupCore(raw), endings, 0, () -> this.ticks);

  private long ticks;

  /** The core breaks when it forwards. */
  private boolean isBroken;

  private void trace(TraceEvent event) {
    if (isBroken && event instanceof TraceEvent.Forwarded) {
      throw new AssertionError("broken on purpose");
    }
  }

  @BeforeEach
  void followALeader() {
    context.transport.addPeer(LEADER.id(), "b");
    raw.step(new Heartbeat(new Route(LEADER, SELF), 3, EntryId.ZERO, 0, true));
    raw.ready();
  }

  private CompletableFuture<Integer> propose(int... command) {
    CompletableFuture<Integer> future = add(50, command);
    proposer.flush();
    return future;
  }

  private CompletableFuture<Integer> add(long deadline, int... command) {
    CompletableFuture<Integer> future = new CompletableFuture<>();
    byte[] bytes = new byte[command.length];
    for (int i = 0; i < command.length; i++) {
      bytes[i] = (byte) command[i];
    }
    context.gate.maybeEnter(bytes.length);
    Proposal<Integer> proposal = new Proposal<>(context.gate, bytes, future);
    proposal.deadline = deadline;
    proposer.add(proposal);
    return future;
  }

  private long sent() {
    List<Message> messages = raw.ready().messages();
    return messages.stream().filter(Propose.class::isInstance).count();
  }

  private void answer(long sequence, int count, ProposeResult result) {
    proposer.onForwardState(new ForwardState(new RequestId(1, sequence), count, result));
    flush();
  }

  private void flush() {
    proposer.flush();
    endings.flush();
    context.applies.runAll();
  }

  private static ProposeResult refused(Refusal.Reason reason) {
    return ProposeResult.refused(new Refusal(reason, 0));
  }

  /**
   * The answer may be to a copy that the network made, while the leader, as long as it led,
   * appended the first: neither is this certain, nor may the command be sent again.
   */
  @Test
  void aRefusalOfOneThatLedIsNotCertain() {
    Refusal.Reason[] reasons = {
      Refusal.Reason.NOT_LEADER, Refusal.Reason.NO_LEADER, Refusal.Reason.LEADER_CHANGED
    };
    for (int i = 0; i < reasons.length; i++) {
      CompletableFuture<Integer> future = propose();
      assertThat(sent()).isEqualTo(1);
      answer(i + 1, 1, refused(reasons[i]));
      assertThat(OutcomeTest.failure(future)).isInstanceOf(OutcomeUnknownException.class);
      proposer.onTick(1);
      flush();
      assertThat(sent()).isZero();
    }
  }

  /** A leader that says so while it leads has not appended it, and never will. */
  @Test
  void aRefusalOfTheLeaderIsCertain() {
    CompletableFuture<Integer> future = propose();
    answer(1, 1, refused(Refusal.Reason.TOO_MANY_UNCOMMITTED));
    assertThat(OutcomeTest.refusal(future)).isEqualTo(Refusal.Reason.TOO_MANY_UNCOMMITTED);
  }

  @Test
  void commandsThatAReelectedLeaderHasLostAreNoBacklog() {
    CompletableFuture<Integer> lost = propose(new int[8 << 10]);
    assertThat(sent()).isEqualTo(1);
    answer(1, 1, ProposeResult.accepted(new EntryId(3, 9)));
    proposer.onCommitted(List.of(Entry.noOp(new EntryId(4, 5))));
    ticks = 1000;

    CompletableFuture<Integer> next = propose();
    flush();
    assertThat(OutcomeTest.refusal(lost)).isEqualTo(Refusal.Reason.LEADER_CHANGED);
    assertThat(next).isNotDone();
    assertThat(sent()).isEqualTo(1);
  }

  @Test
  void aCommandRefusedDuringATransferIsSentAgainUnderANewNumber() {
    CompletableFuture<Integer> future = propose();
    assertThat(sent()).isEqualTo(1);
    answer(1, 1, refused(Refusal.Reason.TRANSFERRING));
    assertThat(future).isNotDone();
    assertThat(sent()).isZero();
    proposer.onTick(1);
    flush();
    Propose again = (Propose) raw.ready().messages().get(0);
    assertThat(again.first()).isEqualTo(new RequestId(1, 2));
  }

  @Test
  void whatIsRefusedDuringATransferKeepsItsOrder() {
    for (int i = 1; i <= 3; i++) {
      propose(i);
      assertThat(sent()).isEqualTo(1);
    }
    for (int sequence : new int[] {2, 1, 3}) {
      answer(sequence, 1, refused(Refusal.Reason.TRANSFERRING));
    }
    proposer.onTick(1);
    flush();
    Propose again = (Propose) raw.ready().messages().get(0);
    assertThat(again.payloads()).containsExactly(new byte[] {1}, new byte[] {2}, new byte[] {3});
  }

  /** Of two members the one that was restarted with a higher limit may forward more. */
  @Test
  void whatIsTooLargeForTheLeaderTakesNoOtherWithIt() {
    CompletableFuture<Integer> small = add(50, 1);
    CompletableFuture<Integer> large = add(50, 2, 2);
    proposer.flush();
    assertThat(sent()).isEqualTo(1);
    answer(1, 2, refused(Refusal.Reason.TOO_LARGE));
    assertThat(sent()).isEqualTo(1);
    flush();
    assertThat(sent()).as("each by itself").isEqualTo(1);
    answer(3, 1, ProposeResult.accepted(new EntryId(3, 1)));
    answer(4, 1, refused(Refusal.Reason.TOO_LARGE));
    assertThat(small).isNotDone();
    assertThat(OutcomeTest.refusal(large)).isEqualTo(Refusal.Reason.TOO_LARGE);
  }

  /** The one that was too large is not there any more when the answer comes. */
  @Test
  void whatWasSentWithOneThatIsTooLargeIsSentAgainAlsoIfThatHasEnded() {
    CompletableFuture<Integer> large = add(10, 2, 2);
    CompletableFuture<Integer> small = add(50, 1);
    proposer.flush();
    assertThat(sent()).isEqualTo(1);
    proposer.onTick(10);
    answer(1, 2, refused(Refusal.Reason.TOO_LARGE));
    assertThat(OutcomeTest.failure(large)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(small).isNotDone();
    assertThat(sent()).isEqualTo(1);
    answer(3, 1, refused(Refusal.Reason.TOO_LARGE));
    assertThat(OutcomeTest.refusal(small)).isEqualTo(Refusal.Reason.TOO_LARGE);
  }

  /** All that has waited for a leader, at once, would be more than the transport may queue. */
  @Test
  void oneMessageATurnIsForwarded() {
    for (int i = 0; i < 3; i++) {
      add(50, new int[NodeOptions.DEFAULTS.maxBytesPerAppend()]);
    }
    for (int turn = 0; turn < 3; turn++) {
      assertThat(proposer.canFlush()).isTrue();
      proposer.flush();
      assertThat(sent()).isEqualTo(1);
    }
    assertThat(proposer.canFlush()).isFalse();
  }

  /** It may have been sent. */
  @Test
  void aCommandOverWhichTheCoreBreaksEndsUnknown() {
    isBroken = true;
    CompletableFuture<Integer> future = add(50, 1);
    assertThatThrownBy(proposer::flush).hasMessage("broken on purpose");
    flush();
    assertThat(OutcomeTest.failure(future)).isInstanceOf(OutcomeUnknownException.class);
  }

  /** One that waited long for a leader, and one that was asked for when there was one again. */
  @Test
  void eachForwardedCommandHasItsOwnTime() {
    for (ProposeResult result :
        List.of(ProposeResult.accepted(new EntryId(3, 5)), refused(Refusal.Reason.OVERLOADED))) {
      CompletableFuture<Integer> old = add(10, 1);
      CompletableFuture<Integer> fresh = add(50, 2);
      proposer.flush();
      long sequence = ((Propose) raw.ready().messages().get(0)).first().sequence();
      proposer.onTick(10);
      flush();
      assertThat(OutcomeTest.failure(old)).isInstanceOf(OutcomeUnknownException.class);
      assertThat(fresh).isNotDone();
      answer(sequence, 2, result);
      assertThat(fresh.isDone()).isEqualTo(!result.isAccepted());
    }
  }

  /** A new leader has settled by then what the last one left open, or it cannot be known. */
  @Test
  void aChangeOfLeaderLeavesLessTime() {
    CompletableFuture<Integer> appended = propose(1);
    answer(1, 1, ProposeResult.accepted(new EntryId(3, 7)));
    CompletableFuture<Integer> forwarded = propose(2);
    proposer.onLeaderChanged(20);
    proposer.onTick(19);
    flush();
    assertThat(appended).isNotDone();
    assertThat(forwarded).isNotDone();
    proposer.onTick(20);
    flush();
    assertThat(OutcomeTest.failure(appended)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(OutcomeTest.failure(forwarded)).isInstanceOf(OutcomeUnknownException.class);
  }

  @Test
  void anAnswerThatComesAfterTheEntryEndsUnknown() {
    CompletableFuture<Integer> future = propose();
    proposer.onRestored(10);
    answer(1, 1, ProposeResult.accepted(new EntryId(3, 10)));
    assertThat(OutcomeTest.failure(future)).isInstanceOf(OutcomeUnknownException.class);
  }

  @Test
  void answersThatMakeNoSenseEndFuturesOrAreIgnored() {
    CompletableFuture<Integer> first = propose();
    answer(7, 1, ProposeResult.accepted(new EntryId(3, 1)));
    answer(1, 9, ProposeResult.accepted(new EntryId(3, 1)));
    assertThat(first).isNotDone();
    answer(1, 1, ProposeResult.accepted(new EntryId(3, Long.MAX_VALUE)));
    assertThat(OutcomeTest.failure(first)).isInstanceOf(OutcomeUnknownException.class);
    CompletableFuture<Integer> second = propose();
    CompletableFuture<Integer> third = propose();
    answer(2, 1, ProposeResult.accepted(new EntryId(3, 5)));
    answer(3, 1, ProposeResult.accepted(new EntryId(3, 5)));
    assertThat(second).isNotDone();
    assertThat(OutcomeTest.failure(third)).isInstanceOf(OutcomeUnknownException.class);
    answer(3, 1, ProposeResult.accepted(new EntryId(3, 6)));
    proposer.onTick(50);
    flush();
    assertThat(OutcomeTest.failure(second)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(context.gate.count()).isZero();
    assertThat(proposer.isIdle()).isTrue();
  }

  @Test
  void nothingIsForwardedToALeaderThatCannotBeReached() {
    context.transport.removePeer(LEADER.id());

    CompletableFuture<Integer> future = propose();

    assertThat(sent()).isZero();
    assertThat(future).isNotDone();
    raw.step(new Heartbeat(new Route(LEADER, SELF), 3, EntryId.ZERO, 1, true));
    proposer.onTick(1);
    proposer.flush();
    assertThat(sent()).as("although the leader is heard").isZero();
    context.transport.addPeer(LEADER.id(), "b");
    proposer.onTick(2);
    proposer.flush();
    assertThat(sent()).as("once the way is open").isEqualTo(1);
  }
}
