// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.pause;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** jetcd half-closes a stream whose watch was refused, and retries with a new token. */
@Tag("e2e")
@Timeout(300)
class JetcdTokenExpiryTest {
  @Test
  void watcherCreatedWithAnExpiredTokenGetsItsEvents() throws Exception {
    try (Cluster cluster =
        Cluster.start("token", 1, Cluster.program(), List.of("--auth-token-ttl=2"))) {
      String endpoint = "--endpoints=" + cluster.endpoints();
      Shell.run("etcdctl", endpoint, "user", "add", "root:r").succeeds();
      Shell.run("etcdctl", endpoint, "auth", "enable").succeeds();
      try (io.etcd.jetcd.Client client =
          io.etcd.jetcd.Client.builder()
              .endpoints(cluster.member(1).clientUrl())
              .user(bytes("root"))
              .password(bytes("r"))
              .build()) {
        var written =
            client.getKVClient().put(bytes("key"), bytes("value")).get(DEADLINE_SECONDS, SECONDS);
        pause(2_500);
        BlockingQueue<String> heard = new LinkedBlockingQueue<>();
        client
            .getWatchClient()
            .watch(
                bytes("key"),
                WatchOption.builder().withRevision(written.getHeader().getRevision()).build(),
                Watch.listener(
                    response ->
                        heard.add(
                            response.getEvents().get(0).getKeyValue().getValue().toString(UTF_8)),
                    failure -> heard.add(failure.getMessage())));
        assertThat(heard.poll(DEADLINE_SECONDS, SECONDS)).contains("invalid auth token");
        assertThat(heard.poll(DEADLINE_SECONDS, SECONDS)).isEqualTo("value");
      }
    }
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }
}
