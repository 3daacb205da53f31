// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.ShardService.await;
import static dev.balsa.compatibility.ShardService.order;
import static org.assertj.core.api.Assertions.assertThat;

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
class Level3UpgradeIT {
  /** A SQLite shard outside the load, because it loses its quorum. */
  private static final long RECOVERED = 5;

  @TempDir private Path home;
  private ShardService service;
  private Level3Service level3;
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
    level3 = new Level3Service(service);
    level = release.featureLevel();
    for (ServiceMember host : service.hosts) {
      level3.start(host, release);
    }
    ServiceMember first = service.hosts.get(0);
    level3.create();
    order(first, "create " + RECOVERED + " 1 2");
    level3.reject(first);
    level3.haltAndSkip(first);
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
    level3.reject(first);
    level3.checkStates(first);
    // A halted shard fails the client's calls.
    service.stopLoad();
    level3.haltAndSkip(first);
    service.startLoad();

    // The third host runs the other build throughout the recovery and the resizes.
    Level3Service.resize(first, RECOVERED, "1 2");
    recoveries++;
    String write = "once " + RECOVERED + " " + recoveries;
    assertThat(second.call(write)).isEqualTo("" + recoveries);
    second.kill();
    Level3Service.recover(third, first, RECOVERED);
    start(second, build);
    Level3Service.discard(third, RECOVERED, second);
    Level3Service.resize(third, RECOVERED, "1 2 3");
    await(third, "recoveries " + RECOVERED, "" + recoveries);
    assertThat(third.call(write)).isEqualTo("" + recoveries);

    third.stop();
    start(third, build);
    assertThat(third.call("state " + RECOVERED)).startsWith("local=" + recoveries + " ");
    assertThat(service.addRemotely(1, "decline")).contains("DECLINED: declined: at index");
    level3.checkStates(third);
  }

  private void start(ServiceMember host, Build build) throws Exception {
    level3.start(host, build);
    service.verify(host, level);
    level3.verify(host);
    service.write(host);
  }
}
