// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.backup.SnapshotCommand;
import dev.balsa.examples.kv.conformance.OurMembers;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthenticateRequest;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.LeaseGrpc;
import dev.balsa.examples.kv.proto.LeaseRevokeRequest;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.TxnRequest;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restores files that a real etcd writes, and compares the answers. {@code -Dimport.etcd=PROGRAM}
 * chooses another etcd than the one on the path.
 */
@Tag("e2e")
@Timeout(240)
class EtcdImportTest {
  private static final String PROGRAM = System.getProperty("import.etcd", "etcd");

  /** 72 bytes are all that bcrypt reads, and the most that every etcd accepts. */
  private static final Map<String, String> PASSWORDS =
      Map.of("root", "secret", "reader", "pässwörd", "long", "0123456789ab".repeat(6));

  @TempDir private Path directory;

  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<OurMembers> clusters = new ArrayList<>();
  private Cluster etcd;
  private KVGrpc.KVBlockingStub kv;

  @BeforeEach
  void startEtcd() {
    if (PROGRAM.equals("etcd")) {
      Shell.require("etcd", "etcd-server (unpacked: installing it starts a service)");
    }
    Shell.require("etcdctl", "etcd-client");
    etcd = Cluster.start("import", 1, List.of(PROGRAM), List.of("--bcrypt-cost=4"));
    kv = KVGrpc.newBlockingStub(etcd.member(1).channel());
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    clusters.forEach(OurMembers::close);
    if (etcd != null) {
      etcd.close();
    }
  }

  private void etcdctl(String command) {
    Shell.etcdctl(etcd.endpoints(), command.split(" ")).succeeds();
  }

