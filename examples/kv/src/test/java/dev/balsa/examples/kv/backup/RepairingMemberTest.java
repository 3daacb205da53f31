// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.conformance.OurMembers;
import dev.balsa.examples.kv.e2e.Cluster;
import dev.balsa.examples.kv.e2e.StoredLog;
import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.SnapshotRequest;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.rejoin.RejoinCommand;
import dev.balsa.examples.kv.server.Ending;
import dev.balsa.examples.kv.server.Supervisor;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a member serves and reports while it repairs itself, and what it says when it cannot. */
@Timeout(180)
@Tag("slow")
class RepairingMemberTest {
  private static final List<String> QUICK =
      List.of("--heartbeat-interval=20", "--election-timeout=200");

  @TempDir private Path directory;

  private final List<ManagedChannel> channels = new ArrayList<>();
  private OurMembers members;

  private void start(int size) {
    members = OurMembers.of(directory, size, QUICK);
    members.found();
    put(1, "first", "the first value");
    put(1, "second", "the second value");
    put(1, "third", "the third value");
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    members.close();
  }

  private Path data(int member) {
    return directory.resolve("member-" + member);
  }

  private ManagedChannel to(int member) {
    channels.add(NettyChannelBuilder.forTarget(members.endpoint(member)).usePlaintext().build());
    return channels.get(channels.size() - 1);
  }

  private KVGrpc.KVBlockingStub keys(int member) {
    return KVGrpc.newBlockingStub(to(member)).withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  private void put(int member, String key, String value) {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    await(() -> catchThrowable(() -> keys(member).put(request)) == null);
  }

  private long count(int member, String key, boolean isSerializable) {
    RangeRequest.Builder request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    return keys(member).range(request.setSerializable(isSerializable).build()).getCount();
  }

  private void awaitServing(int member) {
    await(() -> catchThrowable(() -> count(member, "any", false)) == null);
  }

  private void awaitAllData(int member) {
    await(
        () -> {
          try {
            assertThat(count(member, "third", false)).isOne();
            return !MaintenanceGrpc.newBlockingStub(to(member))
                .status(StatusRequest.getDefaultInstance())
                .getIsLearner();
          } catch (StatusRuntimeException e) {
            return false;
          }
        });
  }

  private String get(int member, String path) throws IOException {
    HttpURLConnection http =
        (HttpURLConnection)
            URI.create("http://" + members.endpoint(member) + path).toURL().openConnection();
    int status = http.getResponseCode();
    try (InputStream body = status == 200 ? http.getInputStream() : http.getErrorStream()) {
      return status + " " + new String(body.readAllBytes(), UTF_8);
    }
  }

  private static void deleteFiles(Path tree, String suffix) throws IOException {
    try (Stream<Path> paths = Files.walk(tree)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        if (file.toString().endsWith(suffix)) {
          Files.delete(file);
        }
      }
    }
  }

  private Ending ending(int member, String... flags) {
    return new Supervisor(members.config(member, "new", flags), () -> {}).run();
  }

  @Test
  void aMemberThatLostItsLogServesNothingUntilItIsRepaired() throws IOException {
    start(3);
    awaitAllData(3);
    members.close();
    deleteFiles(data(3), ".wal");
    members.start(3, "new");

    MaintenanceGrpc.MaintenanceBlockingStub maintenance = MaintenanceGrpc.newBlockingStub(to(3));
    await(
        () ->
            maintenance.status(StatusRequest.getDefaultInstance()).getErrorsList().stream()
                .anyMatch(error -> error.startsWith("repair is blocked: ")));
    assertThatThrownBy(() -> count(3, "third", true))
        .hasMessage("UNAVAILABLE: etcdserver: this member is repairing its data");
    assertThatThrownBy(() -> maintenance.snapshot(SnapshotRequest.getDefaultInstance()).next())
        .hasMessageContaining("is repairing");
    assertThat(get(3, "/health")).startsWith("503").contains("repair is blocked");
    assertThat(get(3, "/readyz")).startsWith("503").contains("data_corruption failed: repair");
    assertThat(get(3, "/livez")).startsWith("200");
    assertThat(get(3, "/health?serializable=true")).startsWith("200");
    assertThat(get(3, "/metrics")).contains("balsa_repairs_blocked 1");

    members.start(1, "new");
    members.start(2, "new");
    awaitAllData(3);

    // Only the peers know whose directory this is, and then there is none at all.
    members.stop(3);
    deleteFiles(data(3), "");
    members.start(3, "new");
    awaitAllData(3);
    members.stop(3);
    LocalCluster.deleteTree(data(3));
    members.join(3);
    awaitAllData(3);

    members.stop(3);
    LocalCluster.deleteTree(data(3));
    Ending refused = ending(3, "--auto-repair=false");
    assertThat(refused.status()).isEqualTo(5);
    assertThat(String.join("\n", refused.lines())).contains("emptied", "balsa-kv rejoin");
  }

