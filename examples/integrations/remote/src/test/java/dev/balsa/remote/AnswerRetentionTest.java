// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.Codec;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.RequestBatch;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A query or answer that {@code memoryBytes} no longer counts must not stay on the heap. */
@Isolated
@Tag("slow")
class AnswerRetentionTest extends RemoteFixture {
  private static final int QUERIES = 50;
  private final List<WeakReference<byte[]>> answers = new CopyOnWriteArrayList<>();

  private final class TrackingCodec implements Codec<Long> {
    @Override
    public void write(Long value, DataOutputStream out) throws IOException {
      out.writeLong(value);
    }

    @Override
    public Long read(DataInputStream in) throws IOException {
      return in.readLong();
    }

    @Override
    public byte[] encodeForVersion(Long value, int version) {
      byte[] encoded = encode(value);
      answers.add(new WeakReference<>(encoded));
      return encoded;
    }
  }

  @Test
  void aRefusedQueryIsFreedWhileTheApplyThreadIsStillBusy() throws Exception {
    cluster.options = it -> it.requestTimeout(Duration.ofMillis(500));
    var host = single(builder -> builder);
    var decoded = new CompletableFuture<WeakReference<String>>();
    Codec<String> queries =
        Codec.of(
            Codec.STRING::write,
            in -> {
              String query = Codec.STRING.read(in);
              decoded.complete(new WeakReference<>(query));
              return query;
            });
    var protocol = new Protocol<>(Codec.LONG, Codec.LONG, queries, Codec.LONG);
    var server =
        closing(RemoteServer.of(protocol, host.node, host.machine, (machine, query) -> 0L).start());
    var isBusy = new CompletableFuture<Boolean>();
    var mayGoOn = new CompletableFuture<Boolean>();
    closing(() -> mayGoOn.complete(true));
    var _ = host.node.readLocally(() -> isBusy.complete(true) && mayGoOn.join());
    isBusy.get();
    var stub = DataGrpc.newBlockingStub(channel(server));
    Request query = Request.newBuilder().setQuery(encoded("total")).build();

    assertOnWire(() -> stub.call(query), "refused", "TIMED_OUT");

    awaitAsserted(
        () -> {
          System.gc();
          assertThat(decoded.get().get()).isNull();
        });
  }

  @Test
  void sentAnswersAreFreedWhileTheirBatchOfReadsStillRuns() throws Exception {
    var host = single(builder -> builder);
    var lastMayAnswer = new CompletableFuture<Boolean>();
    QueryHandler<TestCluster.Total, String, Long> handler =
        (machine, query) -> {
          if (answers.size() == QUERIES - 1) {
            lastMayAnswer.join();
          }
          return machine.total;
        };
    var protocol = new Protocol<>(Codec.LONG, Codec.LONG, Codec.STRING, new TrackingCodec());
    var server = closing(RemoteServer.of(protocol, host.node, host.machine, handler).start());
    closing(() -> lastMayAnswer.complete(true));
    var pipeline = DataGrpc.newBlockingV2Stub(channel(server)).pipeline();
    Request query = Request.newBuilder().setQuery(encoded("total")).build();

    pipeline.write(
        RequestBatch.newBuilder().addAllRequests(Collections.nCopies(QUERIES, query)).build());
    int received = 0;
    while (received < QUERIES - 1) {
      received += pipeline.read().getResponsesCount();
    }

    assertThat(answers).hasSize(QUERIES - 1);
    await(
        "the sent answers to be collected",
        () -> {
          System.gc();
          return answers.stream().allMatch(answer -> answer.refersTo(null));
        });
  }
}