  private static PutRequest put(String key, String value, long lease) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value))
        .setLease(lease)
        .build();
  }

  private long delete(String key, String end) {
    return kv.deleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setRangeEnd(ByteString.copyFromUtf8(end))
                .build())
        .getHeader()
        .getRevision();
  }

  private void compact(long revision) {
    kv.compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  private Path save(String flags) {
    Path file = directory.resolve("snapshot.db");
    List<String> words = new ArrayList<>(List.of("snapshot", "save", file.toString()));
    words.addAll(words(flags));
    Shell.etcdctl(etcd.endpoints(), words.toArray(String[]::new)).succeeds();
    return file;
  }

  private static List<String> words(String flags) {
    return flags.isEmpty() ? List.of() : List.of(flags.split(" "));
  }

  private OurMembers members(int count) {
    OurMembers members =
        OurMembers.of(
            directory.resolve("cluster-" + clusters.size()),
            count,
            List.of("--heartbeat-interval=50", "--election-timeout=500"));
    clusters.add(members);
    return members;
  }

  private static int restore(Path file, OurMembers members, int member, String flags) {
    Stream<List<String>> parts =
        Stream.of(List.of("restore", file.toString()), members.identity(member), words(flags));
    return SnapshotCommand.run(parts.flatMap(List::stream).toArray(String[]::new), name -> null);
  }

  /** Channels to the members of a new cluster restored from this file. */
  private List<ManagedChannel> restored(Path file, int count, String flags) {
    OurMembers members = members(count);
    List<ManagedChannel> started = new ArrayList<>();
    for (int member = 1; member <= count; member++) {
      assertThat(restore(file, members, member, flags)).isZero();
      started.add(NettyChannelBuilder.forTarget(members.endpoint(member)).usePlaintext().build());
    }
    channels.addAll(started);
    members.startAll();
    return started;
  }

  @Test
  void everyMemberAnswersAsEtcdDoes() {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(etcd.member(1).channel());
    for (long id : new long[] {1, 2, 3, -4}) {
      leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(9000 + id).build());
    }
    kv.put(put("a", "compacted", 0));
    kv.put(put("gone", "compacted", 0));
    delete("gone", "");
    kv.put(put("a", "kept", 1));
    compact(kv.put(put("empty", "", -4)).getHeader().getRevision());
    kv.put(put("big", "0123456789".repeat(5_000), 0));
    // Enough for branch pages, and not in key order.
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 120; i > 0; i--) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put("txn/" + i, "v".repeat(i), 0)));
    }
    kv.txn(txn.build());
    delete("txn/2", "txn/5");
    kv.put(put("txn/2", "again", 2));
    kv.put(put("a", "moved", 2));
    kv.put(put("ÿ\0", "revoked", 3));
    leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(3).build());
    PASSWORDS.forEach(
        (user, password) ->
            AuthGrpc.newBlockingStub(etcd.member(1).channel())
                .userAdd(
                    AuthUserAddRequest.newBuilder().setName(user).setPassword(password).build()));
    Stream.of(
            "user add certified --no-password",
            "role add some",
            "role add unused",
            "role grant-permission some read txn/ --prefix",
            "role grant-permission some readwrite a",
            "role grant-permission some write x --from-key",
            "user grant-role reader some",
            "user grant-role certified some",
            "auth enable")
        .forEach(this::etcdctl);
    Path file = save("--user=root:secret");
    assertThat(SnapshotCommand.run(new String[] {"status", file.toString()}, name -> null))
        .isZero();

    Map<String, Object> expected = ApiAnswers.of(etcd.member(1).channel(), PASSWORDS);
    assertThat(expected)
        .containsEntry("revision", 13L)
        .containsEntry("watch from 5", "compacted at 6")
        .containsEntry("reader reads txn/1", 1L)
        .containsKeys("watch from 7", "lease -4", "user certified", "role some");
    for (ManagedChannel member :
        restored(file, 2, "--bump-revision=0 --initial-memory-map-size=1024")) {
      assertThat(ApiAnswers.of(member, PASSWORDS)).isEqualTo(expected);
      AuthenticateRequest passwordless =
          AuthenticateRequest.newBuilder().setName("certified").build();
      assertThatThrownBy(() -> AuthGrpc.newBlockingStub(member).authenticate(passwordless))
          .hasMessageContaining("authentication failed");
    }
  }

  @Test
  void aCopiedDatabaseKeepsTheRevisionOfACompactedDelete() throws IOException {
    kv.put(put("a", "1", 0));
    kv.put(put("b", "2", 0));
    compact(delete("b", ""));
    Map<String, Object> expected = ApiAnswers.of(etcd.member(1).channel(), Map.of());
    assertThat(expected).containsEntry("revision", 4L);
    Path saved = save("");
    etcd.member(1).stop();
    Path copied = etcd.member(1).dataDirectory().resolve("member/snap/db");

    assertThat(restore(copied, members(1), 1, "")).isEqualTo(1);
    assertThat(
            ApiAnswers.of(
                restored(copied, 1, "--skip-hash-check --bump-revision=0").get(0), Map.of()))
        .isEqualTo(expected);

    ManagedChannel bumped = restored(saved, 1, "--bump-revision 10 --mark-compacted").get(0);
    assertThat(ApiAnswers.of(bumped, Map.of()))
        .containsEntry("revision", 14L)
        .containsEntry("range at 14", expected.get("range at 4"))
        .containsEntry("watch from 5", "compacted at 14");

    assertCorruptCopiesAreRefused(Files.readAllBytes(saved));
  }

  private void assertCorruptCopiesAreRefused(byte[] whole) throws IOException {
    Path parent = directory.resolve("cluster-" + clusters.size());
    OurMembers members = members(1);
    Path file = directory.resolve("corrupt.db");
    for (int length : new int[] {0, 100, whole.length / 2, whole.length - 33, whole.length - 1}) {
      Files.write(file, Arrays.copyOf(whole, length));
      assertThat(restore(file, members, 1, "")).as("cut to %s", length).isEqualTo(1);
    }
    Files.write(file, Arrays.copyOf(whole, whole.length / 2));
    assertThat(restore(file, members, 1, "--skip-hash-check")).isEqualTo(1);
    whole[whole.length - 40] ^= 1;
    Files.write(file, whole);
    assertThat(restore(file, members, 1, "")).isEqualTo(1);
    assertThat(SnapshotCommand.run(new String[] {"status", file.toString()}, name -> null))
        .isEqualTo(1);
    assertThat(restore(file, members, 1, "--wal-dir=elsewhere")).isEqualTo(2);
    assertThat(parent).doesNotExist();
  }
}
