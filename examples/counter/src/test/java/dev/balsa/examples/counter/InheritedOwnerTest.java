// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.raft.shard.ManualShards;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restored or copied group opens the database that it has installed, and no other group's. */
@Timeout(300)
@Tag("slow")
class InheritedOwnerTest {
  private static final String FILE = "sum";

  @TempDir Path root;
  private ManualShards cluster;
  private final Map<Long, Shards<Long, Long, Sum>> hosts = new TreeMap<>();

  record Database(String owner, long index, long sum, Map<String, byte[]> rows) {}

  /** Replaces its owner only when it opens, so a checkpoint passes the old one on. */
  private static final class Sum extends TypedDurableStateMachine<Long, Long> {
    private static final Codec<Database> CODEC = Codec.of(Database.class);

    private MachineContext context;
    private Path file;
    private String owner = "";
    private long storedIndex;
    private long sum;
    private Map<String, byte[]> rows = new TreeMap<>();

    Sum() {
      super(Codec.LONG, Codec.LONG);
    }

    @Override
    protected long openDatabase(MachineContext context) throws IOException {
      this.context = context;
      file = context.directory().resolve(FILE);
      if (Files.exists(file)) {
        load(file);
      }
      context.checkOwner(owner);
      owner = context.owner();
      save(file);
      return storedIndex;
    }

    private void load(Path from) throws IOException {
      Database stored = CODEC.decode(Files.readAllBytes(from));
      owner = stored.owner();
      storedIndex = stored.index();
      sum = stored.sum();
      rows = new TreeMap<>(stored.rows());
    }

    private void save(Path to) throws IOException {
      Files.write(to, CODEC.encode(new Database(owner, storedIndex, sum, rows)));
    }

    @Override
    protected Long apply(Long amount, long index) {
      sum += amount;
      return sum;
    }

    @Override
    protected void commit(long index) throws IOException {
      storedIndex = index;
      save(file);
    }

    @Override
    protected void installDatabase(Path checkpoint, long index) throws IOException {
      load(checkpoint.resolve(FILE));
      context.checkOwner(owner);
      commit(index);
    }

    @Override
    public Checkpoint checkpoint(Path directory) throws IOException {
      save(Files.createDirectory(directory).resolve(FILE));
      return Checkpoint.COMPLETE;
    }

    @Override
    public CompletionStage<Long> flush() {
      return CompletableFuture.completedFuture(storedIndex);
    }

    @Override
    protected void putSessionRow(byte[] key, byte[] value) {
      rows.put(HexFormat.of().formatHex(key), value);
    }

    @Override
    protected void deleteSessionRow(byte[] key) {
      rows.remove(HexFormat.of().formatHex(key));
    }

    @Override
    protected void readSessionRows(BiConsumer<byte[], byte[]> reader) {
      rows.forEach((key, value) -> reader.accept(HexFormat.of().parseHex(key), value));
    }

    @Override
    public void close() {}
  }

  private void startHost(long id) {
    hosts.put(
        id,
        cluster.start(
            id,
            (host, founders) ->
                Shards.<Long, Long, Sum>on(host, Codec.LONG, shard -> new Sum())
                    .founders(founders)
                    .start()));
  }

  private Path databaseOf(long host, long shard) {
    return root.resolve("host-" + host + "/group-" + shard + "/data/" + FILE);
  }

  private Backup backUp(long shard) throws IOException {
    return cluster.save(cluster.await(hosts.get(1L).capture(shard)));
  }

  /** The replica has not been restarted since it installed its checkpoint. */
  private void assertOpensOnlyItsOwn(long host, long shard) throws IOException {
    cluster.run(Duration.ofSeconds(2));
    cluster.stop(host);
    Path file = databaseOf(host, shard);
    byte[] own = Files.readAllBytes(file);
    byte[] foreign = Files.readAllBytes(databaseOf(1, 9));
    Files.write(file, foreign);
    startHost(host);
    cluster.runUntil(() -> hosts.get(host).localProblems().containsKey(shard));
    assertThat(hosts.get(host).localProblems().get(shard))
        .containsSubsequence("the database belongs to", "group 9, but");
    assertThat(file).hasBinaryContent(foreign);

    Files.write(file, own);
    cluster.await(hosts.get(host).restartReplica(shard));
    assertThat(cluster.await(hosts.get(host).<Long>read(shard, machine -> machine.sum)))
        .isEqualTo(5);
  }

