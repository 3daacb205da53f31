// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.micrometer.BalsaMetrics;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

@Tag("slow")
class RestoreTest extends Applications {
  static class WithShards extends Bare {
    @Bean
    ShardedService<Long, Long, Total> service() {
      return ShardedService.of(Codec.LONG, shard -> new Total());
    }
  }

  @SuppressWarnings("unchecked")
  private static long add(ConfigurableApplicationContext context, String key, long amount)
      throws Exception {
    await(() -> isReady(context));
    TypedClient<Long, Long> client = context.getBean(TypedClient.class);
    return client.proposeOnce(key, amount).get().value();
  }

  @Test
  void shardsBesideARestoredGroupAreNotReadyUntilItIsAdopted() throws Exception {
    Path file = directory.resolve("backup.tar.gz");
    try (var old = start(OneGroup.class)) {
      add(old, "first", 5);
      old.getBean(RaftNode.class).backup(BackupWriter.to(file));
    }
    Path target = directory.resolve("new");
    String address = FreePorts.address();
    try (Backup backup = Backup.open(file)) {
      RaftHost.builder()
          .self(1)
          .storage(Wal.in(WalConfig.of(target.resolve("wal")).withSegmentBytes(1 << 20)))
          .transport(NettyTransport.builder().bind(address).build())
          .bootstrap(Members.of("1=" + address), "restore-1")
          .restore(backup)
          .start()
          .close();
    }

    var context = start(WithShards.class, "balsa.data-dir=" + target, "balsa.members=1=" + address);
    Shards<?, ?, ?> shards = context.getBean(Shards.class);
    assertThat(shards.list().get()).isEmpty();
    Thread.sleep(1000); // ten readiness checks
    assertThat(isReady(context)).isFalse();

    shards.adopt(1, Set.of(1L)).get();
    await(() -> isReady(context));
    assertThat(shards.<Long>read(1, machine -> Total.class.cast(machine).total).get()).isEqualTo(5);
  }

  @Test
  void theSettingConvertsOneGroupToShardOne() throws Exception {
    String members = "balsa.members=1=" + FreePorts.address();
    try (var old = start(OneGroup.class, members)) {
      add(old, "first", 5);
    }
    var context = start(WithShards.class, members, "balsa.convert-to-shards=true");
    await(() -> isReady(context));
    Shards<?, ?, ?> shards = context.getBean(Shards.class);
    assertThat(shards.<Long>read(1, machine -> Total.class.cast(machine).total).get()).isEqualTo(5);
  }

  @Test
  void oneGroupBacksItselfUpAndShardsRefuseTheSchedule() throws Exception {
    Path backups = directory.resolve("backups");
    String schedule = "balsa.backup.dir=" + backups;
    assertRefused(WithShards.class, "run balsa-admin backup", schedule);
    assertThat(directory.resolve("1/wal")).doesNotExist();

    var context = start(OneGroup.class, schedule, "balsa.node.trailing-entries=10000");
    var meters = new SimpleMeterRegistry();
    context.getBean(BalsaMetrics.class).bindTo(meters);
    await(() -> meters.get("balsa.backup_timestamp_seconds").gauge().value() > 0);
    assertThat(backups).isDirectoryRecursivelyContaining("glob:**.tar.gz");
    var options = context.getBean(RaftHost.class).options();
    assertThat(options.trailingEntries()).isEqualTo(10_000);
    assertThat(options.trailingBytes()).isEqualTo(256 << 20);
  }

  @Test
  void restoresOnceAndOnlyIntoAnEmptyDirectory() throws Exception {
    Path file = directory.resolve("backup.tar.gz");
    String from = "balsa.restore-from=" + file;
    try (var old = start(OneGroup.class)) {
      add(old, "first", 5);
      old.getBean(RaftNode.class).backup(BackupWriter.to(file));
    }
    assertRefused(OneGroup.class, "the data directory holds the data of member 1", from);

    String target = "balsa.data-dir=" + directory.resolve("new");
    byte[] whole = Files.readAllBytes(file);
    Path cut = Files.write(directory.resolve("cut.tar"), Arrays.copyOf(whole, whole.length / 2));
    assertRefused(OneGroup.class, "balsa.restore-from: ", target, "balsa.restore-from=" + cut);
    assertRefused(OneGroup.class, "does not exist", target, from + ".missing");
    assertRefused(WithShards.class, "needs a catalog with its shards", target, from);
    assertRefused(OneGroup.class, "not of service", target, from, "balsa.restore.service=abc");
    assertRefused(OneGroup.class, "balsa.cluster-token: a restore needs", target, from);
    assertThat(directory.resolve("new")).isEmptyDirectory();

    String members = "balsa.members=1=" + FreePorts.address();
    String token = "balsa.cluster-token=restore-1";
    try (var restored = start(OneGroup.class, target, members, from, token)) {
      assertThat(add(restored, "first", 5)).isEqualTo(5);
      assertThat(add(restored, "second", 2)).isEqualTo(7);
    }
    assertRefused(OneGroup.class, "holds the data", target, members, from, "balsa.cluster-token=b");
    Files.delete(file);
    assertThat(add(start(OneGroup.class, target, members, from, token), "third", 1)).isEqualTo(8);
  }
}
