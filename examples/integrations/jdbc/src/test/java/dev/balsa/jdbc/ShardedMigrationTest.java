// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** SQL migrations of the shards of one real host. */
@Tag("slow")
class ShardedMigrationTest {
  private static final List<String> STEPS = List.of("CREATE TABLE notes (body TEXT)");
  private static final String ADD = "ALTER TABLE notes ADD COLUMN size INTEGER";
  private static final Migration RIGHT = Migration.sql(2, ADD, "UPDATE notes SET size = 1");
  private static final Migration WRONG = Migration.sql(2, ADD, "UPDATE notes SET szie = 1");
  private static final String NEW_COMMAND = "INSERT INTO notes VALUES ('b', 2)";

  @TempDir Path root;
  private String address;
  private RaftHost host;
  private Shards<String, Long, Scripted> shards;

  @AfterEach
  void stop() {
    if (host != null) {
      host.close();
    }
  }

  private void startHost() throws Exception {
    stop();
    address = address == null ? FreePorts.address() : address;
    host =
        RaftHost.builder()
            .self(1)
            .preset()
            .options(options -> options.tick(Duration.ofMillis(20)))
            .bootstrap(Members.of("1=" + address))
            .machineDirectory(root.resolve("state"))
            .storage(Wal.in(WalConfig.of(root.resolve("log")).withSegmentBytes(1 << 20)))
            .transport(NettyTransport.builder().bind(address).build())
            .start();
  }

  private void deploy(Migration... migrations) throws Exception {
    startHost();
    shards =
        Shards.<String, Long, Scripted>on(
                host, Codec.STRING, id -> new Scripted(SqlDatabase.sqlite(), STEPS, migrations))
            .supportedVersion(
                migrations.length == 0 ? 1 : migrations[migrations.length - 1].version())
            .start();
  }

  private void call(long shard, String statement) throws Exception {
    get(shards.client(shard).proposeOnce(UUID.randomUUID().toString(), statement));
  }

  private static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(DEADLINE_SECONDS, SECONDS);
  }

  @Test
  void aWrongStatementCostsNothingAndARestoredShardMigratesFirst() throws Exception {
    deploy();
    get(shards.create(1, Set.of(1L)));
    call(1, "INSERT INTO notes VALUES ('a')");
    shards.backup(BackupWriter.to(root.resolve("old.tar")));

    deploy(WRONG);
    assertThatThrownBy(() -> get(shards.raiseVersion(2)))
        .hasMessageContainingAll("shard 1", "SET szie", "no such column");
    assertThat(shards.catalog().applicationVersion()).isEqualTo(1);
    call(1, "INSERT INTO notes VALUES ('a')");

    deploy(RIGHT);
    get(shards.raiseVersion(2));
    get(shards.delete(1));
    get(shards.restore(1, Backup.open(root.resolve("old.tar")), Set.of()));
    call(1, NEW_COMMAND);
    assertThat(
            get(
                shards.<List<String>>read(
                    1, notes -> notes.rows("SELECT * FROM notes ORDER BY rowid"))))
        .containsExactly("a,1", "b,2");
  }

  @Test
  void aNewServiceOrShardWithAWrongStatementWaitsForTheCorrection() throws Exception {
    deploy(WRONG);
    var unused = shards.create(1, Set.of(1L));
    await(() -> problems().contains("SET szie"));
    assertThat(shards.catalog().applicationVersion()).isEqualTo(1);

    deploy(RIGHT);
    get(shards.create(1, Set.of(1L)));
    call(1, NEW_COMMAND);

    deploy(WRONG);
    unused = shards.create(2, Set.of(1L));
    await(() -> problems().contains("SET szie"));
    deploy(RIGHT);
    get(shards.raiseVersion(2));
    call(2, NEW_COMMAND);
  }

  private static Migration afterJavaMigration(int version, String statement) {
    Map<Integer, String> skipped = Map.of(version - 1, "V" + (version - 1) + "__Copy.class");
    return Migration.sql(version, statement).withSource(new Migration.Source("", skipped));
  }

  @Test
  void onlyLaterShardsPassAJavaMigration() throws Exception {
    deploy(afterJavaMigration(3, ADD));
    var _ = shards.create(1, Set.of(1L));
    await(() -> problems().contains("V2__Copy.class"));
    assertThat(shards.catalog().applicationVersion()).isEqualTo(1);

    deploy(Migration.sql(3, ADD));
    get(shards.create(1, Set.of(1L)));
    call(1, NEW_COMMAND);
    deploy(afterJavaMigration(3, ADD));
    get(shards.create(2, Set.of(1L)));
    call(2, NEW_COMMAND);
    deploy(afterJavaMigration(3, ADD), afterJavaMigration(5, "DELETE FROM notes"));
    assertThatThrownBy(() -> get(shards.raiseVersion(5))).hasMessageContaining("V4__Copy.class");
    assertThat(shards.catalog().applicationVersion()).isEqualTo(3);
  }

  @Test
  void aHostWhoseOnlyGroupWasDeletedFoundsOneThatMigrates() throws Exception {
    for (long group = 1; group <= 2; group++) {
      startHost();
      RaftNode<?> node =
          host.group(
              group, new Scripted(SqlDatabase.sqlite(), STEPS, RIGHT), Members.of("1=" + address));
      await(() -> node.applicationVersion() == 2);
      assertThat(node.status().membership().featureLevel())
          .isEqualTo(RaftHost.supportedFeatureLevel());
      get(host.forceDeleteGroup(group));
    }
  }

  private Shards<String, Long, Stamps> deployStamps(int oldest, int release, int stated)
      throws Exception {
    startHost();
    return Shards.<String, Long, Stamps>on(host, Codec.STRING, id -> Stamps.chain(oldest, release))
        .supportedVersion(stated)
        .start();
  }

  private static long releaseThatRuns(Shards<String, Long, Stamps> service, long shard)
      throws Exception {
    return get(service.client(shard).proposeOnce(UUID.randomUUID().toString(), "a")).value();
  }

  @Test
  void shardsRunTheCopyUntilTheRaiseAndANewServiceNeedsNone() throws Exception {
    Shards<String, Long, Stamps> service = deployStamps(2, 2, 2);
    get(service.create(1, Set.of(1L)));
    assertThat(releaseThatRuns(service, 1)).isEqualTo(2);

    service = deployStamps(2, 3, 3);
    get(service.create(2, Set.of(1L)));
    assertThat(List.of(releaseThatRuns(service, 1), releaseThatRuns(service, 2))).containsOnly(2L);
    get(service.raiseVersion(3));
    assertThat(List.of(releaseThatRuns(service, 1), releaseThatRuns(service, 2))).containsOnly(3L);
  }

  @Test
  void aHostThatCouldNeverRaiseToTheMachinesOwnCodeStartsNoShard() throws Exception {
    Shards<String, Long, Stamps> service = deployStamps(1, 2, 1);
    var _ = service.create(1, Set.of(1L));
    await(
        () ->
            get(service.list()).stream()
                .anyMatch(shard -> String.valueOf(shard.problem()).contains("make them equal")));
  }

  private String problems() throws Exception {
    return get(shards.list()).stream().map(shard -> shard.problem()).toList().toString();
  }
}
