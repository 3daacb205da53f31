// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.examples.kv.e2e.ShardService.GROUPS;
import static dev.balsa.examples.kv.e2e.ShardService.SHARDS;
import static dev.balsa.examples.kv.e2e.ShardService.await;
import static dev.balsa.examples.kv.e2e.ShardService.order;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each build opens the other's data of feature level 4: migrations and their refusals, automatic
 * skips, service ids and replaced shards. Both hosts change their build at once, so no peer can
 * supply what a build fails to read. The first host starts from snapshots, and the second replays
 * its logs. Then the two builds do the same as peers, and the feature level is raised.
 */
@Tag("e2e")
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class Level4DataCompatibilityIT {
  /** A SQLite shard whose rows make it refuse the migration to version 3. */
  private static final long REFUSING = 5;

  /** A RocksDB shard that is restored while it serves. */
  private static final long REPLACED = 7;

  /** Each request whose answer is in the replicated state, and that answer. */
  private final Map<String, String> answers = new LinkedHashMap<>();

  @TempDir private Path home;
  private ShardService service;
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
  @MethodSource(Build.RELEASES_SINCE_LEVEL_4)
  void eachBuildOpensAndRestoresWhatTheOtherStored(Build release) throws Exception {
    service = new ShardService(home, release, 2);
    first = service.hosts.get(0);
    second = service.hosts.get(1);
    int level = release.featureLevel();
    deploy(release, 2);
    create();

    deploy(release, 3);
    fill(3);
    reopen(Build.CURRENT, 4, level);
    fill(4);
    if (release.isCheckedInFull()) {
      rollBackAndUpgradeOneByOne(release);
    }
    raiseFeatureLevel();
  }

  private void rollBackAndUpgradeOneByOne(Build release) throws Exception {
    int level = release.featureLevel();
    reopen(release, 5, level);

    second.stop();
    start(second, Build.CURRENT, 5);
    fill(5);
    service.hosts.forEach(host -> verify(host, level));

    first.stop();
    start(first, Build.CURRENT, 5);
  }

  private void raiseFeatureLevel() {
    await(
        "a raise by the catalog's leader",
        () -> service.hosts.stream().anyMatch(host -> "ok".equals(host.attempt("raise-level"))));
    int newest = Build.CURRENT.featureLevel();
    GROUPS.forEach(group -> await(first, "level " + group, "" + newest));
    service.hosts.forEach(host -> verify(host, newest));
  }

  /** A new service migrates to its supported version by itself. */
  private void create() {
    for (long shard : List.of(1L, 2L, 3L, 4L, REFUSING, REPLACED)) {
      order(first, "create " + shard + " 1 2");
      await(first, "version " + shard, "2");
    }
    record("once " + REFUSING + " 1", "1");
    record("send " + REFUSING + " migrated-3 conflict", "1");
  }

  /** Every replica takes a snapshot after a skip, so the migration to replay must follow it. */
  private void fill(int version) {
    String writes = "" + (version - 2);
    for (long shard : SHARDS) {
      record("send " + shard + " fail fail-" + version, "SKIPPED: at index \\d+");
      record("once " + shard + " " + version, writes);
    }
    assertThat(first.call("migrate " + version)).isEqualTo("MIGRATION_REFUSED");
    for (long shard : SHARDS) {
      await(first, "version " + shard, "" + version);
      record("value " + shard + " migrated-" + version, writes);
    }
    record("version " + REFUSING, "2");
    await(first, "version " + REPLACED, "" + version);
    GROUPS.forEach(group -> order(first, "snapshot " + group));
  }

  private void record(String request, String pattern) {
    String answer = first.call(request);
    assertThat(answer).as("%s: %s", first, request).matches(pattern);
    answers.put(request, answer);
  }

  /** Gives the directories and a backup to the other build, which supports the next version. */
  private void reopen(Build reader, int version, int level) throws IOException {
    List<String> states = ShardService.states(first);
    Path backup = home.resolve("for-" + reader + ".tar");
    String ids = backUp(first, backup);
    assertThat(ids).contains("permanent=true").doesNotContain("false", "unknown", "origin=0");
    service.close();

    Path directory = Files.createDirectory(home.resolve("restored-by-" + reader));
    restored = ServiceMember.cluster(directory, 1).get(0);
    service.start(restored, reader, "Level4Host", backup.toString(), "" + version);
    assertThat(ShardService.states(restored)).as("%s", restored).isEqualTo(states);
    assertThat(backUp(restored, directory.resolve("again.tar"))).isEqualTo(ids);
    restored.kill();

    deploy(reader, version);
    for (ServiceMember host : service.hosts) {
      verify(host, level);
      assertThat(ShardService.states(host)).as("%s", host).isEqualTo(states);
      // A host that could not read its own data would have been repaired from its peer.
      assertThat(host.call("installed")).as("snapshots that %s installed", host).isEqualTo("0");
    }
    replaceLiveShard(backup, version);
    assertThat(backUp(first, home.resolve("by-" + reader + ".tar"))).isEqualTo(ids);
  }

  /** Returns the service id and the origin of each group. */
  private static String backUp(ServiceMember host, Path file) {
    host.call("backup " + file);
    return host.call("ids " + file);
  }

  /** The restore would refuse a backup with another service id. */
  private void replaceLiveShard(Path backup, int key) {
    assertThat(first.call("once " + REPLACED + " " + key)).isEqualTo("1");
    order(first, "replace " + REPLACED + " " + backup);
    await(first, "placement " + REPLACED, "READY [1, 2]");
    await(second, "recoveries " + REPLACED, first.call("recoveries " + REPLACED));
    record("value " + REPLACED + " local", "0");
  }

  private void verify(ServiceMember host, int level) {
    answers.forEach(
        (request, answer) ->
            assertThat(host.call(request)).as("%s: %s", host, request).isEqualTo(answer));
    assertThat(host.call("problem " + REFUSING)).as("%s", host).contains("CONSTRAINT_VIOLATED");
    for (long group : GROUPS) {
      assertThat(host.call("level " + group)).as("%s, group %s", host, group).isEqualTo("" + level);
    }
    new Level3Service(service).checkStates(host);
  }

  private void deploy(Build build, int version) throws IOException {
    service.close();
    start(first, build, version);
    start(second, build, version);
  }

  private void start(ServiceMember host, Build build, int version) throws IOException {
    service.start(host, build, "Level4Host", "", "" + version);
  }
}
