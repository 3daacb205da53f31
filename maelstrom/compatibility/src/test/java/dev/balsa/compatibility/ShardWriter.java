// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.ShardCluster.REFUSING;
import static dev.balsa.compatibility.ShardCluster.REPLACED;
import static dev.balsa.compatibility.ShardService.GROUPS;
import static dev.balsa.compatibility.ShardService.SHARDS;
import static dev.balsa.compatibility.ShardService.await;
import static dev.balsa.compatibility.ShardService.order;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.ShardCluster.Round;
import dev.balsa.compatibility.consumer.Code;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Writes one round of {@link ShardScenario}. */
final class ShardWriter {
  /** An alarm that is not due while the stored data is in use. */
  private static final Duration FAR_AWAY = Duration.ofDays(100 * 365);

  private static final List<Long> ON_SQLITE_AND_ROCKSDB = List.of(1L, 3L);

  private final ShardCluster cluster;
  private final Round round;
  private final int level;
  private final ShardService service;
  private final ShardOperations operations;
  private final ServiceMember first;
  private final ServiceMember second;

  ShardWriter(ShardCluster cluster, Round round) {
    this.cluster = cluster;
    this.round = round;
    level = cluster.service.release.liftedLevel();
    service = cluster.service;
    operations = new ShardOperations(service);
    first = cluster.first;
    second = cluster.second;
  }

  /** Leaves snapshots on the first host, and on the second a log to replay. */
  void fill(Build writer) throws IOException {
    Code previous = Code.of(round.version() - 1).withoutSkips();
    cluster.start(first, writer, previous);
    cluster.start(second, writer, previous);
    if (round.number() == 1) {
      found();
    }
    service.openSessions();
    service.write(first);
    operations.haltAndSkip(first);
    round.ordered().forEach(this::createAndAwaitMigration);
    recoverAndResize(writer);
    // Every replica takes a snapshot after a skip, so the entries to replay must follow it.
    skipAndMigrate();
    writeAndDelete();
    round.ordered().forEach(this::openOrderedSession);
    List.of(1L, 2L).forEach(this::transact);
    operations.reject(first);
    leaveFindings(round.diverged());
    backUp();
    leaveResizeUnfinished(round.growing());
    recordAnswers();
    GROUPS.forEach(group -> order(first, "snapshot " + group));
  }

  private void found() {
    operations.create();
    // The catalog must keep its quorum while the second host is down.
    order(first, "catalog-voters 1");
    // Only a group whose keys are in its database gets this bound.
    ON_SQLITE_AND_ROCKSDB.forEach(
        shard -> cluster.inBackup.record(first, "session-bytes " + shard, "" + (4L << 30)));
    createAndAwaitMigration(REFUSING);
    createAndAwaitMigration(REPLACED);
    cluster.inBackup.record(first, "once " + REFUSING + " 1", "1");
    cluster.inBackup.record(first, "send " + REFUSING + " migrated-3 conflict", "1");
  }

  /** A new shard migrates to the service's version by itself. */
  private void createAndAwaitMigration(long shard) {
    order(first, "create " + shard + " 1 2");
    await(second, "version " + shard, "" + (round.version() - 1));
  }

  private void openOrderedSession(long shard) {
    // A migration ends with a snapshot, so the entries to replay must follow it.
    await(second, "version " + shard, "" + round.version());
    String send = "send-ordered " + shard + " " + first.call("open-ordered " + shard);
    cluster.inBackup.record(second, send + " 1", "1");
    cluster.inBackup.record(first, send + " 9", "OUT_OF_ORDER");
    cluster.notes.put("next in " + shard, send + " 2");
    order(first, "snapshot " + shard);
    if (shard == round.edited()) {
      // Makes the database durable, so that the hash of its migration is the writer's.
      order(second, "snapshot " + shard);
    }
  }

  /**
   * Recovers each shard without the second host, and then gives that host a new replica. Both get
   * the next version.
   */
  private void recoverAndResize(Build writer) throws IOException {
    long abandoned = round.abandoned();
    order(first, "create " + abandoned + " 1 2");
    await(second, "once " + abandoned + " 1", "1");
    second.kill();
    ShardOperations.recover(first, first, abandoned);
    SHARDS.forEach(shard -> ShardOperations.recover(first, first, shard));
    cluster.notes.record(
        first, "branch " + abandoned, "term=[1-9]\\d* index=[1-9]\\d* absent=.2. epochs=.\\d+.");

    cluster.start(first, writer, Code.of(round.version()));
    cluster.start(second, writer, Code.of(round.version()));
    for (long shard : SHARDS) {
      ShardOperations.discard(first, shard, second);
      ShardOperations.resize(first, shard, "1 2");
      cluster.onBothHosts.record(second, "recoveries " + shard, "" + round.number());
    }
    // This replica is not discarded, so the catalog keeps its report.
    ShardOperations.awaitUnexpected(first, abandoned, second);
  }

