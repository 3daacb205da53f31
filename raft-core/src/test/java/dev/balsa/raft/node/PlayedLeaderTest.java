// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.spi.LogIdentity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower whose leader is the test: what it answers and when, and which answers it takes. */
class PlayedLeaderTest {
  private static final MemberId SELF = new MemberId(1, 100);
  private static final MemberId LEADER = new MemberId(2, 200);
  private static final Route TO_SELF = new Route(LEADER, SELF);
  private static final long TERM = 5;

  /** Fewer than an election timeout has, after which the core gives up a read by itself. */
  private static final int REQUEST_TICKS = 6;

  private static final NodeOptions OPTIONS =
      NodeOptions.builder()
          .requestTimeout(NodeOptions.DEFAULTS.tick().multipliedBy(REQUEST_TICKS))
          .build();

  private final MemoryNetwork network = MemoryNetwork.turnedByHand();
  private final MemoryTransport leader = network.transport("b");
  private final RecordingListener heard = new RecordingListener();
  private final TestMember member =
      new TestMember(SELF.id(), TestCluster.disk(SELF.id(), SELF.incarnation()));
  private long now;

  @BeforeEach
  void lead() throws IOException {
    leader.start(new LogIdentity(TestCluster.CLUSTER, LEADER, 1), heard);
    leader.addPeer(SELF.id(), "a");
    start();
  }

  private void start() throws IOException {
    Members members = Members.of("1=a", "2=b", "3=c");
    member.start(() -> now, network.transport("a"), OPTIONS, members, 1);
    settle();
    send(new Heartbeat(TO_SELF, TERM, EntryId.ZERO, 0, false));
    assertThat(member.status().leader()).isEqualTo(LEADER.id());
  }

  private void settle() {
    while (network.deliverAll() + member.turn() > 0) {
      // Until nothing is left to do.
    }
  }

  private void send(Message message) {
    leader.send(1, message);
    leader.flush();
    settle();
  }

  /** What it has sent of this kind since anybody has looked, in order. */
  private <M extends Message> List<M> sent(Class<M> type) {
    List<RecordingListener.Received> all = new ArrayList<>();
    heard.messages.drainTo(all);
    return all.stream()
        .map(RecordingListener.Received::message)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  private void append() {
    Entry entry = Entry.of(new EntryId(TERM, 1), EntryType.NO_OP, new byte[0]);
    send(new AppendEntries(TO_SELF, TERM, EntryId.ZERO, List.of(entry), 0));
  }

  /** It does not know the entry before these. */
  private void appendFarAhead() {
    send(new AppendEntries(TO_SELF, TERM, new EntryId(TERM, 9), List.of(), 0));
  }

  /** It may speak of what is still being written, so it waits for that; but it is not forgotten. */
  @Test
  void anAnswerWithoutAWriteOfItsOwnWaitsForTheOneUnderWayAndLeaves() {
    member.held.add("log");
    append();
    appendFarAhead();
    assertThat(sent(AppendEntriesResponse.class)).isEmpty();
    member.held.clear();
    settle();
    assertThat(sent(AppendEntriesResponse.class))
        .extracting(AppendEntriesResponse::rejected)
        .containsExactly(false, true);
  }

  /** The leader would count a copy that a restart may not find. */
  @Test
  void aWriteThatFailsIsNotAcknowledged() {
    member.disk.failWrites(new IOException("Input/output error"));
    append();
    assertThat(member.host.terminated()).isCompletedExceptionally();
    assertThat(sent(AppendEntriesResponse.class)).isEmpty();
  }

  private RequestId askForAnIndex(List<CompletableFuture<Long>> reads) {
    reads.add(member.node().readIndex());
    settle();
    return sent(ReadIndex.class).get(0).request();
  }

  private void answer(RequestId request) {
    send(new ReadIndexResponse(TO_SELF, TERM, request, 0, null));
  }

  /** It may name an index from before writes that were acknowledged since. */
  @Test
  void aLateAnswerToAReadFromBeforeARestartAnswersNoOther() throws IOException {
    List<CompletableFuture<Long>> reads = new ArrayList<>();
    RequestId before = askForAnIndex(reads);
    member.transport.close();
    member.disk = member.disk.reopen();
    start();
    RequestId now = askForAnIndex(reads);
    answer(before);
    assertThat(reads.get(1)).isNotDone();
    answer(now);
    assertThat(reads.get(1)).isCompletedWithValue(0L);
  }

  private void tick(int ticks) {
    for (int i = 0; i < ticks; i++) {
      now += OPTIONS.tick().toNanos();
      settle();
    }
  }

  @Test
  void aReadThatTheLeaderDoesNotAnswerEndsInItsTime() {
    List<CompletableFuture<Long>> reads = new ArrayList<>();
    RequestId request = askForAnIndex(reads);
    tick(REQUEST_TICKS - 1);
    assertThat(reads.get(0)).isNotDone();
    tick(1);
    assertThat(OutcomeTest.refusal(reads.get(0))).isEqualTo(Refusal.Reason.TIMED_OUT);
    answer(request);
    assertThat(member.host.terminated()).isNotDone();
  }

  @Test
  void aReadThatIsAskedAgainEndsInItsTimeThoughALaterOneCameBackAfterIt() {
    List<CompletableFuture<Long>> reads = new ArrayList<>();
    RequestId earlier = askForAnIndex(reads);
    tick(2);
    RequestId later = askForAnIndex(reads);
    Refusal busy = new Refusal(Refusal.Reason.OVERLOADED, LEADER.id());
    send(new ReadIndexResponse(TO_SELF, TERM, earlier, 0, busy));
    send(new ReadIndexResponse(TO_SELF, TERM, later, 0, busy));
    tick(REQUEST_TICKS - 2);
    assertThat(OutcomeTest.refusal(reads.get(0))).isEqualTo(Refusal.Reason.TIMED_OUT);
    assertThat(reads.get(1)).isNotDone();
  }
}
