// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.ShardService.await;
import static dev.balsa.compatibility.ShardService.order;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.consumer.Code;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Upgrades three hosts with strict shards one by one and rolls them back, while the release's
 * remote client writes. In the mixed cluster, each build rejects commands, skips entries, checks
 * states, and recovers and resizes a shard, with the other build as its peer.
 */
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ShardUpgradeIT {
  /** A SQLite shard outside the load, because it loses its quorum. */
  private static final long RECOVERED = 5;

  @TempDir private Path home;
  private ShardService service;
  private ShardOperations operations;
  private int level;
  private int recoveries;

  @AfterEach
  void killProcesses() {
    if (service != null) {
      service.close();
    }
  }

  @ParameterizedTest
  @MethodSource("dev.balsa.compatibility.Build#live")
  void upgradeAndRollbackApplyEachCommandOnce(Build release) throws Exception {
    service = new ShardService(home, release, 3);
    operations = new ShardOperations(service);
    level = release.featureLevel();
    for (ServiceMember host : service.hosts) {
      service.start(host, release, Code.WITHOUT_MIGRATIONS, "");
    }
    ServiceMember first = service.hosts.get(0);
    operations.create();
    order(first, "create " + RECOVERED + " 1 2");
    operations.reject(first);
    operations.haltAndSkip(first);
    service.startClient(release);
    service.startLoad();

    rollTo(Build.CURRENT);
    rollTo(release);
    service.stopLoad();
  }

  private void rollTo(Build build) throws Exception {
    ServiceMember first = service.hosts.get(0);
    ServiceMember second = service.hosts.get(1);
    ServiceMember third = service.hosts.get(2);

    // Both other hosts run the other build, so the checkpoints come from it.
    service.stopAndCompact(first);
    start(first, build);
    ShardService.assertInstalledEveryShard(first);
    service.moveLeadersTo(first);
    operations.reject(first);
    operations.checkStates(first);
    // A halted shard fails the client's calls.
    service.stopLoad();
    operations.haltAndSkip(first);
    service.startLoad();

    // The third host runs the other build throughout the recovery and the resizes.
    ShardOperations.resize(first, RECOVERED, "1 2");
    recoveries++;
    String write = "once " + RECOVERED + " " + recoveries;
    assertThat(second.call(write)).isEqualTo("" + recoveries);
    second.kill();
    ShardOperations.recover(third, first, RECOVERED);
    start(second, build);
    ShardOperations.discard(third, RECOVERED, second);
    ShardOperations.resize(third, RECOVERED, "1 2 3");
    await(third, "recoveries " + RECOVERED, "" + recoveries);
    assertThat(third.call(write)).isEqualTo("" + recoveries);

    third.stop();
    start(third, build);
    assertThat(third.call("state " + RECOVERED)).startsWith("local=" + recoveries + " ");
    assertThat(service.addRemotely(1, "decline")).contains("DECLINED: declined: at index");
    operations.checkStates(third);
  }

  private void start(ServiceMember host, Build build) throws Exception {
    service.start(host, build, Code.WITHOUT_MIGRATIONS, "");
    service.verify(host, level);
    operations.verify(host);
    service.write(host);
  }
}