  /** Skips a command automatically, and runs a migration that one shard refuses. */
  void skipAndMigrate() {
    String version = "" + round.version();
    for (long shard : SHARDS) {
      cluster.inBackup.record(
          first, "send " + shard + " fail fail-" + version, "SKIPPED: at index \\d+");
    }
    assertThat(first.call("migrate " + version)).isEqualTo("MIGRATION_REFUSED");
    for (long shard : SHARDS) {
      await(first, "version " + shard, version);
      String copied = first.call("value " + shard + " local");
      cluster.inBackup.record(first, "value " + shard + " migrated-" + version, copied);
    }
    await(first, "version " + REPLACED, version);
    cluster.onBothHosts.record(first, "version " + REFUSING, "2");
    cluster.onBothHosts.record(first, "problem " + REFUSING, ".*CONSTRAINT_VIOLATED.*");
  }

  void writeAndDelete() {
    order(first, "create " + round.deleted() + " 1");
    for (long shard : SHARDS) {
      assertThat(first.call("alarm " + shard + " " + FAR_AWAY.toMillis())).containsOnlyDigits();
    }
    service.write(first);
    order(first, "delete " + round.deleted());
    await(first, "info " + round.deleted(), "DELETED");
    cluster.onBothHosts.put("info " + round.deleted(), "DELETED");
  }

  private void transact(long shard) {
    String count = "" + round.number();
    cluster.inBackup.record(first, "send " + shard + " transact transact-" + count, count);
    cluster.inBackup.record(first, "value " + shard + " committed", count);
  }

  private void leaveFindings(long shard) {
    order(first, "create " + shard + " 1 2");
    assertThat(first.call("send " + shard + " diverge key")).isEqualTo("1");
    assertThat(ShardOperations.check(first, shard)).startsWith("UNDECIDED");
    await(second, "undecided " + shard, "[1, 2]");
    cluster.onBothHosts.put("undecided " + shard, "[1, 2]");
    order(first, "snapshot " + shard);
  }

  /** The second host cannot start the new replica until it is restarted. */
  private void leaveResizeUnfinished(long shard) {
    order(first, "create " + shard + " 1");
    order(first, "snapshot " + shard);
    order(second, "block " + shard);
    order(first, "begin-resize " + shard + " 1 2");
    await(second, "placement " + shard, "JOINING [1]");
    cluster.onBothHosts.record(second, "unexpected", ".*shard.*");
  }

  private void backUp() {
    cluster.notes.put("hashes", operations.checkStates(first).toString());
    String contents = first.call("backup " + cluster.backup(round));
    int version = round.version();
    assertThat(contents)
        .contains("group=1 level=%s version=%s durable=true".formatted(level, version))
        .contains("group=4 level=%s version=%s durable=false".formatted(level, version));
    cluster.notes.put("backup", contents);
    String ids = first.call("ids " + cluster.backup(round));
    assertThat(ids).contains("permanent=true").doesNotContain("false", "unknown", "origin=0");
    cluster.notes.put("ids", ids);
    replaceLiveShard();
  }

  /** The restore would refuse a backup with another service id. */
  void replaceLiveShard() {
    assertThat(first.call("once " + REPLACED + " 1")).isEqualTo("1");
    order(first, "replace " + REPLACED + " " + cluster.backup(round));
    await(first, "placement " + REPLACED, "READY [1, 2]");
    await(second, "recoveries " + REPLACED, first.call("recoveries " + REPLACED));
    cluster.inBackup.record(first, "value " + REPLACED + " local", "0");
  }

  /** Reads on the second host, so that it has every entry before the first compacts its logs. */
  void recordAnswers() {
    service.answers().forEach(cluster.inBackup::put);
    operations.answers().forEach(cluster.inBackup::put);
    SHARDS.forEach(shard -> cluster.inBackup.record(second, "state " + shard, "local=[1-9].*"));
    for (long group : GROUPS) {
      cluster.onBothHosts.record(second, "settings " + group, ".* version \\d");
      cluster.onBothHosts.record(second, "level " + group, "" + level);
    }
    cluster.notes.put("catalog", first.call("list"));
  }
}
