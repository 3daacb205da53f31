// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.TestCluster;
import dev.balsa.remote.TestCluster.Total;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.BackupChunk;
import dev.balsa.remote.proto.BackupsGrpc;
import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.Target;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class BackupCommandsTest {
  @TempDir Path directory;
  @TempDir Path backups;
  private final TestCluster cluster = new TestCluster();
  private final TestCluster restored = new TestCluster();
  private final List<Server> mocks = new ArrayList<>();
  private final ByteArrayOutputStream piped = new ByteArrayOutputStream();
  private byte[] input = {};
  private boolean isTerminal;
  private Path file;
  private String endpoints = "127.0.0.1:0";
  private String errors;

  @BeforeEach
  void nameFile() {
    file = backups.resolve("backup.tar");
  }

  @AfterEach
  void stop() {
    cluster.close();
    restored.close();
    mocks.forEach(Server::shutdownNow);
  }

  private void start(int hosts, boolean isSharded, Authorizer authorizer) throws Exception {
    cluster.start(directory, hosts, isSharded, server -> server.authorizer(authorizer));
    endpoints = cluster.host(1).address;
  }

  /** Each {@code %s} in the command is one of the values. */
  private String run(int status, String command, Object... values) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    var rest = List.of(values).iterator();
    Stream<String> words =
        Stream.of((command + " --endpoints " + endpoints + " --timeout 2m").split(" ", -1))
            .map(word -> word.equals("%s") ? rest.next().toString() : word);
    piped.reset();
    int actual =
        AdminTool.run(
            new Terminal(
                new BufferedReader(new StringReader("")),
                new PrintWriter(out),
                new PrintWriter(err),
                new Streams(new ByteArrayInputStream(input), piped, isTerminal, isTerminal)),
            words.toArray(String[]::new));
    errors = err.toString();
    assertThat(actual).as("%s: %s%s", command, out, err).isEqualTo(status);
    return out.toString();
  }

  private void fails(int status, String message, String command, Object... values) {
    assertThat(run(status, command, values)).isEmpty();
    assertThat(errors).contains(message);
  }

  private static long add(TestCluster to, long shard, long amount) throws Exception {
    try (var client =
        RemoteClient.builder(to.host(1).address)
            .timeout(Duration.ofMinutes(2))
            .build(TestCluster.PROTOCOL)) {
      return client.propose(shard, amount).get().result();
    }
  }

  /** Restores the input into new hosts, and starts them. */
  private void restoreCluster(int hosts, boolean isSharded) throws Exception {
    Path root = directory.resolve("restored");
    restored.beforeStart =
        members -> {
          String founders = members.addresses().toString().replaceAll("[{}]", "");
          for (long id : members.addresses().keySet()) {
            run(
                0,
                "restore - --id %s --members %s --token restore-1 --wal-dir %s",
                id,
                founders,
                root.resolve("host" + id));
          }
        };
    restored.start(root, hosts, isSharded, server -> server);
  }

  @Test
  void backsUpVerifiesAndRestoresOneGroup() throws Exception {
    start(1, false, Authorizer.ALLOW_ALL);
    add(cluster, 0, 5);
    assertThat(run(0, "backup %s", file)).startsWith("backed up group 1");
    assertThat(errors).isEmpty();
    assertThat(run(0, "verify %s --json", file)).contains("\"group\":1,\"kind\":\"snapshot\"");
    fails(1, "not confirmed", "backup %s", file);
    fails(1, "runs group 9", "backup %s --group 9", backups.resolve("other"));
    fails(1, "does not exist", "backup %s", backups.resolve("missing/backup.tar"));
    fails(1, "no shards", "restore %s --shard 1", file);

    isTerminal = true;
    fails(2, "standard output is a terminal", "backup -");
    run(0, "backup %s -y", file);
    assertThat(errors).contains("\rbacking up [########################] 100%").endsWith(" \r");
    isTerminal = false;
    assertThat(backups.toFile().list()).containsExactly("backup.tar");

    add(cluster, 0, 2);
    assertThat(run(0, "backup -")).isEmpty();
    byte[] whole = piped.toByteArray();
    Path target = directory.resolve("target");
    String restore = "restore - --id 1 --members 1=127.0.0.1:1 --data-dir %s";
    input = Arrays.copyOf(whole, whole.length - 1100);
    fails(1, "truncated", "verify -");
    fails(1, "truncated", restore, target);
    input = whole;
    fails(2, "not among the founders", restore.replace("--id 1", "--id 2"), target);
    fails(2, "or to balsa-admin as --token", restore, target);
    fails(2, "pass --id, --members", "restore -");
    fails(2, "leave out the options", restore + " --shard 1", target);
    fails(1, "does not exist", "verify %s", backups.resolve("missing"));
    assertThat(target).doesNotExist();

    cluster.close();
    fails(1, "holds the data", restore.replace("data-dir", "wal-dir"), directory.resolve("host1"));
    restoreCluster(2, false);
    assertThat(add(restored, 0, 1)).isEqualTo(8);
  }

  @Test
  @Tag("slow")
  void restoresOneLostShardAndThenAllShards() throws Exception {
    start(3, true, Authorizer.ALLOW_ALL);
    run(0, "create 7 --hosts 3");
    run(0, "create 8 --hosts 1,2");
    cluster.awaitSettledShard(8, 1, 2);
    add(cluster, 7, 70);
    add(cluster, 8, 80);
    assertThat(run(0, "backup %s", file)).contains("the catalog and 2 shards");
    Path other = backups.resolve("8.tar");
    run(0, "backup %s --group 8", other);
    fails(2, "without its shards", "backup - --group catalog");
    add(cluster, 7, 1);
    add(cluster, 8, 1);

    fails(1, "not LOST", "restore %s --shard 7 -y", file);
    fails(1, "hosts [3] hold its data", "restore %s --shard 7 --stopped 3 -y", file);
    cluster.host(3).stop();
    await(() -> !cluster.host(1).reaches(3) && !cluster.host(2).reaches(3));
    fails(1, "does not hold group 7", "restore %s --shard 7 --stopped 3 -y", other);
    fails(1, "not confirmed", "restore %s --shard 7 --stopped 3", file);
    assertThat(run(0, "restore %s --shard 7 --stopped 3 -y", file)).contains("restored shard 7");
    assertThat(add(cluster, 7, 2)).isEqualTo(72);
    assertThat(add(cluster, 8, 2)).isEqualTo(83);

    cluster.close();
    input = Files.readAllBytes(file);
    restoreCluster(1, true);
    assertThat(List.of(add(restored, 7, 0), add(restored, 8, 0))).containsExactly(70L, 80L);
  }

  @Test
  void aShardsBackupDoesNotFoundACluster() throws Exception {
    start(1, true, Authorizer.ALLOW_ALL);
    run(0, "create 7 --hosts 1");
    run(0, "backup %s --group 7", file);
    Path target = directory.resolve("target");

    fails(
        1,
        "holds only shard 7",
        "restore %s --id 1 --members 1=127.0.0.1:1 --data-dir %s",
        file,
        target);
    assertThat(target).doesNotExist();
  }

  @Test
  void aServiceWithOneGroupDoesNotStartOnRestoredShards() throws Exception {
    start(1, true, Authorizer.ALLOW_ALL);
    run(0, "create 1 --hosts 1");
    add(cluster, 1, 5);
    run(0, "backup -");
    input = piped.toByteArray();

    assertThatThrownBy(() -> restoreCluster(1, false))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("a backup with shards");

    // The refusal has changed nothing.
    RaftHost host = restored.host(1).host;
    var shards = Shards.on(host, Codec.LONG, id -> new Total()).supportedVersion(2).start();
    assertThat(shards.read(1, machine -> machine.total).get()).isEqualTo(5);
  }

  @Test
  void aRestoredGroupCanBeAdoptedAsAShardAtOnce() throws Exception {
    start(1, false, Authorizer.ALLOW_ALL);
    add(cluster, 0, 5);
    run(0, "backup -");
    input = piped.toByteArray();

    restoreCluster(1, true);
    var shards = restored.host(1).shards;
    shards.adopt(1, Set.of(1L)).get();
    assertThat(shards.read(1, machine -> machine.total).get()).isEqualTo(5);
  }

  @Test
  void needsTheRightToAdministerEachShard() throws Exception {
    start(1, true, (caller, action, group) -> action != Action.ADMINISTER || group != 7);
    await(() -> cluster.host(1).shards.create(7, Set.of(1L)).handle((it, e) -> e == null).join());
    fails(1, "cannot back up group 7: host 1: PERMISSION_DENIED", "backup %s", file);
    assertThat(backups).isEmptyDirectory();
    cluster.host(1).shards.backup(BackupWriter.to(file));
    fails(1, "PERMISSION_DENIED", "restore %s --shard 7 --stopped 2 -y", file);
  }

  @Test
  void turnsToAnotherHostIfOneIsTooOldOrBreaksOff() throws Exception {
    start(1, false, Authorizer.ALLOW_ALL);
    run(0, "backup -");
    ByteString half = ByteString.copyFrom(piped.toByteArray(), 0, piped.size() / 2);
    String real = endpoints;
    String old = mockFollower();
    String failing =
        mockFollower(
            new BackupsGrpc.BackupsImplBase() {
              @Override
              public void fetch(Target in, StreamObserver<BackupChunk> out) {
                out.onNext(BackupChunk.newBuilder().setData(half).build());
                out.onError(Status.UNAVAILABLE.asException());
              }
            });

    endpoints = old;
    fails(1, "older release", "backup %s", file);
    endpoints = failing;
    fails(1, "host 2 failed while sending group 1", "backup %s", file);
    assertThat(backups).isEmptyDirectory();

    endpoints = old + "," + real;
    run(0, "backup -");
    assertThat(errors).contains("skipped for group 1: host 2");
    endpoints = failing + "," + real;
    fails(1, "host 2 failed while sending group 1", "backup -");
    run(0, "backup %s", file);
    assertThat(errors).contains("beginning again");
    run(0, "verify %s", file);
  }

  /** Host 2, which follows host 1, with these further services. */
  private String mockFollower(BindableService... services) throws IOException {
    var server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    Stream.of(services).forEach(server::addService);
    server.addService(
        new AdminGrpc.AdminImplBase() {
          @Override
          public void inspect(Target in, StreamObserver<HostReport> out) {
            var group = GroupReport.newBuilder().setId(1).setState("RUNNING").setLeader(1);
            out.onNext(HostReport.newBuilder().setId(2).setMainGroup(1).addGroups(group).build());
            out.onCompleted();
          }
        });
    mocks.add(server.build().start());
    return "127.0.0.1:" + mocks.get(mocks.size() - 1).getPort();
  }

  @Test
  @Tag("slow")
  void runningClientReachesADeletedAndAReplacedShardAfterTheirRestores() throws Exception {
    start(3, true, Authorizer.ALLOW_ALL);
    run(0, "create 7 --hosts 2,3");
    cluster.awaitSettledShard(7, 2, 3);
    run(0, "create 8 --hosts 1");
    Path packed = backups.resolve("all.tar.gz");
    try (var client =
        RemoteClient.builder(endpoints)
            .timeout(Duration.ofMinutes(2))
            .build(TestCluster.PROTOCOL)) {
      client.propose(7, 70L).get();
      run(0, "backup %s", packed);
      client.propose(7, 1L).get();
      assertThat(run(0, "restore %s --shard 7 --replace -y", packed)).contains("on hosts [2, 3]");
      assertThat(client.propose(7, 2L).get().result()).isEqualTo(72);

      run(0, "delete 7 -y");
      fails(1, "not confirmed", "restore %s --shard 7", packed);
      input = Files.readAllBytes(packed);
      run(0, "restore - --shard 7 -y");
      assertThat(client.propose(7, 3L).get().result()).isEqualTo(73);
    }
    assertThat(run(0, "backup %s --without 7", file)).contains("without shards [7]");
    run(0, "verify %s", file);
    assertThat(errors).contains("leaves out shards [7]");
    String restore = "restore %s --id 1 --members 1=127.0.0.1:1 --token restore-1 --data-dir %s";
    assertThat(run(0, restore, file, backups.resolve("new"))).startsWith("restored");
    assertThat(errors).contains("LOST", "counts as restore number 1", "--min-term");
    assertThat(run(0, restore, file, backups.resolve("new"))).startsWith("changed nothing");
  }
}
