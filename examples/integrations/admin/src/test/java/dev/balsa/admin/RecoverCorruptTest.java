// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.waiting.Waits;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * {@code recover} after the same command has become corrupt in the log files of all three hosts.
 */
@Tag("slow")
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
class RecoverCorruptTest {
  private static final long CORRUPT_COMMAND = 0x0123_4567_89ab_cdefL;

  @TempDir Path directory;
  private final TestCluster cluster = new TestCluster();

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void oneGroupContinuesFromTheNamedSource() throws Exception {
    start(/* isSharded= */ false);
    try (var client =
        RemoteClient.builder(cluster.host(1).address)
            .timeout(Duration.ofMinutes(2))
            .build(TestCluster.PROTOCOL)) {
      client.propose(5L).get();
      long corrupt = client.propose(CORRUPT_COMMAND).get().index();
      client.propose(100L).get();
      corruptOnAllAndAwaitAdvice(1);

      String loss = "entry " + corrupt + " is corrupt on host 2, so its entries " + corrupt + " to";
      assertThat(admin("recover --from 2 --dry-run").exits(0).err()).contains(loss);
      // Once in the plan, and once in the result.
      assertThat(admin("recover --from 2 --yes").exits(0).err()).containsSubsequence(loss, loss);
      assertThat(client.propose(1L).get().result()).isEqualTo(6);
    }
  }

  @Test
  void aShardIsRecoveredWithAll() throws Exception {
    start(/* isSharded= */ true);
    admin("create 7 --hosts 1,2,3").exits(0);
    cluster.awaitSettledShard(7, 1, 2, 3);
    var client = cluster.host(1).shards.client(7);
    client.proposeOnce("first", 5L).get();
    long corrupt = client.proposeOnce("corrupt", CORRUPT_COMMAND).get().index();
    client.proposeOnce("later", 100L).get();
    corruptOnAllAndAwaitAdvice(7);

    String loss = "entry " + corrupt + " is corrupt on host 1, so its entries " + corrupt + " to";
    assertThat(admin("recover --all --dry-run").exits(0).err()).contains("group 7: " + loss);
    Invocation done = admin("recover --all --yes --json").exits(0);
    assertThat(done.column("action")).containsExactly("recovered");
    assertThat(done.column("problem")).singleElement().asString().startsWith(loss);
    assertThat(cluster.host(1).shards.client(7).proposeOnce("next", 1L).get().value()).isEqualTo(6);
  }

  private void start(boolean isSharded) throws Exception {
    cluster.isPreset = true;
    cluster.start(directory, 3, isSharded, server -> server.authorizer(Authorizer.ALLOW_ALL));
  }

  private void corruptOnAllAndAwaitAdvice(long group) throws Exception {
    for (int id = 1; id <= 3; id++) {
      cluster.host(id).host.find(group).orElseThrow().readIndex().get();
    }
    IntStream.rangeClosed(1, 3).forEach(id -> cluster.host(id).stop());
    for (int id = 1; id <= 3; id++) {
      zeroInLog(directory.resolve("host" + id), Codec.LONG.encode(CORRUPT_COMMAND));
      cluster.restart(id);
    }
    Waits.await(
        "the advice", () -> admin("status").out().matches("(?s).*Next:\\s+# a corrupt entry.*"));
  }

  private static void zeroInLog(Path home, byte[] data) throws IOException {
    try (Stream<Path> files = Files.walk(home)) {
      for (Path segment : files.filter(file -> file.toString().endsWith(".wal")).toList()) {
        String bytes = Files.readString(segment, ISO_8859_1);
        String zeros = "\0".repeat(data.length);
        Files.writeString(segment, bytes.replace(new String(data, ISO_8859_1), zeros), ISO_8859_1);
      }
    }
  }

  private Invocation admin(String command) {
    return Invocation.of(command + " --endpoints " + cluster.host(1).address);
  }
}
