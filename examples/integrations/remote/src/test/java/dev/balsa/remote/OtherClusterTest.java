// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.RaftException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Another cluster takes over a client's addresses, as after a restore. */
@Tag("slow")
class OtherClusterTest extends RemoteFixture {
  private TestCluster.Host own;
  private TestCluster.Host other;

  @BeforeEach
  void startClusters() throws Exception {
    own = single(server -> server);
    other =
        closing(new TestCluster())
            .start(directory.resolve("other"), 1, false, server -> server)
            .host(1);
  }

  private static RaftException failureOf(CompletableFuture<?> call) {
    return RaftException.from(call.handle((result, failure) -> failure).join());
  }

  @Test
  void callsAreNotRetryableUntilTheClientsClusterReturns() throws Exception {
    var client = client(RemoteClient.builder(own.address).timeout(Duration.ofSeconds(2)));
    await(() -> client.execute(0L).handle((result, failure) -> failure == null).join());
    own.server.close();
    assertThat(failureOf(client.query("total")).isRetryable()).as("no host answers").isTrue();

    RemoteServer stranger = closing(other.builder().bind(own.address).start());
    List<Callable<CompletableFuture<?>>> calls =
        List.of(() -> client.execute(1L), () -> client.query("total"), client.watch("total")::next);
    for (var call : calls) {
      // On a busy machine, the host may not answer within one timeout.
      RaftException failure =
          awaitValue(() -> failureOf(call.call()), e -> e.toString().contains("another cluster"));
      assertThat(failure.isRetryable()).isFalse();
      assertThat(failure.mayHaveEffect()).isFalse();
      assertThat(failure.reasonName()).isEqualTo("UNREACHABLE");
    }

    stranger.close();
    closing(own.builder().bind(own.address).start());
    await(() -> client.execute(0L).handle((result, failure) -> failure == null).join());
    assertThat(other.machine.total).isZero();
  }

  @Test
  void anUnknownOutcomeStaysUnknown() throws Exception {
    var client = client(RemoteClient.builder(own.address).timeout(Duration.ofSeconds(10)));
    await(() -> client.execute(0L).handle((result, failure) -> failure == null).join());
    CompletableFuture<Void> released = new CompletableFuture<>();
    closing(() -> released.complete(null));
    own.machine.onApply = released::join;
    var command = client.execute(5L);
    await(() -> own.machine.total == 5);
    own.server.close();
    closing(other.builder().bind(own.address).start());

    assertThat(failureOf(command).mayHaveEffect()).isTrue();
  }

  @Test
  void aCallIsRetryableIfAnyOtherHostHasAnsweredSinceItsStart() {
    Hosts hosts = new Hosts(List.of(own.address), null, false, true);
    closing(
        () -> {
          var _ = hosts.loop.parent().shutdownGracefully();
        });
    long start = System.nanoTime();
    hosts.identify(7, "own", start + 1);
    hosts.identify(8, "other", start + 3);
    assertThat(hosts.unreachableSince(start)).isNull();
    assertThat(hosts.unreachableSince(start + 2).getRetryable()).isFalse();
    assertThat(hosts.unreachableSince(start + 4)).isNull();

    hosts.identify(0, "joining", start + 5);
    assertThat(hosts.unreachableSince(start + 2)).isNull();
  }
}
