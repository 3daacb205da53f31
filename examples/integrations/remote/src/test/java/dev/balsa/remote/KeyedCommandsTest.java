// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.testkit.CuttableProxy;
import dev.balsa.raft.testkit.FreePorts;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Idempotency keys through the remote client, and what its failures say about themselves. */
@Tag("slow")
class KeyedCommandsTest extends RemoteFixture {
  private static String outcome(Future<?> call) {
    RaftException e = RaftException.from(catchThrowable(call::get));
    return "%s/%s effect=%s retry=%s"
        .formatted(e.reasonName(), e.code(), e.mayHaveEffect(), e.isRetryable());
  }

  @Test
  void aKeyRunsOncePerShardThroughAnyClientAndHost() throws Exception {
    var shards = cluster.start(directory, 2, true, server -> server).host(2).shards;
    shards.create(1, Set.of(1L)).get();
    shards.create(2, Set.of(2L)).get();
    var one = client(cluster.host(1).address);
    var two = client(cluster.host(2).address);

    String order = "order-" + Character.toString(0x1F600);
    var first = one.proposeOnce(2, order, 5L).get();
    assertThat(two.proposeOnce(2, order, 5L).get()).usingRecursiveComparison().isEqualTo(first);
    assertThat(shards.client(2).proposeOnce(order, 5L).get().isDuplicate()).isTrue();
    assertThat(two.proposeOnce(1, order, 7L).get().result()).isEqualTo(7);
    assertThat(outcome(one.proposeOnce(2, order, 6L)))
        .isEqualTo("COMMAND_MISMATCH/ effect=false retry=false");
    assertThat(outcome(one.proposeOnce(3, "k", 1L)))
        .isEqualTo("UNKNOWN_SHARD/ effect=false retry=false");
    for (String key : new String[] {null, "", "k".repeat(256), "a\uD83D", "\uDE00a"}) {
      assertRefused(one.proposeOnce(2, key, 1L), "INVALID_COMMAND", "the key");
    }
    assertThat(one.proposeOnce(2, "k".repeat(255), 1L).get().result()).isEqualTo(6);
  }

  @Test
  void anUnknownOutcomeIsResolvedByRepeatingTheKey() throws Exception {
    cluster.isPreset = true;
    var host = single(server -> server);
    CuttableProxy proxy = closing(new CuttableProxy(host.server.port()));
    var client = client(RemoteClient.builder(proxy.address()).discovery(false));
    client.proposeOnce("a", 1L).get();
    proxy.dropResponses(true);
    var lost = client.proposeOnce("b", 1L);
    await(() -> host.machine.total == 2);
    client.close();
    assertThat(outcome(lost)).isEqualTo("OUTCOME_UNKNOWN/ effect=true retry=true");

    var next = client(host.address);
    assertThat(next.proposeOnce("b", 1L).get().result()).isEqualTo(2);
    assertThat(outcome(next.proposeOnce("c", Long.MIN_VALUE)))
        .isEqualTo("DECLINED/too-small effect=false retry=false")
        .isEqualTo(outcome(TypedClient.of(Codec.LONG, host.node).proposeOnce("d", Long.MIN_VALUE)));
    assertThat(host.machine.total).isEqualTo(2);
  }

  @Test
  void aClientThatReachesNoServerReportsNoEffect() throws Exception {
    var client = client(RemoteClient.builder(FreePorts.address()).timeout(Duration.ofMillis(200)));
    assertThat(outcome(client.proposeOnce("a", 1L)))
        .matches("(UNREACHABLE|TIMED_OUT)/ effect=false retry=true");
  }
}
