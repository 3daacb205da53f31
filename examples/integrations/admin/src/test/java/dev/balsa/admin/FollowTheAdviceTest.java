// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.TestCluster;
import java.io.StringReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drills on real processes. The operator can only paste the commands that {@code status} prints: no
 * host or disk comes back, and no code is corrected.
 */
@Tag("e2e")
@Timeout(300)
class FollowTheAdviceTest {
  private static final String TOOL = "    balsa-admin ";

  @TempDir Path directory;
  private HostProcesses hosts;
  private RemoteClient<Long, Long, String, Long> client;

  @BeforeEach
  void start() throws Exception {
    hosts = new HostProcesses(directory);
    for (int id = 1; id <= 3; id++) {
      hosts.start(id);
    }
    awaitStatus(status -> status.status() == 0);
    client =
        RemoteClient.builder(hosts.remote(1))
            .timeout(Duration.ofMinutes(2))
            .build(TestCluster.PROTOCOL);
  }

  @AfterEach
  void stop() {
    hosts.close();
    if (client != null) {
      client.close();
    }
  }

  @Test
  void theCatalogAndTwoShardsLoseTheirQuorumForGood() throws Exception {
    create(7, "1,2", 5);
    create(8, "1,3", 6);
    create(9, "1", 7);
    hosts.destroy(2);
    hosts.destroy(3);

    List<String> commands = follow("no-quorum", "start hosts 2 and 3");

    assertThat(commands.get(0)).startsWith("recover --all");
    assertThat(List.of(add(7, 1), add(8, 1), add(9, 1))).containsExactly(6L, 7L, 8L);
  }

  @Test
  void aCommandHaltsAShard() throws Exception {
    create(7, "1,2,3", 5);
    assertThatThrownBy(() -> add(7, Long.MAX_VALUE)).isInstanceOf(ExecutionException.class);

    assertThat(follow("group-halted", "never takes effect")).allMatch(it -> it.startsWith("skip"));

    assertThat(add(7, 1)).isEqualTo(6);
  }

  @Test
  void theOnlyDiskOfAShardIsLost() throws Exception {
    create(7, "3", 5);
    create(8, "1,2,3", 6);
    admin("backup " + backup()).exits(0);
    add(7, 100);
    add(8, 100);
    hosts.destroy(3);
    hosts.start(3);
    // Its peer port opens first, and no lossy step is advised before it has reported.
    awaitStatus(it -> it.out().contains("3 of 3 hosts answer"));

    List<String> commands = follow("shard-lost", "all writes since the backup are lost");

    assertThat(commands.get(0)).startsWith("restore");
    assertThat(List.of(add(7, 1), add(8, 1))).containsExactly(6L, 107L);
  }

  /** Waits for the problem, and runs the first command on each screen until all is healthy. */
  private List<String> follow(String problem, String advice) throws InterruptedException {
    Invocation status = awaitStatus(it -> it.out().contains(problem + " (critical)"));
    assertThat(status.exits(7).out()).contains(advice);
    List<String> commands = new ArrayList<>();
    while (status.status() != 0) {
      String line =
          status.out().lines().filter(it -> it.startsWith(TOOL)).findFirst().orElseThrow();
      String command = line.substring(TOOL.length()).replace("BACKUP_FILE", backup());
      Invocation result = Invocation.of(new StringReader("yes\n"), command);
      commands.add(command);
      assertThat(commands).as("%s%s", status.out(), result).hasSizeLessThan(30);
      Thread.sleep(500);
      status = awaitStatus(it -> it.status() == 0 || it.out().contains(TOOL));
    }
    return commands;
  }

  private Invocation awaitStatus(Predicate<Invocation> condition) {
    return awaitValue(() -> admin("status"), condition);
  }

  private void create(long shard, String on, long amount) throws Exception {
    admin("create " + shard + " --hosts " + on).exits(0);
    // A new shard serves before it has the feature level that a halt and a recovery need.
    String newest = String.valueOf(RaftHost.supportedFeatureLevel());
    awaitValue(
        () -> admin("groups --json").exits(0).column("level"),
        levels -> levels.stream().allMatch(newest::equals));
    add(shard, amount);
  }

  /** Returns the shard's new total. */
  private long add(long shard, long amount) throws Exception {
    return client.propose(shard, amount).get().result();
  }

  private String backup() {
    return directory.resolve("backup.tar").toString();
  }

  private Invocation admin(String command) {
    return Invocation.of(command + " --endpoints " + hosts.remote(1));
  }
}
