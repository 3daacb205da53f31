// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.RaftException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** How {@code forEach} and {@code follow} end. The query fails while the total is 1. */
@Isolated
@Tag("slow")
class SubscriptionTest extends RemoteFixture {
  private final BlockingQueue<Long> totals = new LinkedBlockingQueue<>();
  private final BlockingQueue<RaftException> outages = new LinkedBlockingQueue<>();
  private RemoteServer server;
  private RemoteClient<Long, Long, String, Long> client;
  private CapturedLog log;

  @BeforeEach
  void start() throws Exception {
    var host = single(builder -> builder);
    QueryHandler<TestCluster.Total, String, Long> handler =
        (machine, query) -> machine.answer(machine.total == 1 ? "for one" : query);
    server =
        closing(RemoteServer.of(TestCluster.PROTOCOL, host.node, host.machine, handler).start());
    client = client(RemoteClient.builder(server.address()).discovery(false));
    log = closing(new CapturedLog());
  }

  @Test
  void forEachReportsTheLastingFailureThatEndsIt() throws Exception {
    client.propose(1L).get();
    assertRefused(
        client.watch("total").forEach(Runnable::run, totals::add, outages::add), "QUERY_FAILED");
    assertThat(outages).extracting(RaftException::reasonName).containsExactly("QUERY_FAILED");
    assertThat(log.text()).contains("a watch has ended", "no query for one");
  }

  @Test
  void followReportsALastingFailureOnceAndGoesOnWhenItHasPassed() throws Exception {
    Executor executor = Runnable::run;
    Watch<Long> watch = client.watch("total");
    var ended = watch.follow(executor, totals::add, outages::add);
    assertThat(totals.take()).isZero();
    client.propose(1L).get();
    await(() -> metric(server, "refused") >= 2);
    client.propose(-1L).get();
    assertThat(totals.take()).isZero();

    client.close();
    assertRefused(ended, "the client is closed");
    assertThat(outages).extracting(RaftException::reasonName).containsExactly("QUERY_FAILED");
    assertThat(log.text()).containsOnlyOnce("a watch has");
  }

  @Test
  void aConsumerOrAnExecutorThatThrowsIsReported() {
    var thrown = new RejectedExecutionException("injected");
    var byConsumer =
        client
            .watch("total")
            .follow(
                Runnable::run,
                total -> {
                  throw thrown;
                },
                outages::add);
    assertThatThrownBy(byConsumer::get).hasCause(thrown);
    assertThat(outages).extracting(Throwable::getCause).containsExactly(thrown);
    assertThat(log.text()).contains("its consumer threw");

    var byExecutor =
        client
            .watch("total")
            .follow(
                task -> {
                  throw thrown;
                },
                totals::add,
                outages::add);
    assertThatThrownBy(byExecutor::get).hasCause(thrown);
    await(() -> log.text().contains("its executor refused"));
  }
}
