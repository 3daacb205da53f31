// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.remote.Authorizer;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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

  private String addVoter(int id) {
    TestCluster.Host host = cluster.host(id);
    return "add %s %s --client-address %s --promote".formatted(id, host.peerAddress, host.address);
  }

  private Invocation admin(String command) {
    return Invocation.of(command + " --endpoints " + cluster.host(1).address);
  }
}
