// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static dev.balsa.examples.kv.server.ServiceFixture.assertFails;
import static dev.balsa.examples.kv.server.ServiceFixture.bytes;
import static dev.balsa.examples.kv.server.ServiceFixture.putRequest;
import static dev.balsa.examples.kv.server.ServiceFixture.rangeRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.PutResponse;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.proto.WatchCancelRequest;
import dev.balsa.examples.kv.proto.WatchCreateRequest;
import dev.balsa.examples.kv.proto.WatchGrpc;
import dev.balsa.examples.kv.proto.WatchRequest;
import dev.balsa.examples.kv.proto.WatchResponse;
import dev.balsa.examples.kv.server.memory.MemoryBudget;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The documented client limits, on a member with real sockets and a small budget. */
@Timeout(300)
@Tag("slow")
class ClientLimitsTest {
  private static final long MIB = 1 << 20;
  private static final MemoryBudget SMALL = new MemoryBudget(64 * MIB, 16 * MIB, 256);
  private static final String MEGABYTE = "x".repeat(1_000_000);

  @TempDir private Path directory;

  private KvMember member;
  private ManagedChannel channel;
  private KVGrpc.KVBlockingStub kv;
  private final BlockingQueue<Object> heard = new LinkedBlockingQueue<>();

  private void start(MemoryBudget budget) throws StartException {
    CommandLine parser = ServerCommand.parser(name -> null);
    parser.parseArgs(
        "--data-dir=" + directory.resolve("data"),
        "--listen-client-urls=http://127.0.0.1:0",
        "--listen-peer-urls=http://127.0.0.1:0",
        "--quota-backend-bytes=8589934592",
        "--wal-segment-mib=1");
    member = KvMember.start(parser.<ServerCommand>getCommand().call(), budget);
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", member.clientPort())
            .usePlaintext()
            .flowControlWindow((int) MIB)
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    kv = KVGrpc.newBlockingStub(channel);
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    member.close();
  }

  private void putMegabytes(int count) {
    for (int i = 0; i < count; i++) {
      kv.put(putRequest("k" + i, MEGABYTE).build());
    }
  }

  private static TxnRequest txn(int count, RequestOp.Builder operation) {
    return TxnRequest.newBuilder()
        .addAllSuccess(Collections.nCopies(count, operation.build()))
        .build();
  }

  private static TxnRequest nested(int depth) {
    TxnRequest txn = txn(1, RequestOp.newBuilder().setRequestPut(putRequest("k", "v")));
    for (int i = 0; i < depth; i++) {
      txn = txn(1, RequestOp.newBuilder().setRequestTxn(txn));
    }
    return txn;
  }

  private StreamObserver<WatchRequest> openWatchStream() {
    return WatchGrpc.newStub(channel)
        .watch(
            new StreamObserver<>() {
              @Override
              public void onNext(WatchResponse response) {
                heard.add(response);
              }

              @Override
              public void onError(Throwable failure) {
                heard.add(failure);
              }

              @Override
              public void onCompleted() {
                heard.add("completed");
              }
            });
  }

