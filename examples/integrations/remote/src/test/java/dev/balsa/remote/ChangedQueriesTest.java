// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.RequestBatch;
import dev.balsa.remote.proto.ResponseBatch;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client of the release {@link Old} asks a server of the release {@link Next}. */
@Tag("slow")
@SuppressWarnings("SameNameButDifferent") // two releases of the same types
class ChangedQueriesTest extends RemoteFixture {
  interface Old {
    sealed interface Query {}

    record Fits(long width, long height) implements Query {}

    record Get(String what) implements Query {}

    sealed interface Answer {}

    record Stock(long used, long free) implements Answer {}

    record Verdict(boolean fits) implements Answer {}

    record Parcel(Stage stage) implements Answer {}

    enum Stage {
      SENT
    }

    Protocol<Long, Long, Query, Answer> PROTOCOL =
        new Protocol<>(Codec.LONG, Codec.LONG, Codec.of(Query.class), Codec.of(Answer.class));
  }

  /** Swaps Fits and Stock, renames in Get and Verdict, and adds a constant and a subtype. */
  interface Next {
    sealed interface Query {}

    record Fits(long height, long width) implements Query {}

    record Get(String name) implements Query {}

    sealed interface Answer {}

    record Stock(long free, long used) implements Answer {}

    record Verdict(boolean isFitting) implements Answer {}

    record Parcel(Stage stage) implements Answer {}

    record Lost() implements Answer {}

    enum Stage {
      SENT,
      RETURNED
    }

    Protocol<Long, Long, Query, Answer> PROTOCOL =
        new Protocol<>(Codec.LONG, Codec.LONG, Codec.of(Query.class), Codec.of(Answer.class));

    static Answer answer(Query query) {
      if (query instanceof Fits box && box.height() > 10) {
        throw RejectedException.of("too-high", "the box is too high");
      }
      return switch (query instanceof Get get ? get.name() : "") {
        case "stock" -> new Stock(47, 3);
        case "sent" -> new Parcel(Stage.SENT);
        case "returned" -> new Parcel(Stage.RETURNED);
        case "lost" -> new Lost();
        default -> new Verdict(true);
      };
    }
  }

  private static final String FITS = "the client's Fits(Long width, Long height) differs from";
  private static final String STOCK = "the server's Stock(Long free, Long used) differs from";
  private static final String ORDER = "deploy the clients that read it before anything writes it";

  private TestCluster.Host host;

  @BeforeEach
  void startHost() throws Exception {
    host = single(settings -> settings);
    host.server.close();
  }

  private RemoteServer.Builder nextRelease() {
    return RemoteServer.of(
            Next.PROTOCOL, host.node, host.machine, (machine, query) -> Next.answer(query))
        .bind(host.address);
  }

  private RemoteClient<Long, Long, Old.Query, Old.Answer> oldClient() {
    return closing(RemoteClient.builder(host.address).build(Old.PROTOCOL));
  }

  @Test
  void onlyCallsWithASwappedRecordAreRefused() throws Exception {
    closing(nextRelease().start());
    var client = oldClient();

    // The first call of the connection, which the server rejects because it has misread it.
    assertRefused(client.query(new Old.Fits(80, 5)), "QUERY_FAILED", FITS);
    assertRefused(client.query(new Old.Fits(5, 80)), "QUERY_FAILED", FITS);
    assertRefused(client.queryAtLeast(0, 0, new Old.Fits(5, 80)), FITS);
    assertRefused(client.watch(new Old.Fits(5, 80)).next(), FITS);
    assertRefused(client.query(new Old.Get("stock")), "RESULT_UNREADABLE", STOCK);
    assertRefused(oldClient().watch(new Old.Get("stock")).next(), STOCK);

    assertThat(client.query(new Old.Get("")).get()).isEqualTo(new Old.Verdict(true));
    assertThat(client.watch(new Old.Get("sent")).next().get())
        .isEqualTo(new Old.Parcel(Old.Stage.SENT));
    assertThat(client.execute(1L).get().result()).isEqualTo(1);
  }

  @Test
  void aNewConstantOrSubtypeNamesTheOrderOfDeployment() throws Exception {
    closing(nextRelease().start());
    var client = oldClient();

    assertRefused(client.query(new Old.Get("returned")), "Stage has no RETURNED", ORDER);
    assertRefused(client.watch(new Old.Get("lost")).next(), "Answer has no Lost", ORDER);
    var results = new Protocol<>(Codec.LONG, Codec.of(Old.Stage.class), Codec.STRING, Codec.STRING);
    assertUnknown(closing(RemoteClient.builder(host.address).build(results)).execute(1L), ORDER);
  }

  @Test
  void aWatchIsRefusedAfterTheUpgradeEvenIfItsAnswerStaysTheSame() throws Exception {
    var client = oldClient();
    Watch<Old.Answer> first = client.watch(new Old.Fits(5, 80));
    Watch<Old.Answer> second = client.watch(new Old.Fits(5, 80));
    RemoteServer before =
        closing(
            RemoteServer.of(
                    Old.PROTOCOL, host.node, host.machine, (machine, any) -> new Old.Verdict(true))
                .bind(host.address)
                .start());
    assertThat(first.next().get()).isEqualTo(new Old.Verdict(true));
    assertThat(second.next().get()).isEqualTo(new Old.Verdict(true));
    before.close();
    closing(nextRelease().start());
    client.execute(1L).get(); // reconnects, so that no failure precedes the watches' attempts

    assertRefused(first.next().orTimeout(30, SECONDS), FITS);
    assertRefused(second.next().orTimeout(30, SECONDS), FITS);
  }

  @Test
  void aPipelineGetsTheRecordsOnceAndOnlyIfItMayQuery() throws Exception {
    try (RemoteServer open = nextRelease().start()) {
      assertThat(batchesWithRecords(open)).isEqualTo(1);
    }
    var denying = nextRelease().authorizer((caller, action, group) -> false);
    assertThat(batchesWithRecords(closing(denying.start()))).isZero();
  }

  private int batchesWithRecords(RemoteServer server) throws InterruptedException {
    BlockingQueue<ResponseBatch> batches = new LinkedBlockingQueue<>();
    StreamObserver<RequestBatch> out =
        DataGrpc.newStub(channel(server))
            .pipeline(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ResponseBatch batch) {
                    batches.add(batch);
                  }

                  @Override
                  public void onError(Throwable error) {}

                  @Override
                  public void onCompleted() {}
                });
    ByteString query = ByteString.copyFrom(Old.PROTOCOL.queries().encode(new Old.Get("")));
    int count = 0;
    for (int id = 1; id <= 3; id++) {
      Request request = Request.newBuilder().setId(id).setQuery(query).build();
      out.onNext(RequestBatch.newBuilder().addRequests(request).build());
      ResponseBatch batch;
      do {
        batch = batches.take();
        count += batch.getQueryRecords().isEmpty() && batch.getAnswerRecords().isEmpty() ? 0 : 1;
      } while (batch.getResponsesCount() == 0);
    }
    out.onCompleted();
    return count;
  }
}
