// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.examples.kv.e2e.ShardService.GROUPS;
import static dev.balsa.examples.kv.e2e.ShardService.SHARDS;
import static dev.balsa.examples.kv.e2e.ShardService.await;
import static dev.balsa.examples.kv.e2e.ShardService.order;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each build opens the other's catalog and its SQLite, H2, RocksDB and in-memory shards, with their
 * sessions, time, versions, leases and founding ids. The host is a sole voter, so no peer can
 * supply what it fails to read. Each build's remote client calls the other's server.
 */
@Tag("e2e")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ShardDataCompatibilityIT {
  @TempDir private Path home;
  private ShardService service;

  @AfterEach
  void killProcesses() {
    if (service != null) {
      service.close();
    }
  }

  @ParameterizedTest
  @MethodSource(Build.RELEASES_SINCE_LEVEL_2)
  void eachBuildOpensWhatTheOtherStored(Build release) throws IOException {
    service = new ShardService(home, release, 1);
    service.compile(Build.CURRENT, home.resolve("recompiled"));
    ServiceMember host = service.hosts.get(0);
    service.start(host, release, false);
    service.create();

    service.startClient(Build.CURRENT);
    fillAndReopen(host, 5, Build.CURRENT, release.featureLevel());
    service.startClient(release);
    fillAndReopen(host, 6, release, release.featureLevel());

    // The second fill has replaced the first one's alarm, so only this one is ever due.
    for (long shard : SHARDS) {
      host.call("alarm " + shard + " 1");
      await(host, "alarms " + shard, "1");
    }
  }

  /** Stores everything twice: in a snapshot or database, and in the log after it. */
  private void fillAndReopen(ServiceMember host, long deleted, Build reader, int level)
      throws IOException {
    service.startLoad();
    order(host, "create " + deleted + " 1");
    SHARDS.forEach(
        shard -> assertThat(host.call("alarm " + shard + " 86400000")).containsOnlyDigits());
    service.write(host);
    GROUPS.forEach(group -> order(host, "snapshot " + group));
    service.write(host);
    order(host, "delete " + deleted);
    List<String> states = service.stopLoad();
    String catalog = host.call("list");
    assertThat(catalog).contains("1 READY[1] v2", "4 READY[1] v2");

    host.kill();
    service.start(host, reader, false);

    service.verify(host, level);
    assertThat(ShardService.states(host)).isEqualTo(states);
    assertThat(host.call("list")).isEqualTo(catalog);
    assertThat(host.call("info " + deleted)).isEqualTo("DELETED");
    await(host, "groups", GROUPS.toString());
  }
}
