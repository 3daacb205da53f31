// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The backup calls of docs/5-reference/embedding.md. */
@Timeout(300)
@Tag("slow")
class BackupPageTest {
  @TempDir Path directory;
  private Members members;

  private WalConfig log(String name) {
    return WalConfig.of(directory.resolve(name)).withSegmentBytes(1 << 20);
  }

  private NettyTransport newAddress() throws IOException {
    String address = FreePorts.address();
    members = Members.of(Map.of(1L, address));
    return NettyTransport.builder().bind(address).build();
  }

  private RaftNodeBuilder<Applied<Long>> member(String name) throws IOException {
    return RaftNode.<Applied<Long>>builder()
        .self(1)
        .storage(Wal.in(log(name)))
        .transport(newAddress())
        .options(options -> options.requestTimeout(Duration.ofMinutes(2)))
        .stateMachine(new SumMachine());
  }

  private RaftHostBuilder host(String name) throws IOException {
    return RaftHost.builder()
        .self(1)
        .storage(Wal.in(log(name)))
        .transport(newAddress())
        .options(options -> options.requestTimeout(Duration.ofMinutes(2)));
  }

  @Test
  void oneGroup() throws Exception {
    Path file = directory.resolve("backup.tar");
    try (var node = member("old").bootstrap(members).start()) {
      TypedClient.of(Codec.LONG, node).proposeOnce("first", 5L).get();
      node.backup(BackupWriter.to(file));
      TypedClient.of(Codec.LONG, node).proposeOnce("later", 100L).get();
    }
    RaftNodeBuilder<Applied<Long>> builder = member("new");
    builder.bootstrap(members, "restore-1").restore(Backup.open(file));
    try (var node = builder.start()) {
      TypedClient<Long, Long> client = TypedClient.of(Codec.LONG, node);
      assertThat(client.proposeOnce("first", 5L).get().isDuplicate()).isTrue();
      assertThat(client.proposeOnce("later", 1L).get().value()).isEqualTo(6);
    }
  }

  @Test
  void allShards() throws Exception {
    Path file = directory.resolve("backup.tar");
    try (RaftHost old = host("old").bootstrap(members).start()) {
      var shards = Shards.on(old, Codec.LONG, shard -> new SumMachine()).start();
      shards.create(7, Set.of(1L)).get();
      shards.client(7).proposeOnce("first", 5L).get();
      shards.backup(BackupWriter.to(file).onProgress(p -> System.out.println(p.fraction())));
    }
    RaftHostBuilder builder = host("new");
    Shards.restore(builder.bootstrap(members, "restore-1"), Backup.open(file));
    try (RaftHost restored = builder.start()) {
      var shards = Shards.on(restored, Codec.LONG, shard -> new SumMachine()).start();
      assertThat(shards.client(7).proposeOnce("later", 1L).get().value()).isEqualTo(6);
      assertThatThrownBy(
              () -> {
                shards.restore(7, Backup.open(file), Set.of()).get();
              })
          .hasMessageContaining("is not lost");
    }
  }
}
