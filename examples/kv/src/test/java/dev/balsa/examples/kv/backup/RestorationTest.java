// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.Main;
import dev.balsa.examples.kv.conformance.OurMembers;
import dev.balsa.examples.kv.e2e.Shell;
import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.LeaseGrpc;
import dev.balsa.examples.kv.proto.LeaseTimeToLiveRequest;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.MemberAddRequest;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.proto.SnapshotRequest;
import dev.balsa.examples.kv.proto.SnapshotResponse;
import dev.balsa.examples.kv.proto.WatchCreateRequest;
import dev.balsa.examples.kv.proto.WatchGrpc;
import dev.balsa.examples.kv.proto.WatchRequest;
import dev.balsa.examples.kv.proto.WatchResponse;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** From a cluster into a file, and from there into another one: real logs, real sockets. */
@Timeout(300)
@Tag("slow")
class RestorationTest {
  private static final List<String> QUICK =
      List.of("--heartbeat-interval=20", "--election-timeout=1000");

  @TempDir private Path directory;

  private final List<OurMembers> clusters = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    clusters.forEach(OurMembers::close);
  }

  private OurMembers cluster(String name, int size) {
    OurMembers members = OurMembers.of(directory.resolve(name), size, QUICK);
    clusters.add(members);
    return members;
  }

  private ManagedChannel to(OurMembers members, int member) {
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(members.endpoint(member)).usePlaintext().build();
    channels.add(channel);
    return channel;
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static void put(ManagedChannel member, String key, String value, long lease) {
    KVGrpc.newBlockingStub(member)
        .withWaitForReady()
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .put(
            PutRequest.newBuilder()
                .setKey(bytes(key))
                .setValue(bytes(value))
                .setLease(lease)
                .build());
  }

  private static RangeResponse all(ManagedChannel member) {
    return KVGrpc.newBlockingStub(member)
        .withWaitForReady()
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .range(RangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("z")).build());
  }

  private static void save(ManagedChannel member, Path file) throws IOException {
    Iterator<SnapshotResponse> pieces =
        MaintenanceGrpc.newBlockingStub(member).snapshot(SnapshotRequest.getDefaultInstance());
    long left = -1;
    try (OutputStream out = Files.newOutputStream(file)) {
      while (pieces.hasNext()) {
        SnapshotResponse piece = pieces.next();
        assertThat(left).isIn(-1L, piece.getRemainingBytes() + piece.getBlob().size());
        left = piece.getRemainingBytes();
        piece.getBlob().writeTo(out);
      }
    }
    assertThat(left).isZero();
  }

  private static int restore(Path file, List<String> flags) {
    List<String> words = new ArrayList<>(List.of("restore", file.toString()));
    words.addAll(flags);
    return SnapshotCommand.run(words.toArray(String[]::new), name -> null);
  }

  @Test
  void aNewClusterBeginsWithWhatWasSaved() throws IOException {
    OurMembers old = cluster("old", 1);
    old.startAll();
    ManagedChannel saved = to(old, 1);
    put(saved, "a", "1", 0);
    LeaseGrpc.newBlockingStub(saved)
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(5).setTTL(600).build());
    put(saved, "b", "x".repeat(1 << 20), 5);
    Path file = directory.resolve("backup");
    save(saved, file);
    put(saved, "c", "later", 0);

    OurMembers fresh = cluster("fresh", 3);
    for (int member = 1; member <= 3; member++) {
      assertThat(restore(file, fresh.identity(member))).isZero();
    }
    assertThat(restore(file, fresh.identity(1))).as("onto a directory that is there").isEqualTo(1);
    fresh.found();
    ManagedChannel first = to(fresh, 1);
    RangeResponse restored = all(first);
    assertThat(restored.getHeader().getRevision()).isEqualTo(1_000_000_000_003L);
    assertThat(restored.getHeader().getClusterId())
        .isNotEqualTo(all(saved).getHeader().getClusterId());
    assertThat(restored.getKvsList()).isEqualTo(all(saved).getKvsList().subList(0, 2));
    assertThat(
            LeaseGrpc.newBlockingStub(first)
                .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(5).setKeys(true).build())
                .getKeysList())
        .containsExactly(bytes("b"));

    // It lives on: it writes, and who comes later gets what was there from the beginning.
    put(first, "d", "new", 0);
    fresh.another();
    MemberAddRequest fourth = MemberAddRequest.newBuilder().addPeerURLs(fresh.peerUrl(4)).build();
    ClusterGrpc.newBlockingStub(first).memberAdd(fourth);
    fresh.join(4);
    assertThat(all(to(fresh, 4)).getKvsList()).isEqualTo(all(first).getKvsList()).hasSize(3);
  }

  @Test
  void aWatchFromBeforeARestoreEndsWithACompactionError() throws Exception {
    OurMembers old = cluster("old", 1);
    old.startAll();
    ManagedChannel saved = to(old, 1);
    put(saved, "a", "1", 0);
    put(saved, "a", "2", 0);
    Path file = directory.resolve("backup");
    save(saved, file);

    OurMembers fresh = cluster("fresh", 1);
    Function<String, Integer> restoreWith =
        more ->
            restore(
                file,
                Stream.concat(fresh.identity(1).stream(), Stream.of(more.split(" "))).toList());
    assertThat(restoreWith.apply("--bump-revision 1000 --mark-compacted=false")).isEqualTo(2);
    assertThat(restoreWith.apply("--bump-revision 0 --mark-compacted")).isEqualTo(2);
    assertThat(restoreWith.apply("--bump-revision=-1")).isEqualTo(2);
    assertThat(restoreWith.apply("--mark-compacted --bump-revision " + (1L << 62))).isEqualTo(1);
    assertThat(restore(file, fresh.identity(1))).isZero();
    fresh.startAll();
    ManagedChannel restored = to(fresh, 1);
    assertThat(all(restored).getHeader().getRevision()).isEqualTo(1_000_000_000_003L);
    assertThat(all(restored).getKvsList()).isEqualTo(all(saved).getKvsList());

    ClientCall<WatchRequest, WatchResponse> watch =
        restored.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    WatchCreateRequest.Builder resumed =
        WatchCreateRequest.newBuilder().setKey(bytes("a")).setStartRevision(9);
    Iterator<WatchResponse> responses =
        ClientCalls.blockingServerStreamingCall(
            watch, WatchRequest.newBuilder().setCreateRequest(resumed).build());
    assertThat(responses.next().getCreated()).isTrue();
    WatchResponse end = responses.next();
    assertThat(end.getCanceled()).isTrue();
    assertThat(end.getCompactRevision()).isEqualTo(1_000_000_000_003L);
    put(restored, "b", "3", 0);
    assertThat(all(restored).getKvs(1).getModRevision()).isEqualTo(1_000_000_000_004L);

    OurMembers asEtcd = cluster("as-etcd", 1);
    assertThat(restore(file, with(asEtcd, "--bump-revision=0"))).isZero();
    asEtcd.startAll();
    assertThat(all(to(asEtcd, 1)).getHeader().getRevision()).isEqualTo(3);
    RangeRequest past = RangeRequest.newBuilder().setKey(bytes("a")).setRevision(2).build();
    assertThat(KVGrpc.newBlockingStub(to(asEtcd, 1)).range(past).getKvs(0).getValue())
        .isEqualTo(bytes("1"));
  }

  @Test
  void aSecondRestoreOfOneBackupNeedsATokenThatKeepsRevisionsFromRepeating() throws IOException {
    Path file = backups().get(0);
    OurMembers unused = cluster("unused", 1);
    assertThat(restore(file, unused.identity(1))).isZero();
    OurMembers first = cluster("first", 1);
    assertThat(restore(file, first.identity(1))).as("no restore has served").isZero();
    first.startAll();
    put(to(first, 1), "lock", "first", 0);
    long issued = all(to(first, 1)).getHeader().getRevision();

    OurMembers second = cluster("second", 1);
    assertThat(restore(file, second.identity(1))).as("while it runs").isEqualTo(1);
    first.close();
    assertThat(restore(file, second.identity(1))).as("once it has run").isEqualTo(1);
    LocalCluster.deleteTree(directory.resolve("first"));
    assertThat(restore(file, first.identity(1))).as("once it is lost").isEqualTo(1);
    assertThat(restore(file, with(second, "--initial-cluster-token=restore-1"))).isEqualTo(1);
    assertThat(directory.resolve("second/member-1")).doesNotExist();

    assertThat(restore(file, with(second, "--initial-cluster-token=restore-2"))).isZero();
    second.start(1, "new", "--initial-cluster-token=restore-2");
    assertThat(all(to(second, 1)).getHeader().getRevision())
        .isGreaterThan(issued)
        .isEqualTo(2_000_000_000_002L);

    assertThat(restore(file, with(first, "--bump-revision=1000000000"))).isZero();
    Files.copy(directory.resolve("b"), file, StandardCopyOption.REPLACE_EXISTING);
    assertThat(restore(file, cluster("third", 1).identity(1))).as("another backup").isZero();
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void foundersAreRestoredWhileOthersRunAndWhereNothingCanBeRecorded() throws IOException {
    List<Path> files = backups();
    OurMembers fresh = cluster("fresh", 2);
    for (int member = 1; member <= 2; member++) {
      assertThat(restore(files.get(0), fresh.identity(member))).isZero();
      fresh.start(member, "new");
    }
    assertThat(all(to(fresh, 1)).getKvsList()).hasSize(1);

    Files.createSymbolicLink(directory.resolve(".b.restores"), directory.resolve("absent/file"));
    assertThat(restore(files.get(1), cluster("other", 1).identity(1))).isZero();
  }

  private static List<String> with(OurMembers members, String flag) {
    return Stream.concat(members.identity(1).stream(), Stream.of(flag)).toList();
  }

  @Test
  void onASmallHeapABackupIsRestoredAndAnExportedLogNamesAHeapThatSuffices() throws IOException {
    OurMembers old = cluster("old", 1);
    old.startAll();
    ManagedChannel saved = to(old, 1);
    for (int i = 0; i < 160; i++) {
      put(saved, "key" + i, "x".repeat(1 << 18), 0);
    }
    Path backup = directory.resolve("backup");
    save(saved, backup);
    old.stop(1);
    Path exported = directory.resolve("exported");
    OfflineRecovery.of(directory.resolve("old/member-1")).exportBackup(exported);

    assertThat(bumpInAnotherJvm("-Xmx24m", backup).succeeds().out()).contains("revision 1161");

    String advice = bumpInAnotherJvm("-Xmx24m", exported).fails(1).err();
    assertThat(advice).contains("nothing was changed", "BALSA_JAVA_OPTS=-Xmx");
    assertThat(directory).isDirectoryNotContaining("glob:**/exported-restored*");
    String heap = advice.replaceAll("(?s).*(-Xmx\\d+m).*", "$1");
    assertThat(bumpInAnotherJvm(heap, exported).succeeds().out()).contains("revision 1161");
  }

  private static Shell.Output bumpInAnotherJvm(String heap, Path file) {
    return Shell.run(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        heap,
        "-XX:TieredStopAtLevel=1",
        "-cp",
        System.getProperty("java.class.path"),
        Main.class.getName(),
        "snapshot",
        "restore",
        file.toString(),
        "--data-dir=" + file + "-restored",
        "--bump-revision=1000",
        "--mark-compacted");
  }

  @Test
  void nothingIsMadeOfADamagedFile() throws IOException {
    OurMembers old = cluster("old", 1);
    old.startAll();
    ManagedChannel saved = to(old, 1);
    put(saved, "a", "1", 0);
    Path file = directory.resolve("backup");
    save(saved, file);
    byte[] bytes = Files.readAllBytes(file);
    bytes[60] ^= 1;
    Files.write(file, bytes);
    OurMembers fresh = cluster("fresh", 1);
    assertThat(restore(file, fresh.identity(1))).isEqualTo(1);
    assertThat(restore(directory.resolve("nothing"), fresh.identity(1))).isEqualTo(1);
    assertThat(restore(file, List.of("--initial-cluster=x"))).isEqualTo(2);
    assertThat(directory.resolve("fresh/member-1")).doesNotExist();
    assertThat(directory.resolve("fresh/member-1.restoring")).doesNotExist();
  }

  /** Two backups, with one key and with two. */
  private List<Path> backups() throws IOException {
    OurMembers old = cluster("old", 1);
    old.startAll();
    for (String key : List.of("a", "b")) {
      put(to(old, 1), key, "1", 0);
      save(to(old, 1), directory.resolve(key));
    }
    return List.of(directory.resolve("a"), directory.resolve("b"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberWithAnotherBackupOrRevisionIsRefusedAndCanStartEmpty(boolean isBumped)
      throws IOException {
    List<Path> files = backups();
    OurMembers fresh = cluster("fresh", 3);
    for (int member = 2; member <= 3; member++) {
      assertThat(restore(files.get(0), fresh.identity(member))).isZero();
    }
    List<String> flags = new ArrayList<>(fresh.identity(1));
    flags.addAll(isBumped ? List.of("--bump-revision=5", "--mark-compacted") : List.of());
    assertThat(restore(files.get(isBumped ? 0 : 1), flags)).isZero();

    fresh.startAll();
    assertThatThrownBy(() -> fresh.terminated(1).get(DEADLINE_SECONDS, TimeUnit.SECONDS))
        .hasMessageContaining("same backup");

    fresh.stop(1);
    Files.move(directory.resolve("fresh/member-1"), directory.resolve("refused"));
    fresh.start(1, "new");
    put(to(fresh, 2), "c", "1", 0);
    assertThat(all(to(fresh, 1)).getKvsList()).isEqualTo(all(to(fresh, 2)).getKvsList()).hasSize(2);
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void restoresThroughALinkIntoAVolumeAndRepeatsAnUnfinishedRestore() throws IOException {
    Path file = backups().get(1);
    OurMembers fresh = cluster("fresh", 1);
    Path volume = directory.resolve("volume");
    Path link =
        Files.createSymbolicLink(
            Files.createDirectory(directory.resolve("fresh")).resolve("member-1"), volume);
    assertThat(restore(file, fresh.identity(1))).as("the volume is not mounted").isEqualTo(1);
    Files.createDirectories(volume.resolve("lost+found"));
    Files.createFile(volume.resolve(".keep"));
    Files.createDirectory(volume.resolve("restoring"));
    assertThatThrownBy(fresh::startAll).hasMessageContaining("has not finished");

    assertThat(restore(file, fresh.identity(1))).isZero();
    fresh.startAll();

    assertThat(all(to(fresh, 1)).getKvsList()).hasSize(2);
    assertThat(link).isSymbolicLink();
    assertThat(volume.resolve(".keep")).exists();
  }
}