  @Test
  void anEmptiedMemberWithoutPeersDoesNotServeItsEmptyStore() {
    members = OurMembers.of(directory, 3, QUICK);
    members.start(1, "new");
    RangeRequest read =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setSerializable(true)
            .build();
    assertThatThrownBy(() -> keys(1).withDeadlineAfter(1, TimeUnit.SECONDS).range(read))
        .hasMessageStartingWith("DEADLINE_EXCEEDED");
  }

  @Test
  void aSoleVoterNamesRemediesThatNeedNoPeer() throws IOException {
    start(1);
    members.close();
    StoredLog.flip(data(1), ".wal", "the second value");

    Ending ending = ending(1);
    assertThat(ending.status()).isEqualTo(5);
    assertThat(String.join("\n", ending.lines()))
        .contains("wal force-membership " + data(1) + " --accept-data-loss")
        .contains("balsa-kv snapshot restore BACKUP --name member-1")
        .doesNotContain("rejoin");
    assertThat(String.join("\n", ending(1, "--auto-repair=false").lines()))
        .contains("--auto-repair=true")
        .doesNotContain("rejoin", "Restore this directory");

    OfflineRecovery.of(data(1)).withDataLossAccepted(true).forceMembership();
    members.start(1, "new");
    assertThat(count(1, "first", false)).isOne();
    assertThat(count(1, "third", false)).isZero();
    RangeRequest any = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
    long revision = keys(1).range(any).getHeader().getRevision();
    assertThat(revision).as("above those of the lost writes").isGreaterThan(1_000_000_000);

    members.close();
    members.start(1, "new");
    assertThat(keys(1).range(any).getHeader().getRevision()).isEqualTo(revision);
  }

  @Test
  void aSoleVoterWithoutItsSnapshotIsSentToItsBackup() throws IOException {
    members = OurMembers.of(directory, 1, QUICK);
    members.start(1, "new", "--snapshot-count=5", "--snapshot-catchup-entries=0");
    for (int i = 0; i < 8; i++) {
      put(1, "large", "x".repeat(900_000));
    }
    await(() -> !Files.exists(data(1).resolve("00000000000000000001.wal")));
    members.close();
    assertNewerFormatIsLeftAlone(".snap");
    assertNewerFormatIsLeftAlone(".wal");
    deleteFiles(data(1), ".snap");
    for (String repair : List.of("--auto-repair=false", "--auto-repair=true")) {
      Ending ending = ending(1, repair);
      assertThat(ending.status()).isEqualTo(5);
      assertThat(String.join("\n", ending.lines()))
          .contains("snapshot restore BACKUP")
          .doesNotContain("force-membership", "rejoin");
    }
  }

  @Test
  void aMemberWithPeersDoesNotReplaceFilesOfANewerFormat() throws IOException {
    members = OurMembers.of(directory, 3, QUICK);
    for (int member = 1; member <= 3; member++) {
      members.start(member, "new", "--snapshot-count=5");
    }
    await(
        () -> {
          put(1, "key", "value");
          // Not the first one, so that the log already refers to a snapshot.
          return StoredLog.snapshotIndex(data(1)) > 20;
        });
    members.close();
    assertNewerFormatIsLeftAlone(".snap");
    assertNewerFormatIsLeftAlone(".wal");
    assertNewerFormatIsLeftAlone("member.state");
  }

