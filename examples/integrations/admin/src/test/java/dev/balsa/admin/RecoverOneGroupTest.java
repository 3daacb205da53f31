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

@Tag("slow")
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
class RecoverOneGroupTest {
  @TempDir Path directory;
  private final TestCluster cluster = new TestCluster();

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aRunningClientGoesOnAndNoIndexIsIssuedTwice() throws Exception {
    cluster.isPreset = true;
    cluster.start(directory, 3, false, server -> server.authorizer(Authorizer.ALLOW_ALL));
    assertThat(admin("recover --yes").exits(1).err()).contains("it has a quorum");
    assertThat(admin("recover --all --yes").exits(0).err()).contains("every group has a quorum");
    assertThat(admin("recover 7 --yes").exits(1).err()).contains("has only group 1");

    try (var client =
        RemoteClient.builder(cluster.host(1).address, cluster.host(2).address)
            .timeout(Duration.ofMinutes(2))
            .build(TestCluster.PROTOCOL)) {
      client.propose(5L).get();
      cluster.host(1).node.readIndex().get();
      cluster.host(1).stop();
      long lostIndex = client.propose(100L).get().index();
      cluster.host(2).stop();
      cluster.host(3).stop();
      cluster.restart(1);

      assertThat(admin("recover --dry-run --json").exits(0).column("becomes"))
          .containsExactly("source", "learner", "learner");
      assertThat(admin("recover --yes").exits(0).out()).contains("recovered group 1 from host 1");

      var next = client.propose(1L).get();
      assertThat(next.result()).isEqualTo(6);
      assertThat(next.index()).isGreaterThan(lostIndex);
    }

    // Host 2 returns without its disk, and host 4 replaces host 3.
    Files.move(directory.resolve("host2"), directory.resolve("lost"));
    cluster.restart(2);
    admin(addVoter(2)).exits(0);
    admin("remove 3 --yes").exits(0);
    cluster.join();
    admin(addVoter(4)).exits(0);
    assertThat(admin(addVoter(4)).exits(0).out()).contains("added voter 4");
    assertThat(cluster.host(1).node.status().membership().voters().toArray())
        .containsExactly(1, 2, 4);
    TestCluster.Host added = cluster.host(4);
    assertThat(added.node.read(() -> added.machine.total).get()).isEqualTo(6);

    // Host 3 is stopped, so a learner at its address never catches up.
    String absent = "add 5 " + cluster.host(3).peerAddress + " --promote --timeout 2s";
    assertThat(admin(absent).err()).contains("member 5 is added, but its promotion has failed");
    assertThat(cluster.host(1).node.status().membership().isVoter(5)).isFalse();
  }

  @Test
  void statusAdvisesARecoveryThatDropsACorruptEntry() throws Exception {
    long marker = 0x0123_4567_89ab_cdefL;
    cluster.isPreset = true;
    cluster.start(directory, 3, false, server -> server.authorizer(Authorizer.ALLOW_ALL));
    try (var client =
        RemoteClient.builder(cluster.host(1).address)
            .timeout(Duration.ofMinutes(2))
            .build(TestCluster.PROTOCOL)) {
      client.propose(5L).get();
      long corrupt = client.propose(marker).get().index();
      client.propose(100L).get();
      for (int id = 1; id <= 3; id++) {
        cluster.host(id).node.readIndex().get();
      }
      IntStream.rangeClosed(1, 3).forEach(id -> cluster.host(id).stop());
      for (int id = 1; id <= 3; id++) {
        corruptInLog(directory.resolve("host" + id), Codec.LONG.encode(marker));
        cluster.restart(id);
      }
      Waits.await(
          "the advice", () -> admin("status").out().contains("Next:\n    # a corrupt entry"));

      String loss = "entry " + corrupt + " is corrupt on host 2, so its entries " + corrupt + " to";
      assertThat(admin("recover --from 2 --dry-run").exits(0).err()).contains(loss);
      assertThat(admin("recover --from 2 --yes").exits(0).err()).containsSubsequence(loss, loss);
      assertThat(client.propose(1L).get().result()).isEqualTo(6);
    }
  }

  private static void corruptInLog(Path home, byte[] data) throws IOException {
    try (Stream<Path> files = Files.walk(home)) {
      for (Path segment : files.filter(file -> file.toString().endsWith(".wal")).toList()) {
        String bytes = Files.readString(segment, ISO_8859_1);
        String zeros = "\0".repeat(data.length);
        Files.writeString(segment, bytes.replace(new String(data, ISO_8859_1), zeros), ISO_8859_1);
      }
    }
  }

  private String addVoter(int id) {
    TestCluster.Host host = cluster.host(id);
    return "add %s %s --client-address %s --promote".formatted(id, host.peerAddress, host.address);
  }

  private Invocation admin(String command) {
    return Invocation.of(command + " --endpoints " + cluster.host(1).address);
  }
}
