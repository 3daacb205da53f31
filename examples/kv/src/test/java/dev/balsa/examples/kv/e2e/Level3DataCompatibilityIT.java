// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.examples.kv.e2e.ShardService.GROUPS;
import static dev.balsa.examples.kv.e2e.ShardService.SHARDS;
import static dev.balsa.examples.kv.e2e.ShardService.await;
import static dev.balsa.examples.kv.e2e.ShardService.order;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each build opens the other's data of feature level 3, and restores its backup: group settings,
 * rejections, bound sessions, skipped entries, the findings of state checks, and recovered and
 * resized shards. Both hosts change their build at once, so no peer can supply what a build fails
 * to read. The first host starts from snapshots, and the second replays its logs.
 */
@Tag("e2e")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class Level3DataCompatibilityIT {
  /** One build's turn to write, with the shards that it adds. Those ids give RocksDB machines. */
  private record Round(int number, Build writer, Build reader) {
    long abandoned() {
      return 100L * number + 3;
    }

    long diverged() {
      return 100L * number + 7;
    }

    long growing() {
      return 100L * number + 11;
    }
  }

  @TempDir private Path home;
  private ShardService service;
  private Level3Service level3;
  private ServiceMember first;
  private ServiceMember second;
  private ServiceMember restored;

  @AfterEach
  void killProcesses() {
    if (service != null) {
      service.close();
    }
    if (restored != null) {
      restored.kill();
    }
  }

  @ParameterizedTest
  @MethodSource(Build.RELEASES_SINCE_LEVEL_3)
  void eachBuildOpensAndRestoresWhatTheOtherStored(Build release) throws IOException {
    service = new ShardService(home, release, 2);
    service.compile(Build.CURRENT, home.resolve("recompiled"));
    level3 = new Level3Service(service);
    first = service.hosts.get(0);
    second = service.hosts.get(1);
    level3.start(first, release);
    level3.start(second, release);
    level3.create();
    // The catalog must keep its quorum while the second host is down.
    order(first, "catalog-voters 1");

    fillAndReopen(new Round(1, release, Build.CURRENT), release.featureLevel());
    if (release.isCheckedInFull()) {
      fillAndReopen(new Round(2, Build.CURRENT, release), release.featureLevel());
    }
  }

  private void fillAndReopen(Round round, int level) throws IOException {
    recoverAndResize(round);
    leaveFindings(round.diverged());
    // Every replica takes a snapshot after a skip, so the entries to replay must follow it.
    level3.haltAndSkip(first);
    service.write(first);
    level3.reject(first);
    List<String> hashes = level3.checkStates(first);
    List<String> states = ShardService.states(first);
    Path backup = home.resolve("backup-" + round.number() + ".tar");
    String contents = first.call("backup " + backup);
    assertThat(contents)
        .contains("group=1 level=" + level + " version=2 durable=true")
        .contains("group=4 level=" + level + " version=2 durable=false");
    leaveResizeUnfinished(round.growing());
    GROUPS.forEach(group -> order(first, "snapshot " + group));
    String unexpected = second.call("unexpected");
    service.close();

    Path directory = Files.createDirectory(home.resolve("restored-" + round.number()));
    restored = ServiceMember.cluster(directory, 1).get(0);
    level3.restore(restored, round.reader(), backup);
    assertThat(restored.call("verify " + backup)).isEqualTo(contents);
    service.repeatWrites(restored);
    verifyShards(restored, states, hashes);
    restored.kill();

    level3.start(first, round.reader());
    level3.start(second, round.reader());
    for (ServiceMember host : service.hosts) {
      service.verify(host, level);
      verifyShards(host, states, hashes);
      assertThat(host.call("unexpected")).as("%s", host).isEqualTo(unexpected);
      assertThat(host.call("undecided " + round.diverged())).as("%s", host).isEqualTo("[1, 2]");
      await(host, "placement " + round.growing(), "READY [1, 2]");
    }
    // A host that could not read its own data would have been repaired from its peer.
    assertThat(first.call("installed"))
        .as("snapshots that the first host installed")
        .isEqualTo("0");
    assertThat(second.call("installed")).as("snapshots, for the new replica only").isEqualTo("1");
  }

  /** Recovers each shard without the second host, and then gives that host a new replica. */
  private void recoverAndResize(Round round) throws IOException {
    order(first, "create " + round.abandoned() + " 1 2");
    await(second, "once " + round.abandoned() + " 1", "1");
    second.kill();
    Level3Service.recover(first, first, round.abandoned());
    SHARDS.forEach(shard -> Level3Service.recover(first, first, shard));
    level3.start(second, round.writer());
    for (long shard : SHARDS) {
      Level3Service.discard(first, shard, second);
      Level3Service.resize(first, shard, "1 2");
      assertThat(second.call("recoveries " + shard)).isEqualTo("" + round.number());
      service.recordSettings(first, shard);
    }
    // This replica is not discarded, so the catalog keeps its report.
    Level3Service.awaitUnexpected(first, round.abandoned(), second);
  }

  private void leaveFindings(long shard) {
    order(first, "create " + shard + " 1 2");
    assertThat(first.call("send " + shard + " diverge key")).isEqualTo("1");
    assertThat(Level3Service.check(first, shard)).startsWith("UNDECIDED");
    await(second, "undecided " + shard, "[1, 2]");
    order(first, "snapshot " + shard);
  }

  /** The second host cannot start the new replica until it is restarted. */
  private void leaveResizeUnfinished(long shard) {
    order(first, "create " + shard + " 1");
    order(first, "snapshot " + shard);
    order(second, "block " + shard);
    order(first, "begin-resize " + shard + " 1 2");
    await(second, "placement " + shard, "JOINING [1]");
  }

  private void verifyShards(ServiceMember host, List<String> states, List<String> hashes) {
    level3.verify(host);
    assertThat(ShardService.states(host)).as("%s", host).isEqualTo(states);
    assertThat(level3.checkStates(host)).as("%s", host).isEqualTo(hashes);
  }
}
