// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.testkit.Peer;
import dev.balsa.raft.testkit.TestNode;
import dev.balsa.raft.trace.TraceEvent;
import dev.balsa.raft.trace.TraceSink;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** No array that a caller of RawNode passes or receives can change the log. */
class SharedArraysTest {
  private static final Peer PEER = Peer.of(2, 1);
  private static final RequestId REQUEST = new RequestId(1, 1);

  private static RawNode node(long cacheBytes, TraceSink trace) {
    RaftConfig config =
        RaftConfig.builder(TestNode.memberId(1)).preVote(false).entryCacheBytes(cacheBytes).build();
    SnapshotMetadata start = SnapshotMetadata.bootstrap(TestNode.boundVoters(1, 2));
    return new RawNode(config, RecoveredLog.fresh(start), 0, trace);
  }

  private static RawNode follower() {
    RawNode node = node(1_000, null);
    node.step(PEER.beats(1, EntryId.ZERO));
    persist(node);
    return node;
  }

  /** Has committed its first entry, at index 1. */
  private static RawNode leader(TraceSink trace) {
    RawNode node = node(1_000, trace);
    node.campaign();
    persist(node);
    node.step(PEER.votes(1, true));
    persist(node);
    node.step(PEER.accepts(1, 1));
    persist(node);
    return node;
  }

  private static Ready persist(RawNode node) {
    Ready ready = node.ready();
    node.onPersisted(ready.number());
    return ready;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static AppendEntries committedAppend(byte[] command) {
    Entry entry = Entry.of(new EntryId(1, 1), EntryType.NORMAL, command);
    return new AppendEntries(PEER.route(), 1, EntryId.ZERO, List.of(entry), 1);
  }

  private static void overwrite(byte[] array) {
    Arrays.fill(array, (byte) '!');
  }

  private static void overwrite(Message message) {
    if (message instanceof AppendEntries append) {
      append.entries().forEach(entry -> overwrite(entry.data()));
    } else if (message instanceof Propose propose) {
      propose.payloads().forEach(SharedArraysTest::overwrite);
    }
  }

  private static void assertCommits(RawNode node, String... commands) {
    assertThat(node.readyNoCopy().committed())
        .allMatch(Entry::intact)
        .extracting(entry -> new String(entry.data(), UTF_8))
        .containsExactly(commands);
  }

  @Test
  void proposeCopiesTheCommands() {
    RawNode leader = leader(null);
    byte[] buffer = bytes("A");
    leader.propose(List.of(buffer));
    buffer[0] = 'B';
    leader.propose(List.of(buffer));
    persist(leader);
    leader.step(PEER.accepts(1, 3));
    assertCommits(leader, "A", "B");
  }

  @Test
  void forwardCopiesTheCommandsAndTheList() {
    RawNode follower = follower();
    List<byte[]> commands = new ArrayList<>(List.of(bytes("A")));
    follower.forward(REQUEST, commands);
    overwrite(commands.remove(0));
    Propose sent = (Propose) follower.ready().messages().get(0);
    assertThat(sent.payloads()).containsExactly(bytes("A"));
  }

  @Test
  void forwardedProposalEqualsItsCopy() {
    assertThat(PEER.forwards(1, 1, "A"))
        .isEqualTo(PEER.forwards(1, 1, "A"))
        .hasSameHashCodeAs(PEER.forwards(1, 1, "A"))
        .isNotEqualTo(PEER.forwards(1, 1, "B"))
        .isNotEqualTo(PEER.forwards(1, 2, "A"))
        .isNotEqualTo(PEER.forwards(2, 1, "A"))
        .isNotEqualTo(Peer.of(3, 1).forwards(1, 1, "A"))
        .isNotEqualTo(PEER.beats(1, EntryId.ZERO));
  }

  @Test
  void stepCopiesAppendedEntriesAndForwardedCommands() {
    RawNode follower = follower();
    AppendEntries append = committedAppend(bytes("A"));
    follower.step(append);
    overwrite(append);
    persist(follower);
    assertCommits(follower, "A");

    RawNode leader = leader(null);
    Propose forwarded = PEER.forwards(1, 1, "B");
    leader.step(forwarded);
    overwrite(forwarded);
    persist(leader);
    leader.step(PEER.accepts(1, 2));
    assertCommits(leader, "B");
  }

  @Test
  void onFetchedCopiesTheEntries() {
    RawNode follower = node(0, null);
    AppendEntries append = committedAppend(bytes("A"));
    follower.step(new AppendEntries(PEER.route(), 1, EntryId.ZERO, append.entries(), 0));
    persist(follower);
    follower.step(PEER.beats(1, new EntryId(1, 1)));
    follower.onFetched(follower.ready().fetches().get(0), append.entries());
    overwrite(append);
    assertCommits(follower, "A");
  }

  @Test
  void readyHoldsCopies() {
    RawNode leader = leader(null);
    byte[] inLog = bytes("A");
    leader.proposeNoCopy(List.of(inLog));
    Ready appended = persist(leader);
    overwrite(appended.persist().entries().get(0).data());
    AppendEntries sent = (AppendEntries) appended.messages().get(0);
    assertThat(sent.entries().get(0).data()).isEqualTo(bytes("A"));
    overwrite(sent);
    leader.step(PEER.accepts(1, 2));
    overwrite(leader.ready().committed().get(0).data());
    assertThat(inLog).isEqualTo(bytes("A"));
  }

  @Test
  void traceEventsHoldCopies() {
    RawNode leader =
        leader(
            event -> {
              if (event instanceof TraceEvent.Appended appended) {
                overwrite(appended.entry().data());
              } else if (event instanceof TraceEvent.Received received) {
                overwrite(received.message());
              } else if (event instanceof TraceEvent.Sent sent) {
                overwrite(sent.message());
              }
            });
    leader.stepNoCopy(PEER.forwards(1, 1, "A"));
    persist(leader);
    leader.step(PEER.accepts(1, 2));
    assertCommits(leader, "A");
  }

  @Test
  void noCopyVariantsShareTheArrays() {
    byte[] command = bytes("A");
    RawNode leader = leader(null);
    leader.proposeNoCopy(List.of(command));
    assertThat(leader.readyNoCopy().persist().entries().get(0).data()).isSameAs(command);

    RawNode follower = follower();
    follower.forwardNoCopy(REQUEST, List.of(command));
    follower.stepNoCopy(committedAppend(command));
    Ready ready = follower.readyNoCopy();
    assertThat(((Propose) ready.messages().get(0)).payloads().get(0)).isSameAs(command);
    assertThat(ready.persist().entries().get(0).data()).isSameAs(command);
  }
}
