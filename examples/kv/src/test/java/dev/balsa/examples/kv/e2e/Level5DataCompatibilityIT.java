// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.examples.kv.e2e.ShardService.order;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each build opens the other's data of feature level 5: ordered sessions, migration hashes and the
 * recovery marker. Both hosts change their build at once. The first starts from snapshots, and the
 * second replays its logs. The release's remote client keeps its sessions throughout.
 */
@Tag("e2e")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class Level5DataCompatibilityIT {
  private static final int BURST = 20;

  /** How many commands the session of each shard has sent. */
  private final Map<Long, Integer> sent = new TreeMap<>();

  @TempDir private Path home;
  private ShardService service;
  private ServiceMember first;
  private ServiceMember second;
  private ServiceMember client;

  @AfterEach
  void killProcesses() {
    if (service != null) {
      service.close();
    }
  }

  @ParameterizedTest
  @MethodSource(Build.RELEASES_SINCE_LEVEL_5)
  void eachBuildOpensWhatTheOtherStored(Build release) throws Exception {
    service = new ShardService(home, release, 2);
    first = service.hosts.get(0);
    second = service.hosts.get(1);
    start(first, release, 0);
    start(second, release, 0);
    client = service.startClient(release, "OrderedLoad");

    fillAndReopen(1, Build.CURRENT);
    fillAndReopen(2, release);

    second.stop();
    start(second, Build.CURRENT, 0);
    continueSessions();
  }

  private void fillAndReopen(int round, Build reader) throws IOException {
    long sqlite = 100L * round + 1;
    long heap = 100L * round + 4;
    long recovered = 100L * round + 8;
    for (long shard : List.of(sqlite, heap, recovered)) {
      order(first, "create " + shard + " 1 2");
      ShardService.await(second, "version " + shard, "2");
    }
    assertThat(second.call("once " + recovered + " 1")).isEqualTo("1");
    // The catalog must keep its quorum while the second host is down.
    order(first, "catalog-voters 1");
    sent.put(sqlite, 0);
    sent.put(heap, 0);
    continueSessions();
    sent.keySet().forEach(shard -> order(first, "snapshot " + shard));
    // Makes the database durable, so that the hash of its migration is the writer's.
    order(second, "snapshot " + sqlite);
    second.kill();
    Level3Service.recover(first, first, recovered);
    String marker = first.call("branch " + recovered);
    assertThat(marker).matches("term=[1-9]\\d* index=[1-9]\\d* absent=.2. epochs=.\\d+.");
    first.kill();

    start(first, reader, 0);
    assertThat(first.call("branch " + recovered)).isEqualTo(marker);
    start(second, reader, sqlite);
    continueSessions();
    assertThat(editWarnings(first)).as("warnings of an unchanged migration").isZero();
    assertThat(editWarnings(second)).as("warnings of an edited migration").isEqualTo(round);
    for (ServiceMember host : service.hosts) {
      // A host that could not read its own data would have been repaired from its peer.
      assertThat(host.call("installed")).as("snapshots that %s installed", host).isEqualTo("0");
    }
  }

  private void continueSessions() {
    sent.forEach(
        (shard, before) -> {
          int after = before + BURST;
          assertThat(client.call("burst " + shard + " " + BURST))
              .isEqualTo(IntStream.rangeClosed(before + 1, after).boxed().toList().toString());
          for (ServiceMember host : service.hosts) {
            assertThat(host.call("value " + shard + " remote")).isEqualTo("" + after);
          }
        });
    sent.replaceAll((shard, before) -> before + BURST);
  }

  private static long editWarnings(ServiceMember host) throws IOException {
    return Files.readAllLines(host.log()).stream()
        .filter(line -> line.contains("the migration to version 2 was edited"))
        .count();
  }

  private void start(ServiceMember host, Build build, long editedShard) throws IOException {
    service.start(host, build, "Level5Host", "", "" + editedShard);
  }
}
