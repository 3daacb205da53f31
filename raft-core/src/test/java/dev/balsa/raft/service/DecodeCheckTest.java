// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.ChangedRecordTest.First;
import dev.balsa.raft.service.ChangedRecordTest.Marked;
import dev.balsa.raft.service.ChangedRecordTest.Unmarked;
import dev.balsa.raft.service.Deployment.Release;
import dev.balsa.raft.service.RejectedException.Reason;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DecodeCheckTest {
  private static final Codec<Long> DECIMAL =
      Codec.of(
          (value, out) -> out.writeBytes(value.toString()),
          in -> Long.valueOf(new String(in.readAllBytes(), UTF_8)));

  record Flag(byte value) {}

  private static byte[] plain(byte[] payload) {
    return Operation.CODEC.encode(new Operation.Plain(payload));
  }

  private static Deployment deploy(Codec<?> commands) {
    return Deployment.of(new Release(commands, 1, false, List.of()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void byteCallsProposeNothingThatWouldHalt(boolean isDurable, @TempDir Path directory) {
    Group group =
        new Group(
            directory,
            id ->
                isDurable ? new Total.Durable(directory.resolve("db" + id)) : new Total.InMemory());
    long commit = group.lastCommit();
    List<byte[]> invalid =
        List.of(
            new byte[0],
            Codec.LONG.encode(5L),
            plain(new byte[7]),
            Operation.CODEC.encode(new Operation.Keyed("key", new byte[9])),
            Operation.CODEC.encode(new Operation.Version(2)));
    for (var node : group.nodes.values()) {
      for (byte[] bytes : invalid) {
        List.of(
                node.propose(bytes),
                node.proposeNoCopy(bytes),
                node.proposeIndexed(bytes),
                node.proposeAsLeader(node.readyTerm(), bytes))
            .forEach(call -> group.assertRejected(call, Reason.INVALID_COMMAND, "TypedGroup"));
      }
    }
    assertThat(group.lastCommit()).isEqualTo(commit);

    group.await(group.nodes.get(1L).propose(plain(Codec.LONG.encode(5L))));
    group.assertTotal(5);
  }

  @Test
  void aBareCommandDoesNotRunAsOneOfBalsasEntries() {
    Codec<Flag> flags = Codec.of(Flag.class);
    byte[] bytes = flags.encode(new Flag((byte) 3));
    assertThat(bytes).isEqualTo(Operation.CODEC.encode(new Operation.Open()));
    Deployment group = deploy(flags);
    assertThat(group.failureOf(group.nodes.get(1L).propose(bytes)))
        .hasMessageContaining("INVALID_COMMAND");
    assertThat(group.await(group.client(1).openSession()).id()).isPositive();
  }

  /** Eight digits have the length of a binary long. */
  @ParameterizedTest
  @ValueSource(longs = {5, 12_345_678})
  void anotherFormatIsRejectedFromAClientAndConvertedForAPort(long amount) {
    Group group = new Group(null, id -> new Total.InMemory());
    var leader = group.nodes.get(group.leader());
    var client = TypedClient.of(DECIMAL, leader);
    List.of(
            client.propose(amount),
            client.proposeOnce("key", amount),
            client.proposeAsLeader(leader.readyTerm(), amount),
            group.await(client.openSession()).propose(amount),
            group.await(client.openOrderedSession()).propose(amount),
            TypedClient.<Long, Long>ofLookup(DECIMAL, client::member).propose(amount))
        .forEach(call -> group.assertRejected(call, Reason.INVALID_COMMAND, "machine's codec"));
    group.assertTotal(0);

    group.await(TypedClient.forPort(DECIMAL, leader).proposeOnce("key", amount));
    assertThat(group.await(group.clientOf(1).proposeOnce("key", amount)).isDuplicate()).isTrue();
    group.assertTotal(amount);
  }

  @Test
  void otherClassesWithTheSameBytesStillWork() {
    Codec<First.Command> derived = Codec.of(First.Command.class);
    Codec<First.Command> handWritten =
        Codec.of((command, out) -> derived.write(command, out), derived::read);
    Codec<Marked.Command> newer = Codec.of(Marked.Command.class);
    for (var codec : List.of(derived, handWritten)) {
      Deployment group = deploy(codec);
      var pay = new Marked.Pay("ann", "bob", Optional.empty());
      group.await(TypedClient.of(newer, group.nodes.get(1L)).propose(pay));
      group.await(TypedClient.forPort(newer, group.nodes.get(1L)).propose(pay));
      assertThat(group.machines.get(1L).applied)
          .hasSize(2)
          .containsOnly(new First.Pay("ann", "bob"));
    }
  }

  @Test
  void aClientKeepsItsOlderFormatDuringARollingUpgrade() {
    Codec<Long> readsBoth =
        Codec.of(
            (value, out) -> out.writeInt(value.intValue()),
            in -> in.available() == Integer.BYTES ? (long) in.readInt() : in.readLong());
    Deployment group = deploy(Codec.LONG);
    group.deploy(1, new Release(readsBoth, 1, false, List.of()));
    group.await(TypedClient.of(Codec.LONG, group.nodes.get(1L)).propose(5L));
    group.run(500);
    assertThat(group.machines.get(2L).applied).containsExactly(5L);
  }

  @Test
  void aCanaryProposesNothingThatOnlyItCanDecode() {
    assertHeldBack(Marked.Command.class, 2, new Marked.Pay("ann", "bob", Optional.of("rent")));
    assertHeldBack(Unmarked.Command.class, 1, new Unmarked.Refund());
  }

  private static <C> void assertHeldBack(Class<C> type, int version, C command) {
    Deployment group = Deployment.of(Release.of(First.Command.class));
    group.deploy(1, Release.of(type).version(version));
    var canary = group.nodes.get(1L);
    Codec<C> derived = Codec.of(type);
    Codec<C> opaque = Codec.of(derived::write, derived::read);
    List.of(
            TypedClient.of(opaque, canary).propose(command),
            TypedClient.forPort(opaque, canary).propose(command),
            canary.propose(plain(derived.encode(command))))
        .forEach(call -> assertThat(group.failureOf(call)).hasMessageContaining("VERSION_TOO_LOW"));
    assertThat(group.onEach(RaftNode::state)).containsOnly(NodeState.RUNNING);
  }

  @Test
  void theMachinesOwnBytesAreDecodedOnlyForTheRoundTrip() {
    AtomicInteger reads = new AtomicInteger();
    Deployment group =
        deploy(
            Codec.<Long>of(
                Codec.LONG::write,
                in -> {
                  reads.incrementAndGet();
                  return in.readLong();
                }));
    var call = TypedGroup.of(group.nodes.get(1L), group.machines.get(1L)).propose(5L);
    assertThat(reads).hasValue(1);
    group.await(call);
  }
}