  private static List<Path> files(Path tree, String suffix) throws IOException {
    try (Stream<Path> paths = Files.walk(tree)) {
      return paths.filter(file -> file.toString().endsWith(suffix)).toList();
    }
  }

  /** Gives member 1's files version 2 under a valid checksum, tries a start, and undoes that. */
  private void assertNewerFormatIsLeftAlone(String suffix) throws IOException {
    int crcAt = suffix.equals(".wal") ? 88 : suffix.equals(".snap") ? 68 : 4;
    Map<Path, byte[]> originals = new HashMap<>();
    for (Path file : files(data(1), suffix)) {
      originals.put(file, Files.readAllBytes(file));
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).putInt(8, 2);
      CRC32C crc = new CRC32C();
      crc.update(crcAt == 4 ? bytes.slice(8, bytes.getInt(0)) : bytes.slice(0, crcAt));
      Files.write(file, bytes.putInt(crcAt, (int) crc.getValue()).array());
    }
    assertThat(originals).isNotEmpty();
    Ending ending = ending(1);
    assertThat(String.join("\n", ending.lines()))
        .contains("or a newer one")
        .doesNotContain("corrupt", "rejoin", "snapshot restore", "force-membership");
    assertThat(ending.status()).isOne();
    assertThat(files(data(1), ".corrupt")).isEmpty();
    assertThat(files(data(1), ".old")).isEmpty();
    for (Map.Entry<Path, byte[]> original : originals.entrySet()) {
      assertThat(ByteBuffer.wrap(Files.readAllBytes(original.getKey())).getInt(8)).isEqualTo(2);
      Files.write(original.getKey(), original.getValue());
    }
  }

  @Test
  void anEmptiedMemberContinuesUnderTheIdThatRejoinGaveIt() {
    start(3);
    awaitAllData(3);
    members.stop(3);
    String[] rejoin = {
      "--name=member-3",
      "--data-dir=" + data(3),
      "--peer-urls=" + members.peerUrl(3),
      "--force",
      "--endpoints=" + members.endpoint(1) + "," + members.endpoint(2)
    };
    await(() -> RejoinCommand.run(rejoin, name -> null) == 0);
    awaitAllData(1);
    awaitAllData(2);
    LocalCluster.deleteTree(data(3));
    Ending refused = ending(3, "--auto-repair=false");
    assertThat(refused.status()).isEqualTo(5);
    assertThat(String.join("\n", refused.lines()))
        .contains("has removed or replaced member member-3", "balsa-kv rejoin --name member-3");
    members.start(3, "new");
    awaitAllData(3);
  }

  @Test
  void aRepairedMemberThatLosesItsStateFileIsRepairedAgain() throws Exception {
    List<String> flags = new ArrayList<>(QUICK);
    flags.addAll(List.of("--snapshot-count=40", "--snapshot-catchup-entries=0"));
    members = OurMembers.of(directory, 3, flags);
    members.found();
    awaitServing(3);
    for (int i = 0; i < 45; i++) {
      put(1, "third", "so that the leader's snapshot names the first incarnation");
    }
    members.stop(3);
    LocalCluster.deleteTree(data(3));
    members.join(3);
    awaitAllData(3);
    members.stop(3);
    deleteFiles(data(3), "member.state");

    Supervisor supervisor = new Supervisor(members.config(3, "new"), () -> {});
    FutureTask<Ending> ended = new FutureTask<>(supervisor::run);
    new Thread(ended).start();
    try {
      awaitAllData(3);
    } finally {
      supervisor.stop();
    }
    assertThat(ended.get().status()).isZero();
  }

  @Test
  void anotherMembersDirectoryIsRefusedAlsoWhenJoining() throws IOException {
    start(3);
    awaitAllData(2);
    members.stop(3);
    members.stop(2);
    LocalCluster.deleteTree(data(3));
    Cluster.copyTree(data(2), data(3));
    members.start(2, "new");
    awaitAllData(2);
    assertThatThrownBy(() -> members.join(3))
        .hasMessageContaining("point each member to its own directory");
  }
}
