// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.ShardService.GROUPS;
import static dev.balsa.compatibility.ShardService.SHARDS;
import static dev.balsa.compatibility.ShardService.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.ShardCluster.Round;
import dev.balsa.compatibility.consumer.Code;
import dev.balsa.compatibility.consumer.OrderedLoad;
import dev.balsa.examples.kv.e2e.Cluster;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A sharded service on SQLite, H2, RocksDB and the heap, with what each feature level adds:
 *
 * <ul>
 *   <li>2: the catalog, sessions, time, versions, leases, founding ids and deleted shards.
 *   <li>3: group settings, rejections, bound sessions, skips, the findings of state checks,
 *       recovered and resized shards, and a backup.
 *   <li>4: migrations and their refusals, automatic skips, service ids and replaced shards.
 *   <li>5: ordered sessions, migration hashes and the recovery marker.
 *   <li>6: a transaction inside a command.
 *   <li>9: recorded facts, and idempotency keys that only SQLite and RocksDB have.
 * </ul>
 *
 * <p>Both hosts change their build at once, so no peer can supply what a build fails to read.
 */
final class ShardScenario implements Scenario {
  private static final int BURST = 20;

  private final Build release;
  private final int level;
  private final ShardCluster cluster;
  private final ShardService service;
  private final ServiceMember first;
  private final ServiceMember second;

  /** The release's remote client, which keeps its ordered sessions throughout a rollback. */
  private final ServiceMember orderedClient;

  private int sentInOrder;

  ShardScenario(Build release, Path home, List<String> addresses) throws IOException {
    this.release = release;
    level = release.featureLevel();
    cluster = new ShardCluster(release, home, addresses);
    service = cluster.service;
    first = cluster.first;
    second = cluster.second;
    orderedClient = ServiceMember.cluster(home.resolve("ordered-client"), 1).get(0);
  }

  @Override
  public void fill(Build writer, int round) throws IOException {
    if (round > 1) {
      service.startClient(orderedClient, release, OrderedLoad.class);
      continueOrderedSessions();
    }
    new ShardWriter(cluster, new Round(round)).fill(writer);
    service.hosts.forEach(ServiceMember::kill);
  }

  @Override
  public void verify(Build reader, int number) throws IOException {
    Round round = new Round(number);
    Code next = Code.of(round.version() + 1);
    if (level >= 3) {
      verifyBackup(reader, round, next);
    }
    long warnings = editWarnings();
    cluster.start(first, reader, next);
    cluster.start(second, reader, next.editing(level >= 5 ? round.edited() : 0));
    cluster.verifyAnswers();
    verifyCatalog(round);
    if (level >= 3) {
      service.hosts.forEach(this::verifyHashes);
    }
    // A host that could not read its own data would have been repaired from its peer.
    assertThat(first.call("installed"))
        .as("snapshots that the first host installed")
        .isEqualTo("0");
    assertThat(second.call("installed"))
        .as("snapshots, for the new replica only")
        .isEqualTo(level >= 3 ? "1" : "0");
    if (level >= 5) {
      assertThat(editWarnings() - warnings).as("warnings of the one edited migration").isOne();
      String branch = "branch " + round.abandoned();
      assertThat(first.call(branch)).isEqualTo(cluster.notes.get(branch));
      for (long shard : round.ordered()) {
        cluster.inBackup.record(second, cluster.notes.get("next in " + shard), "2");
      }
    }
    if (level >= 4) {
      new ShardWriter(cluster, round).replaceLiveShard();
      verifyServiceIds(first);
    }
  }

  private void verifyBackup(Build reader, Round round, Code code) throws IOException {
    Path directory = cluster.home.resolve("restored");
    ServiceMember restored = ServiceMember.cluster(directory, 1).get(0);
    try {
      cluster.start(restored, reader, code, cluster.backup(round).toString());
      assertThat(restored.call("verify " + cluster.backup(round)))
          .isEqualTo(cluster.notes.get("backup"));
      cluster.inBackup.verify(restored);
      verifyHashes(restored);
      if (level >= 4) {
        verifyServiceIds(restored);
      }
    } finally {
      restored.kill();
    }
    Cluster.deleteTree(directory);
  }

