// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.balsa.raft.testkit.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Real HAProxy, from PATH, with the configuration of the manual. */
@Tag("slow")
@Timeout(300)
class HaproxyTest extends RemoteFixture {
  private static final int ROUND = 100;

  private final List<List<Long>> sums = List.of(new ArrayList<>(), new ArrayList<>());
  private Path program;
  private String front;
  private Process haproxy;

  @Test
  void eachCommandRunsOnceWhileAHostStopsAndTheProxyRestarts() throws Exception {
    Optional<Path> found =
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .map(folder -> Path.of(folder, "haproxy"))
            .filter(Files::isExecutable)
            .findFirst();
    assumeTrue(found.isPresent(), "haproxy is not installed");
    program = found.get();
    var shards = cluster.start(directory, 3, true, server -> server).host(2).shards;
    shards.create(1, Set.of(1L, 2L, 3L)).get();
    shards.create(2, Set.of(3L)).get();
    front = FreePorts.address();
    closing(this::stopProxy);
    startProxy();
    var client =
        client(
            RemoteClient.builder(front)
                .discovery(false)
                .attemptTimeout(Duration.ofHours(1))
                .timeout(Duration.ofMinutes(2)));

    loadDuring(client, () -> {});
    loadDuring(client, cluster.host(1)::stop);
    loadDuring(
        client,
        () -> {
          stopProxy();
          startProxy();
        });

    for (int shard = 1; shard <= 2; shard++) {
      assertThat(sums.get(shard - 1))
          .containsExactlyInAnyOrderElementsOf(
              LongStream.rangeClosed(1, 3 * ROUND).boxed().toList());
      assertThat(client.query(shard, "total").get()).isEqualTo(3 * ROUND);
    }
  }

  /** Half of the commands use a session, and half a key. */
  private void loadDuring(RemoteClient<Long, Long, String, Long> client, AutoCloseable event)
      throws Exception {
    List<CompletableFuture<Long>> calls = new ArrayList<>();
    for (int i = 0; i < 2 * ROUND; i++) {
      long shard = 1L + i % 2;
      String key = sums.get(0).size() + "-" + i;
      calls.add(
          (i % 4 < 2 ? client.propose(shard, 1L) : client.proposeOnce(shard, key, 1L))
              .thenApply(sum -> sum.result()));
      if (i == ROUND) {
        event.close();
      }
    }
    for (int i = 0; i < calls.size(); i++) {
      sums.get(i % 2).add(calls.get(i).get());
    }
  }

  private void startProxy() throws IOException {
    String manual = Files.readString(Path.of("../../../docs/3-build/remote.md")).replace("\r", "");
    String config = manual.split("```haproxy\n", -1)[1].split("```", -1)[0];
    config = config.replace("bind :7200", "bind " + front);
    for (int id = 1; id <= 3; id++) {
      config = config.replace("host" + id + ":7201", cluster.host(id).address);
    }
    assertThat(config).as("only loopback addresses").doesNotContainPattern("bind :|host\\d:");
    Path file = Files.writeString(directory.resolve("haproxy.cfg"), config);
    haproxy =
        new ProcessBuilder(program.toString(), "-db", "-f", file.toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("haproxy.log").toFile())
            .start();
  }

  private void stopProxy() throws Exception {
    if (haproxy != null) {
      assertThat(haproxy.isAlive()).as(Files.readString(directory.resolve("haproxy.log"))).isTrue();
      haproxy.destroyForcibly().waitFor();
    }
  }
}
