// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.conformance.OurMembers;
import dev.balsa.examples.kv.proto.AlarmRequest;
import dev.balsa.examples.kv.proto.HashKVRequest;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.PutResponse;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.SnapshotRequest;
import dev.balsa.examples.kv.server.Ending;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.Supervisor;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members whose logs begin with different states, which Raft cannot see: one of them was restored
 * from another backup.
 */
@Timeout(300)
@Tag("slow")
class DivergenceTest {
  private static final List<String> QUICK =
      List.of(
          "--heartbeat-interval=20",
          "--election-timeout=200",
          "--experimental-corrupt-check-time=100ms");

  private static final Set<String> LEADER_CHANGE_ERRORS =
      Set.of("UNAVAILABLE: etcdserver: request timed out", "UNAVAILABLE: etcdserver: no leader");

  @TempDir private Path directory;

  private final List<ManagedChannel> channels = new ArrayList<>();
  private OurMembers members;

  /** Makes two backups that differ in one letter. */
  @BeforeEach
  void save() throws IOException {
    OurMembers old = OurMembers.of(directory.resolve("old"), 1, QUICK);
    old.startAll();
    ManagedChannel saved = to(old, 1);
    for (String value : List.of("right", "wrong")) {
      put(saved, "a", value);
      try (OutputStream file = Files.newOutputStream(directory.resolve(value))) {
        MaintenanceGrpc.newBlockingStub(saved)
            .snapshot(SnapshotRequest.getDefaultInstance())
            .forEachRemaining(piece -> write(piece.getBlob(), file));
      }
    }
    old.close();
  }

  private static void write(ByteString bytes, OutputStream out) {
    try {
      bytes.writeTo(out);
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    members.close();
  }

  private ManagedChannel to(OurMembers cluster, int member) {
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(cluster.endpoint(member)).usePlaintext().build();
    channels.add(channel);
    return channel;
  }

  /**
   * Repeats a put that a change of leader interrupts. The member that stops may be the leader, and
   * a put that is being forwarded to it has an unknown outcome, even if it transfers leadership.
   */
  private static void put(ManagedChannel member, String key, String value) {
    awaitSuccess(
        () -> putOnce(member, key, value),
        failure -> LEADER_CHANGE_ERRORS.contains(String.valueOf(failure.getMessage())));
  }

  private static PutResponse putOnce(ManagedChannel member, String key, String value) {
    return KVGrpc.newBlockingStub(member)
        .withWaitForReady()
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build());
  }

  private void startFrom(String... backups) {
    restoreFrom(QUICK, backups);
    members.startAll();
  }

  private void restoreFrom(List<String> flags, String... backups) {
    members = OurMembers.of(directory.resolve("new"), backups.length, flags);
    for (int member = 1; member <= backups.length; member++) {
      restore(member, backups[member - 1]);
      if (!backups[member - 1].equals(backups[0])) {
        giveClusterIdOf(backups[0], member);
      }
    }
  }

  private void restore(int member, String backup) {
    List<String> words = new ArrayList<>(List.of("restore", directory.resolve(backup).toString()));
    words.addAll(members.identity(member));
    assertThat(SnapshotCommand.run(words.toArray(String[]::new), name -> null)).isZero();
  }

