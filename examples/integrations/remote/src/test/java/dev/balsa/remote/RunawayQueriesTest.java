// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.query.QueryGuard;
import dev.balsa.raft.service.Codec;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A query that never ends costs only its caller. It asks its guard, as a database does. */
@Tag("slow")
class RunawayQueriesTest extends RemoteFixture {
  record Page(List<String> rows) {}

  private static final Codec<Page> PAGES = Codec.of(Page.class);

  private final AtomicInteger running = new AtomicInteger();
  private final AtomicInteger runs = new AtomicInteger();
  private Protocol<Long, Long, String, Page> protocol;
  private RemoteServer server;

  private Page answer(TestCluster.Total machine, String query) {
    if (!query.equals("endless")) {
      return new Page(Collections.nCopies(Integer.parseInt(query), "x".repeat(1000)));
    }
    runs.incrementAndGet();
    running.incrementAndGet();
    try {
      while (true) {
        QueryGuard.current().onStep();
        LockSupport.parkNanos(1_000_000);
      }
    } finally {
      running.decrementAndGet();
    }
  }

  private RemoteClient<Long, Long, String, Page> start(
      Codec<Page> answers, UnaryOperator<RemoteClient.Builder> settings) throws Exception {
    var host = single(any -> any);
    protocol = new Protocol<>(Codec.LONG, Codec.LONG, Codec.STRING, answers);
    host.server.close();
    server =
        closing(
            RemoteServer.of(protocol, host.node, host.machine, this::answer)
                .bind(host.address)
                .maxMessageBytes(100_000)
                .start());
    var client = closing(settings.apply(RemoteClient.builder(server.address())).build(protocol));
    awaitSuccess(
        () -> client.query("1").get(), failure -> RaftException.from(failure).isRetryable());
    return client;
  }

  private void assertStopsAfter(Runnable leave) {
    await(() -> running.get() == 1);
    leave.run();
    await(() -> running.get() == 0);
  }

  @Test
  void aQueryOrWatchStopsWhenItsCallerLeaves() throws Exception {
    var client =
        start(PAGES, it -> it.timeout(Duration.ofHours(1)).attemptTimeout(Duration.ofHours(1)));
    var query = client.query("endless");
    assertStopsAfter(() -> query.cancel(false));
    var watch = client.watch("endless");
    var unused = watch.next();
    assertStopsAfter(watch::close);
    unused = client.query("endless");
    assertStopsAfter(client::close);

    var channel = channel(server);
    var request = Request.newBuilder().setQuery(encoded("endless"));
    var unary = DataGrpc.newFutureStub(channel).call(request.build());
    assertStopsAfter(() -> unary.cancel(true));
    assertOnWire(
        () -> DataGrpc.newBlockingStub(channel).call(request.setTimeoutMillis(1500).build()),
        "refused",
        "no longer waits");
  }

  @Test
  void aDrainingConnectionStillCancels() throws Exception {
    var client =
        start(PAGES, it -> it.timeout(Duration.ofHours(1)).attemptTimeout(Duration.ofSeconds(2)));
    var query = client.query("endless");
    await(() -> running.get() == 1);
    var behind = client.query("1");
    Thread.sleep(2500); // lets attemptTimeout expire
    query.cancel(false);
    assertThat(behind.get().rows()).hasSize(1);
    assertThat(running).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSubscriptionPausesAfterASlowFailure(boolean hasLimit) throws Exception {
    cluster.options = it -> it.maxQueryTime(Duration.ofSeconds(hasLimit ? 1 : 0));
    var client = start(PAGES, it -> it.timeout(Duration.ofSeconds(3)));
    CompletableFuture<RaftException> outage = new CompletableFuture<>();
    var _ = client.watch("endless").follow(Runnable::run, page -> {}, outage::complete);
    assertThat(outage.get().reasonName()).isEqualTo(hasLimit ? "QUERY_FAILED" : "TIMED_OUT");
    await(() -> running.get() == 0);
    int before = runs.get();
    Thread.sleep(3000); // nothing must happen
    assertThat(runs).hasValue(before);
  }

  @Test
  void anAnswerOfATerabyteIsNotEncodedToItsEnd() throws Exception {
    var client = start(PAGES, any -> any);
    assertRefused(
        client.query("1000000000"),
        "QUERY_FAILED",
        "query String",
        "maxMessageBytes=100000",
        "pages");
    assertRefused(client.watch("1000000000").next(), "QUERY_FAILED", "maxMessageBytes=100000");
    assertThat(client.query("99").get().rows()).hasSize(99);
  }

  @Test
  void anAnswerThatACodecCompressesStillArrives() throws Exception {
    Codec<Page> compressed =
        new Codec<>() {
          @Override
          public void write(Page page, DataOutputStream out) throws IOException {
            var zipped = new GZIPOutputStream(out);
            zipped.write(PAGES.encode(page));
            zipped.finish();
          }

          @Override
          public Page read(DataInputStream in) throws IOException {
            return PAGES.decode(new GZIPInputStream(in).readAllBytes());
          }
        };
    assertThat(start(compressed, any -> any).query("1000").get().rows()).hasSize(1000);
  }
}
