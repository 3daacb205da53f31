// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.ShardService.GROUPS;
import static dev.balsa.compatibility.ShardService.await;
import static dev.balsa.compatibility.ShardService.order;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Upgrades three hosts with shards one by one, rolls them back, upgrades them again and raises the
 * feature level. The release's remote client writes throughout. Upgraded hosts use the preset,
 * which must not end the rollback.
 */
@Tag("extended")
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ShardUpgradeIT {
  @TempDir private Path home;
  private ShardService service;

  @AfterEach
  void killProcesses() {
    if (service != null) {
      service.close();
    }
  }

  /** {@link Level3UpgradeIT} covers the later releases. */
  @ParameterizedTest
  @EnumSource(names = "RELEASE_1A2188A8")
  void upgradeRollbackAndRaiseApplyEachCommandOnce(Build release) throws Exception {
    service = new ShardService(home, release, 3);
    ServiceMember first = service.hosts.get(0);
    ServiceMember second = service.hosts.get(1);
    ServiceMember third = service.hosts.get(2);
    int level = release.featureLevel();
    for (ServiceMember host : service.hosts) {
      service.start(host, release, false);
    }
    service.create();
    service.startClient(release);
    service.startLoad();
    service.write(first);

    // Both other hosts run the release, so the checkpoints come from it.
    catchUpBySnapshot(first, Build.CURRENT, level);
    service.moveLeadersTo(first);
    // A SQLite shard moves from the release to the current build, and a RocksDB shard back.
    createAndMove(5, third, first, level);
    createAndMove(7, first, third, level);
    second.kill();
    start(second, Build.CURRENT, level);
    service.stopLoad();
    service.startLoad();
    third.stop();
    start(third, Build.CURRENT, level);

    // A shard that is created when all hosts run the current build must roll back too.
    createAndMove(6, first, second, level);
    String catalog = first.call("list");
    catchUpBySnapshot(first, release, level);
    service.moveLeadersTo(first);
    second.kill();
    start(second, release, level);
    third.stop();
    start(third, release, level);
    assertThat(third.call("list")).isEqualTo(catalog);
    verifyMovedShards(level);
    service.stopLoad();

    service.startLoad();
    for (ServiceMember host : service.hosts) {
      host.stop();
      start(host, Build.CURRENT, level);
    }
    service.moveLeadersTo(first);
    order(first, "raise-level");
    int newest = Build.CURRENT.featureLevel();
    GROUPS.forEach(group -> await(first, "level " + group, "" + newest));
    verifyMovedShards(newest);
    service.write(second);
    GROUPS.forEach(group -> order(first, "snapshot " + group));
    first.kill();
    start(first, Build.CURRENT, newest);
    service.stopLoad();
  }

  private void start(ServiceMember host, Build build, int level) throws Exception {
    service.start(host, build, build == Build.CURRENT);
    service.verify(host, level);
    service.write(host);
  }

  private void createAndMove(long shard, ServiceMember from, ServiceMember to, int level) {
    order(from, "create " + shard + " " + from.id());
    assertThat(from.call("once " + shard + " 1")).isEqualTo("1");
    order(to, "move " + shard + " " + from.id() + " " + to.id());
    assertThat(to.call("once " + shard + " 2")).isEqualTo("2");
    assertThat(to.call("level " + shard)).isEqualTo("" + level);
  }

  /** Shards 5 to 7 have ended on hosts 1 to 3. */
  private void verifyMovedShards(int level) {
    for (ServiceMember host : service.hosts) {
      long shard = 4L + host.id();
      await(host, "level " + shard, "" + level);
      assertThat(host.call("once " + shard + " 1")).isEqualTo("1");
      assertThat(host.call("state " + shard)).startsWith("local=2 ");
    }
  }

  /** Keeps a host down until the others have compacted their logs, then starts this build. */
  private void catchUpBySnapshot(ServiceMember host, Build build, int level) throws Exception {
    service.stopAndCompact(host);
    start(host, build, level);
    ShardService.assertInstalledEveryShard(host);
  }
}
