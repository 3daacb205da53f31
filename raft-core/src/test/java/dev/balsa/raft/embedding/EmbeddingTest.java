// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.embedding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.threads.HostThreads;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/**
 * Runs the code that {@code docs/5-reference/embedding.md} and {@code docs/3-build/requests.md}
 * quote.
 */
class EmbeddingTest {
  @Test
  void theCoreAloneReplicates() {
    ArrayDeque<Message> wire = new ArrayDeque<>();
    List<Member> members = List.of(Member.of(1, "a"), Member.of(2, "b"), Member.of(3, "c"));
    TreeMap<Long, SmallMember> cluster = new TreeMap<>();
    for (Member member : members) {
      cluster.put(member.id(), new SmallMember(member.id(), 1, members, wire::add));
    }
    int accepted = 0;
    for (int tick = 0; tick < 100; tick++) {
      for (SmallMember member : cluster.values()) {
        member.tick();
        accepted += member.propose("tick " + tick).isAccepted() ? 1 : 0;
      }
      while (!wire.isEmpty()) {
        Message message = wire.poll();
        cluster.get(message.to()).receive(message);
      }
    }
    assertThat(accepted).isGreaterThan(50);
    for (SmallMember member : cluster.values()) {
      assertThat(member.applied()).isEqualTo(cluster.get(1L).applied()).hasSize(accepted);
    }
  }

  @Test
  void aNodeOfOnesOwnPartsReplicates() throws Exception {
    MemoryNetwork network = MemoryNetwork.synchronous();
    Register register = new Register();
    LogEngine storage = new MemoryLogEngine(new LogIdentity(5, new MemberId(1, 99), 1));
    Transport transport = network.transport("a");
    try (RaftNode<String> node =
        RaftNode.<String>builder()
            .foundWithoutOrder(true)
            .self(1)
            .storage(storage)
            .transport(transport)
            .stateMachine(register)
            .bootstrap(Members.of("1=a"))
            .start()) {
      String before = node.propose(Register.write("hello")).get();
      String now = node.read(register::value).get();
      assertThat(before).isEmpty();
      assertThat(now).isEqualTo("hello");
    }
  }

  private static String answerTo(CompletableFuture<String> request) throws InterruptedException {
    try {
      return "done: " + request.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RefusedException refused) {
        return "not done, try again: " + refused.refusal().reason();
      }
      if (e.getCause() instanceof OutcomeUnknownException) {
        return "perhaps done, look first";
      }
      throw new IllegalStateException(e.getCause()); // thrown by a read's query
    }
  }

  @Test
  void aRequestEndsInOneOfThreeWays() throws Exception {
    RaftNode<String> node = start(1, 1, MemoryNetwork.synchronous(), "1=a");
    assertThat(answerTo(node.propose(Register.write("hello")))).isEqualTo("done: ");
    node.close();
    assertThat(answerTo(node.propose(Register.write("late"))))
        .isEqualTo("not done, try again: STOPPED");
    assertThat(answerTo(CompletableFuture.failedFuture(new OutcomeUnknownException("no answer"))))
        .isEqualTo("perhaps done, look first");
  }

  /** What the main thread of a member's process does. */
  private static void serve(RaftNode<?> node) {
    Runtime.getRuntime().addShutdownHook(new Thread(node::close));
    try {
      node.terminated().join();
    } catch (CompletionException e) {
      System.exit(isRefused(e) ? 5 : 1); // the node has logged the cause
    }
  }

  private static boolean isRefused(Throwable cause) {
    return cause != null && (cause instanceof PeerRefusalException || isRefused(cause.getCause()));
  }

  /** A member whose directory was started so often. */
  private static RaftNode<String> start(
      long id, long starts, MemoryNetwork network, String... members) throws IOException {
    return RaftNode.<String>builder()
        .foundWithoutOrder(true)
        .self(id)
        .storage(new MemoryLogEngine(new LogIdentity(5, new MemberId(id, 99), starts)))
        .transport(network.transport(Members.of(members).addresses().get(id)))
        .stateMachine(new Register())
        .bootstrap(Members.of(members))
        .start();
  }

  @Test
  void aProcessEndsWithItsNode() throws Exception {
    RaftNode<String> node = start(1, 1, MemoryNetwork.synchronous(), "1=a");
    Thread main = new Thread(() -> serve(node));
    main.start();
    node.close();
    main.join();
  }

  @Test
  void anOlderCopyIsToldFromOtherFailures() throws Exception {
    MemoryNetwork network = MemoryNetwork.synchronous();
    RaftNode<String> other = start(2, 1, network, "1=a", "2=b");
    RaftNode<String> node = start(1, 8, network, "1=a", "2=b");
    node.propose(Register.write("hello")).get();
    node.close();
    RaftNode<String> copy = start(1, 6, network, "1=a", "2=b");
    assertThatThrownBy(() -> copy.terminated().join())
        .satisfies(failure -> assertThat(isRefused(failure)).isTrue());
    copy.close();
    other.close();
    assertThat(isRefused(new CompletionException(new IOException("a full disk")))).isFalse();
  }

  @Test
  void groupsShareAHost() throws Exception {
    Members members = Members.of("1=a");
    LogEngine storage = new MemoryLogEngine(new LogIdentity(5, new MemberId(1, 99), 1));
    Transport transport = MemoryNetwork.synchronous().transport("a");
    RaftHost host =
        RaftHost.manualBuilder(HostThreads.clock())
            .foundWithoutOrder(true)
            .storage(storage)
            .transport(transport)
            .build();
    RaftNode<String> colour = host.group(1, new Register(), members);
    RaftNode<String> size = host.group(2, new Register(), members);
    HostThreads threads = HostThreads.start(host, "shop");
    host.start();
    colour.propose(Register.write("red")).get();
    size.propose(Register.write("large")).get();
    assertThat(colour.propose(Register.write("blue")).get()).isEqualTo("red");
    threads.close();
  }
}