  /**
   * Keeps the member's state. With its own cluster id it would be refused before any hash check.
   */
  private void giveClusterIdOf(String backup, int member) {
    Path data = directory.resolve("new/member-" + member);
    try {
      Path differing = Files.move(data, directory.resolve("differing"));
      restore(member, backup);
      try (Wal from = Wal.open(WalConfig.of(differing));
          Wal to = Wal.open(WalConfig.of(data))) {
        SnapshotMetadata first = from.recover(KvMember.GROUP).snapshot();
        try (var state = from.snapshots().open(KvMember.GROUP, first.id());
            var sink = to.snapshots().create(KvMember.GROUP, first)) {
          byte[] bytes = new byte[(int) state.size()];
          assertThat(state.read(0, bytes, 0, bytes.length)).isEqualTo(bytes.length);
          sink.write(bytes);
          sink.commit();
        }
      }
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  /** Founds the cluster, stops the third member, and gives its next start the initial check. */
  private void prepareInitialCheck(String third) {
    List<String> flags = new ArrayList<>(QUICK);
    flags.add("--corrupt-check-time=0");
    restoreFrom(flags, "right", "right", third);
    members.found();
    members.stop(3);
    put(to(members, 1), "b", "1");
    // The check waits for two election timeouts and five seconds.
    flags.addAll(List.of("--feature-gates=InitialCorruptCheck=true", "--election-timeout=30000"));
  }

  @Test
  void theInitialCheckKeepsADifferingMemberFromServing() {
    prepareInitialCheck("wrong");
    assertThatThrownBy(() -> members.join(3))
        .hasMessageContaining("initial corruption check found data inconsistency with peers");
  }

  /** The limit is below the 65 s after which the check would be skipped. */
  @Test
  @Timeout(300)
  void theInitialCheckPassesAnEqualMember() {
    prepareInitialCheck("right");
    members.join(3);
    putOnce(to(members, 3), "b", "2");
    assertThat(members.terminated(3)).isNotDone();
    // First: as the last leader it would wait an election timeout for a successor.
    members.stop(3);
  }

  @Test
  void oneThatDiffersFromAMajorityStops() {
    startFrom("right", "right", "wrong");
    ManagedChannel first = to(members, 1);
    // An election can lose a member's hash, and the leader asks again only after another write.
    await(
        "the third member stops",
        () -> {
          put(first, "b", "1");
          return members.terminated(3).isDone();
        });
    assertThatThrownBy(() -> members.terminated(3).get(DEADLINE_SECONDS, TimeUnit.SECONDS))
        .hasMessageContaining("is another one than that of a majority");
    assertThat(members.terminated(1)).isNotDone();
    assertThat(members.terminated(2)).isNotDone();
    put(to(members, 2), "b", "2");
  }

  @Test
  void aSupervisedMemberThatDiffersIsRepairedOnce() throws Exception {
    restoreFrom(QUICK, "right", "right", "wrong");
    members.start(1, "new");
    members.start(2, "new");
    ManagedChannel first = to(members, 1);
    Supervisor strict = new Supervisor(members.config(3, "new", "--auto-repair=false"), () -> {});
    CompletableFuture<Ending> stopped = CompletableFuture.supplyAsync(strict::run, this::inThread);
    while (!stopped.isDone()) {
      put(first, "b", "1");
    }
    assertThat(stopped.get().status()).isEqualTo(5);
    assertThat(strict.run().status()).as("the finding outlasts a restart").isEqualTo(5);

    Supervisor supervisor = new Supervisor(members.config(3, "new"), () -> {});
    CompletableFuture<Ending> ended =
        CompletableFuture.supplyAsync(supervisor::run, this::inThread);
    try {
      KVGrpc.KVBlockingStub third = KVGrpc.newBlockingStub(to(members, 3)).withWaitForReady();
      RangeRequest read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
      await("it serves", () -> catchThrowable(() -> third.range(read)) == null);
      assertThat(third.range(read).getKvs(0).getValue().toStringUtf8()).isEqualTo("right");
    } finally {
      supervisor.stop();
    }
    assertThat(ended.get().status()).isZero();
    try (Stream<Path> files = Files.list(directory.resolve("new/member-3"))) {
      assertThat(
              files
                  .map(file -> file.getFileName().toString())
                  .filter(name -> name.startsWith("lost-"))
                  .map(name -> name.split("-", -1)[1])
                  .distinct())
          .as("incarnations set aside")
          .hasSize(1);
    }
  }

  private void inThread(Runnable task) {
    new Thread(task).start();
  }

  @Test
  void whereNobodyIsRightNothingIsWritten() {
    startFrom("right", "wrong");
    ManagedChannel first = to(members, 1);
    // Refused as soon as the states were compared; how many come before depends on the moment.
    assertThatThrownBy(
            () -> {
              while (true) {
                put(first, "b", "1");
              }
            })
        .hasMessageContaining("DATA_LOSS: etcdserver: corrupt cluster");
    assertThat(
            MaintenanceGrpc.newBlockingStub(first)
                .alarm(AlarmRequest.getDefaultInstance())
                .getAlarmsList())
        .hasSize(1);
    assertThat(members.terminated(1)).isNotDone();
    assertThat(members.terminated(2)).isNotDone();
  }

  @Test
  void membersThatAgreeGoOn() {
    startFrom("right", "right", "right");
    ManagedChannel first = to(members, 1);
    for (int i = 0; i < 200; i++) {
      put(first, "k" + i % 7, "" + i);
    }
    HashKVRequest at = HashKVRequest.newBuilder().setRevision(1_000_000_000_150L).build();
    int hash = MaintenanceGrpc.newBlockingStub(first).hashKV(at).getHash();
    for (int member = 1; member <= 3; member++) {
      ManagedChannel channel = to(members, member);
      put(channel, "k", "and it has applied all before");
      assertThat(MaintenanceGrpc.newBlockingStub(channel).hashKV(at).getHash()).isEqualTo(hash);
      assertThat(members.terminated(member)).isNotDone();
    }
  }
}