  @Test
  void aCopyARestoredCopyAndTheirNewReplicas() throws IOException {
    try (ManualShards shards = new ManualShards(root)) {
      cluster = shards;
      LongStream.rangeClosed(1, 3).forEach(this::startHost);
      var first = hosts.get(1L);
      cluster.await(first.create(1, Set.of(1L)));
      cluster.await(first.create(9, Set.of(1L)));
      cluster.await(first.client(1).execute(5L));

      cluster.await(first.createFrom(2, Set.of(1L, 2L), backUp(1), 1));
      Backup ofCopy = backUp(2); // still names shard 1
      assertOpensOnlyItsOwn(2, 2);
      assertOpensOnlyItsOwn(1, 2);

      RestoreOptions replacing = RestoreOptions.DEFAULTS.replacing();
      cluster.await(hosts.get(1L).restore(2, ofCopy, Set.of(), replacing));
      cluster.run(Duration.ofSeconds(5));
      cluster.await(hosts.get(1L).move(2, 2, 3));
      assertOpensOnlyItsOwn(3, 2);
      assertOpensOnlyItsOwn(1, 2);
    }
  }

  private RaftNodeBuilder<Applied<Long>> member(String name, String address) {
    return RaftNode.<Applied<Long>>builder()
        .self(1)
        .storage(Wal.in(WalConfig.of(root.resolve(name + "-log")).withSegmentBytes(1 << 16)))
        .machineDirectory(root.resolve(name))
        .stateMachine(new Sum())
        .transport(NettyTransport.builder().bind(address).build())
        .options(options -> options.tick(Duration.ofMillis(20)));
  }

  private static long add(RaftNode<Applied<Long>> node, long amount) throws Exception {
    awaitSettled(node);
    return TypedClient.of(Codec.LONG, node).execute(amount).get().value();
  }

  @Test
  void aRestoredClusterThatIsRecoveredOfflineBeforeItsFirstRestart() throws Exception {
    String address = FreePorts.address();
    Members alone = Members.of("1=" + address);
    Path backup = root.resolve("backup.tar");
    try (var old = member("old", address).bootstrap(alone).start()) {
      add(old, 5);
      old.backup(BackupWriter.to(backup));
    }
    try (var other = member("other", address).bootstrap(alone, "other").start()) {
      add(other, 7);
    }
    try (var restored =
        member("new", address).bootstrap(alone, "restore-1").restore(Backup.open(backup)).start()) {
      add(restored, 1);
    }
    OfflineRecovery.of(root.resolve("new-log")).forceMembership(alone);

    Path file = root.resolve("new/group-1/data/" + FILE);
    byte[] own = Files.readAllBytes(file);
    Files.write(file, Files.readAllBytes(root.resolve("other/group-1/data/" + FILE)));
    assertThatThrownBy(() -> member("new", address).start())
        .hasMessageContaining("the database belongs to");
    Files.write(file, own);
    try (var recovered = member("new", address).start()) {
      assertThat(add(recovered, 1)).isEqualTo(7);
    }
  }

  /** The first attempt loses its database, as when a crash interrupts its repeat on that host. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anAbandonedAttemptDoesNotBlockARepeatOnAnotherHost(boolean isRestore) throws IOException {
    try (ManualShards shards = new ManualShards(root)) {
      cluster = shards;
      LongStream.rangeClosed(1, 3).forEach(this::startHost);
      Set<Long> all = Set.of(1L, 2L, 3L);
      long shard = isRestore ? 1 : 2;
      cluster.await(hosts.get(1L).create(1, all));
      cluster.await(hosts.get(1L).client(1).execute(5L));
      Backup backup = backUp(1);
      LongFunction<CompletableFuture<?>> attempt =
          host ->
              isRestore
                  ? hosts
                      .get(host)
                      .restore(1, backup, Set.of(), RestoreOptions.DEFAULTS.replacing())
                  : hosts.get(host).createFrom(2, all, backup, 1);
      var _ = attempt.apply(2);
      RaftHost second = hosts.get(2L).catalog().host();
      cluster.runUntil(
          () ->
              second
                  .find(shard)
                  .filter(node -> node.status().membership().members().size() == 1)
                  .isPresent());
      cluster.stop(2);
      Files.move(root.resolve("host-2/group-" + shard), root.resolve("lost"));
      startHost(2);
      cluster.runUntil(() -> hosts.get(2L).localProblems().containsKey(shard));

      cluster.await(attempt.apply(1));
      if (isRestore) {
        cluster.run(Duration.ofSeconds(30));
        assertThat(cluster.await(hosts.get(1L).unexpectedReplicas())).hasSize(1);
        cluster.await(hosts.get(1L).discardReplica(shard, 2));
      }
      cluster.run(Duration.ofSeconds(30));
      assertThat(cluster.await(hosts.get(2L).<Long>read(shard, machine -> machine.sum)))
          .isEqualTo(5);
    }
  }
}
