// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Returns;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Declared results and rejected queries, on a member and remotely. */
@Tag("slow")
class TypedResultsTest extends RemoteFixture {
  sealed interface Request {}

  record Add(long amount) implements Request, Returns<Request, Sum> {}

  record Misdeclared() implements Request, Returns<Request, Done> {}

  record Reject(String code) implements Request, Returns<Request, Done> {}

  record Foreign() implements Returns<Request, Done> {}

  sealed interface Result {}

  record Sum(long value) implements Result {}

  record Done() implements Result {}

  static class Adder extends TypedStateMachine<Request, Result, Long> {
    private long total;

    Adder() {
      super(PROTOCOL.commands(), PROTOCOL.results(), Codec.LONG);
    }

    Sum preview(Request request) {
      if (request instanceof Reject reject) {
        throw RejectedException.of(reject.code().formatted(total), "as asked");
      }
      return new Sum(total + (request instanceof Add add ? add.amount() : 1));
    }

    @Override
    protected Result apply(Request request, long index) {
      total = preview(request).value();
      return new Sum(total);
    }

    @Override
    protected Long state() {
      return total;
    }

    @Override
    protected void restoreState(Long state) {
      total = state;
    }
  }

  private static final Protocol<Request, Result, Request, Result> PROTOCOL =
      Protocol.of(Request.class, Result.class, Request.class, Result.class);

  private TypedGroup<Request, Result, Adder> group;
  private RemoteClient<Request, Result, Request, Result> client;

  @BeforeEach
  void start() throws Exception {
    String address = FreePorts.address();
    Adder machine = new Adder();
    var node =
        closing(
            RaftNode.<Applied<Result>>builder()
                .self(1)
                .storage(Wal.in(WalConfig.of(directory).withSegmentBytes(1 << 20)))
                .transport(NettyTransport.builder().bind(address).build())
                .options(options -> options.requestTimeout(DEADLINE))
                .stateMachine(machine)
                .bootstrap(Members.of("1=" + address))
                .start());
    awaitSettled(node);
    group = TypedGroup.of(node, machine);
    var server = closing(RemoteServer.of(PROTOCOL, node, machine, Adder::preview).start());
    client = closing(RemoteClient.builder(server.address()).timeout(DEADLINE).build(PROTOCOL));
  }

  @Test
  void everyCallReturnsTheDeclaredType() throws Exception {
    assertThat(group.call(new Add(1)).get().value()).isEqualTo(1);
    assertThat(client.call(new Add(1)).get().value()).isEqualTo(2);
    assertThat(group.call("key", new Add(1)).get().value()).isEqualTo(3);
    assertThat(client.call("key", new Add(1)).get().value()).isEqualTo(3);
    assertThat(group.openSession().get().call(new Add(1)).get().value()).isEqualTo(4);
    assertThat(client.ask(new Add(0)).get().value()).isEqualTo(4);
    assertThat(client.observe(new Add(0)).next().get().value()).isEqualTo(4);

    assertThatThrownBy(group.read(machine -> group.call(new Add(1)).join())::get)
        .hasMessageContaining("deadlock");
  }

  @Test
  void aWrongDeclarationFailsOnlyItsCall() throws Exception {
    Misdeclared wrong = new Misdeclared();
    for (var call :
        List.of(
            group.call(wrong),
            group.call("a", wrong),
            client.call(wrong),
            client.call("b", wrong))) {
      RaftException failure = failureOf(call, "RESULT_UNREADABLE");
      assertThat(failure).hasMessageContainingAll("was applied", "$Misdeclared", "$Done", "$Sum");
      assertThat(failure.mayHaveEffect()).isTrue();
    }
    for (var call : List.of(client.ask(wrong), client.observe(wrong).next())) {
      assertRefused(call, "RESULT_UNREADABLE: " + Misdeclared.class.getName(), "$Done", "$Sum");
    }
    for (var call :
        List.of(
            group.call(new Foreign()),
            client.call(new Foreign()),
            group.call(null),
            client.call(null))) {
      assertThat(failureOf(call, "INVALID_COMMAND").mayHaveEffect()).isFalse();
    }
    assertThat(client.ask(new Add(0)).get().value()).isEqualTo(4);
  }

  @Test
  void aRejectedQueryKeepsItsCode() throws Exception {
    for (String code :
        List.of("unknown", RefusedException.CONDITION_NOT_MET, RefusedException.HALTED)) {
      Reject query = new Reject(code);
      for (var call :
          List.of(
              client.query(query), client.queryAtLeast(0, 0, query), client.watch(query).next())) {
        assertThat(failureOf(call, "QUERY_FAILED").code()).isEqualTo(code);
        assertThat(failureOf(call, "QUERY_FAILED")).hasMessage("QUERY_FAILED: %s: as asked", code);
      }
    }
  }

  @Test
  void aFollowerLearnsOfAChangedCode() throws Exception {
    var codes = new LinkedBlockingQueue<String>();
    var _ =
        client
            .observe(new Reject("at-%s"))
            .follow(Runnable::run, done -> {}, failure -> codes.add(failure.code()));
    assertThat(codes.take()).isEqualTo("at-0");
    group.call(new Add(1)).get();
    assertThat(codes.take()).isEqualTo("at-1");
  }

  /** Callbacks get the failure itself, as they do from the untyped calls. */
  private static RaftException failureOf(CompletableFuture<?> call, String reason)
      throws Exception {
    RaftException failure = (RaftException) call.handle((value, thrown) -> thrown).get();
    assertThat(failure.reasonName()).isEqualTo(reason);
    assertThat(failure.isRetryable()).isFalse();
    return failure;
  }
}