  private static WatchRequest create(String key, String end) {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder()
                .setKey(bytes(key))
                .setRangeEnd(bytes(end))
                .setPrevKv(true))
        .build();
  }

  private WatchResponse next() throws InterruptedException {
    Object next = heard.take();
    assertThat(next).isInstanceOf(WatchResponse.class);
    return (WatchResponse) next;
  }

  @Test
  void requestsAreMeasuredBeforeTheyAreParsed() throws Exception {
    start(SMALL);
    // In the branch that is not taken: this client could not parse so deep a response.
    var deepest =
        TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestTxn(nested(48)));
    assertThat(kv.txn(deepest.build()).getSucceeded()).isTrue();
    assertFails(
        Status.Code.INVALID_ARGUMENT,
        "etcdserver: request is nested too deeply; the limit is 49 transactions within a transaction",
        () -> kv.txn(nested(50)));
    assertFails(KvError.TOO_MANY_OPERATIONS, () -> kv.txn(txn(900_000, RequestOp.newBuilder())));
    var bomb = putRequest("k", "").setValue(ByteString.copyFrom(new byte[32 << 20])).build();
    assertThatThrownBy(() -> kv.withCompression("gzip").put(bomb))
        .hasMessageContaining("RESOURCE_EXHAUSTED");
    kv.withCompression("gzip").put(putRequest("k", MEGABYTE).build());
    assertThat(kv.range(rangeRequest("k", "").build()).getKvs(0).getValue()).hasSize(1_000_000);
  }

  @Test
  void partOfABurstOfLargePutsIsAppliedAndTheRestIsRefused() throws Exception {
    start(SMALL);
    List<Future<PutResponse>> puts = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      puts.add(KVGrpc.newFutureStub(channel).put(putRequest("k", MEGABYTE).build()));
    }
    int applied = 0;
    for (Future<PutResponse> put : puts) {
      try {
        put.get();
        applied++;
      } catch (ExecutionException e) {
        // The store of this budget takes only 21 of them.
        assertThat(e).hasMessageFindingMatch("too many requests|database space exceeded");
      }
    }
    assertThat(applied).isPositive();
    assertThat(kv.range(rangeRequest("k", "").build()).getKvs(0).getVersion()).isEqualTo(applied);
  }

  @Test
  void largeReadsWaitForEachOtherAndOneThatCanNeverFitIsRefused() throws Exception {
    start(SMALL);
    putMegabytes(5);
    RangeRequest all = rangeRequest("k", "l").build();
    List<Future<RangeResponse>> reads = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      reads.add(KVGrpc.newFutureStub(channel).range(all));
    }
    for (Future<RangeResponse> read : reads) {
      assertThat(read.get().getKvsCount()).isEqualTo(5);
    }
    TxnRequest lists = txn(100, RequestOp.newBuilder().setRequestRange(all));
    assertThatThrownBy(() -> kv.txn(lists)).hasMessageContaining("response is too large");

    // A write that was applied must not be reported as refused.
    TxnRequest write =
        lists.toBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(putRequest("a", "1")))
            .build();
    assertThatThrownBy(() -> kv.txn(write)).hasMessageContaining("the request was executed");
    assertThat(kv.range(rangeRequest("a", "").build()).getKvs(0).getVersion()).isEqualTo(1);
  }

  @Test
  void watchersOfALargeRevisionAreServedOneAfterTheOther() throws Exception {
    start(SMALL);
    putMegabytes(5);
    for (int i = 0; i < 4; i++) {
      openWatchStream().onNext(create("k", "l"));
      assertThat(next().getCreated()).isTrue();
    }
    kv.deleteRange(
        DeleteRangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build());
    for (int i = 0; i < 4; i++) {
      assertThat(next().getEventsList())
          .hasSize(5)
          .allMatch(event -> event.getPrevKv().getValue().size() == MEGABYTE.length());
    }
  }

  @Test
  void watchBeyondTheBudgetIsRefusedUntilAnotherIsCancelled() throws Exception {
    start(SMALL);
    StreamObserver<WatchRequest> stream = openWatchStream();
    WatchRequest create = create("w".repeat(100_000), "");
    WatchResponse response;
    int created = -1;
    do {
      assertThat(++created).isLessThan(100);
      stream.onNext(create);
      response = next();
    } while (!response.getCanceled());
    assertThat(response.getCancelReason()).contains("etcdserver: too many requests");
    stream.onNext(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(0))
            .build());
    assertThat(next().getCanceled()).isTrue();
    stream.onNext(create);
    assertThat(next().getCanceled()).isFalse();
  }

  @Test
  void tenThousandWatchStreamsFitInAHeapOf256Mebibytes() throws Exception {
    start(new MemoryBudget(256 * MIB, 256 * MIB, 1024));
    for (int batch = 0; batch < 20; batch++) {
      for (int i = 0; i < 500; i++) {
        openWatchStream().onNext(create("/registry/pods/" + batch + "/" + i, ""));
      }
      for (int i = 0; i < 500; i++) {
        assertThat(next().getCanceled()).isFalse();
      }
    }
    kv.put(putRequest("/registry/pods/0/0", "v").build());
    assertThat(next().getEventsCount()).isEqualTo(1);
  }

  @Test
  void storeAboveTheDerivedQuotaOpensAndCanBeEmptied() throws Exception {
    start(new MemoryBudget(256 * MIB, 256 * MIB, 1024));
    putMegabytes(25);
    stop();
    start(SMALL);
    assertThat(kv.range(rangeRequest("k", "l").setCountOnly(true).build()).getCount())
        .isEqualTo(25);
    assertFails(KvError.NO_SPACE, () -> kv.put(putRequest("a", "1").build()));
    var all = DeleteRangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build();
    long revision = kv.deleteRange(all).getHeader().getRevision();
    kv.compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    assertThat(kv.put(putRequest("a", "1").build()).getHeader().getRevision())
        .isEqualTo(revision + 1);
  }

  @Test
  void oldestSilentConnectionMakesRoomForANewClient() throws Exception {
    start(SMALL);
    List<Socket> silent = new ArrayList<>();
    try {
      for (int i = 0; i < 2 * SMALL.maxConnections(false); i++) {
        silent.add(new Socket(InetAddress.getLoopbackAddress(), member.clientPort()));
      }
      assertThat(kv.put(putRequest("a", "1").build()).getHeader().getRevision()).isEqualTo(2);
      assertThat(silent.get(0).getInputStream().read()).isEqualTo(-1);
    } finally {
      for (Socket socket : silent) {
        socket.close();
      }
    }
  }

  @Test
  void aRangeAboveTheBudgetIsStreamedAtThePaceOfItsReader() throws Exception {
    start(SMALL);
    putMegabytes(16);
    RangeRequest all = rangeRequest("k", "l").build();
    assertThatThrownBy(() -> kv.range(all)).hasMessageContaining("response is too large");
    var slow = kv.rangeStream(all);
    assertThat(slow.next().getRangeResponse().getKvsCount()).isEqualTo(1);
    assertThat(kv.rangeStream(all)).toIterable().hasSize(16);

    // Only a stream whose rest has not been buffered notices the compaction.
    long revision = kv.put(putRequest("a", "").build()).getHeader().getRevision();
    kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    assertFails(KvError.COMPACTED, () -> slow.forEachRemaining(chunk -> {}));
  }
}