  /** The catalog is unchanged, except that the unfinished resize ends. */
  private void verifyCatalog(Round round) {
    String expected = cluster.notes.get("catalog").replace("JOINING[1]", "READY[1, 2]");
    assertThat(expected).contains("1 READY[1, 2] v", "4 READY[1, 2] v");
    for (ServiceMember host : service.hosts) {
      Waits.awaitAsserted(() -> assertThat(host.call("list")).as("%s", host).isEqualTo(expected));
    }
    Waits.awaitAsserted(
        () -> assertThat(items(first.call("groups"))).doesNotContain("" + round.deleted()));
  }

  private void verifyHashes(ServiceMember host) {
    assertThat(new ShardOperations(service).checkStates(host))
        .as("%s", host)
        .hasToString(cluster.notes.get("hashes"));
  }

  /** A new backup gives each group the service id and the origin that the stored one does. */
  private void verifyServiceIds(ServiceMember host) throws IOException {
    Path file = cluster.home.resolve("again.tar");
    host.call("backup " + file);
    assertThat(items(host.call("ids " + file))).containsAll(items(cluster.notes.get("ids")));
    Files.delete(file);
  }

  private static List<String> items(String list) {
    return List.of(list.substring(1, list.length() - 1).split(", ", -1));
  }

  /** In the hosts' own logs, and in the one that they share in this JVM. */
  private long editWarnings() throws IOException {
    long count = 0;
    for (Path log : List.of(first.processLog(), second.processLog(), ProgramThread.log())) {
      if (Files.exists(log)) {
        count +=
            Files.readAllLines(log, ISO_8859_1).stream()
                .filter(line -> line.contains("the migration to version 2 was edited"))
                .count();
      }
    }
    return count;
  }

  @Override
  public void finishUpgrade() {
    service.openSessions();
    ShardWriter writer = new ShardWriter(cluster, new Round(2));
    writer.writeAndDelete();
    if (level >= 4) {
      writer.skipAndMigrate();
    }
    writer.recordAnswers();
    raiseFeatureLevel();
    fireAlarms();
  }

  /** Calls the release with the working tree's client, and then upgrades the hosts one by one. */
  @Override
  public void finishRollback() throws Exception {
    Round round = new Round(3);
    ShardWriter writer = new ShardWriter(cluster, round);
    continueOrderedSessions();
    fireAlarms();
    service.startClient(Build.THIS_JVM);
    service.startLoad();
    service.stopLoad();

    second.stop();
    cluster.start(second, Build.THIS_JVM, Code.of(round.version()));
    continueOrderedSessions();
    writer.skipAndMigrate();
    new ShardOperations(service).checkStates(first);
    writer.recordAnswers();
    cluster.verifyAnswers();

    first.stop();
    cluster.start(first, Build.THIS_JVM, Code.of(round.version()));
    raiseFeatureLevel();
    continueOrderedSessions();
  }

  private void raiseFeatureLevel() {
    Waits.await(
        "a raise by the catalog's leader",
        () -> service.hosts.stream().anyMatch(host -> "ok".equals(host.attempt("raise-level"))));
    String newest = "" + Build.CURRENT.featureLevel();
    for (long group : GROUPS) {
      await(first, "level " + group, newest);
      cluster.onBothHosts.put("level " + group, newest);
    }
    cluster.verifyAnswers();
    if (level >= 3) {
      new ShardOperations(service).checkStates(first);
    }
  }

  /** Each alarm replaces the stored one, so only this one is ever due. */
  private void fireAlarms() {
    for (long shard : SHARDS) {
      assertThat(first.call("alarms " + shard)).isEqualTo("0");
      first.call("alarm " + shard + " 1");
      await(first, "alarms " + shard, "1");
    }
  }

  private void continueOrderedSessions() {
    List<Integer> results =
        IntStream.rangeClosed(sentInOrder + 1, sentInOrder + BURST).boxed().toList();
    sentInOrder += BURST;
    for (long shard : new Round(1).ordered()) {
      assertThat(orderedClient.call("burst " + shard + " " + BURST)).isEqualTo(results.toString());
      for (ServiceMember host : service.hosts) {
        assertThat(host.call("value " + shard + " remote")).isEqualTo("" + sentInOrder);
      }
    }
  }

  @Override
  public void close() {
    orderedClient.kill();
    service.close();
  }
}
