// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.conformance.OurMembers;
import dev.balsa.examples.kv.proto.AlarmRequest;
import dev.balsa.examples.kv.proto.AlarmType;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.LeaseGrpc;
import dev.balsa.examples.kv.proto.LeaseRevokeRequest;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.Member;
import dev.balsa.examples.kv.proto.MemberAddRequest;
import dev.balsa.examples.kv.proto.MemberListRequest;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.rejoin.SetPeerUrlsCommand;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Forcing, exporting and moving, with members in this process on real disks and sockets. */
@Timeout(300)
@Tag("slow")
class LostQuorumTest {
  private static final String FORCE = "--force-new-cluster";
  private static final List<String> QUICK =
      List.of("--heartbeat-interval=20", "--election-timeout=200", "--snapshot-count=5");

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

  /** Repeats a call that an election interrupts. */
  private static <T> T retried(Callable<T> call) {
    return awaitSuccess(
        call, failure -> Status.fromThrowable(failure).getCode() == Status.Code.UNAVAILABLE);
  }

  private static void put(ManagedChannel member, String key, long lease) throws Exception {
    PutRequest put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(lease).build();
    retried(() -> KVGrpc.newBlockingStub(member).put(put));
  }

  private static RangeResponse all(ManagedChannel member) throws Exception {
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setRangeEnd(ByteString.copyFromUtf8("z"))
            .build();
    return retried(() -> KVGrpc.newBlockingStub(member).range(range));
  }

  /** Waits until there are so many members, and all have published their client URLs. */
  private static List<Member> awaitMembers(ManagedChannel member, int count) {
    var cluster = ClusterGrpc.newBlockingStub(member);
    return awaitValue(
        () ->
            retried(() -> cluster.memberList(MemberListRequest.getDefaultInstance()))
                .getMembersList(),
        list ->
            list.size() == count && list.stream().allMatch(each -> each.getClientURLsCount() > 0));
  }

  /** Three members with eight keys, the last one on lease 5. */
  private RangeResponse fill(OurMembers members) throws Exception {
    members.found();
    ManagedChannel first = to(members, 1);
    awaitMembers(first, 3);
    for (int i = 1; i < 8; i++) {
      put(first, "k" + i, 0);
    }
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(5).setTTL(600).build();
    retried(() -> LeaseGrpc.newBlockingStub(first).leaseGrant(grant));
    put(first, "leased", 5);
    return all(first);
  }

  @Test
  void theSurvivorIsForcedOnceAndGrowsAgain() throws Exception {
    OurMembers members = cluster("old", 3);
    RangeResponse before = fill(members);
    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder()
            .setAlarm(AlarmType.NOSPACE)
            .setMemberID(all(to(members, 2)).getHeader().getMemberId())
            .setAction(AlarmRequest.AlarmAction.ACTIVATE);
    ManagedChannel old = to(members, 1);
    retried(() -> MaintenanceGrpc.newBlockingStub(old).alarm(alarm.build()));
    members.close();

    members.start(1, "new", FORCE);
    ManagedChannel survivor = to(members, 1);
    long clusterId = all(survivor).getHeader().getClusterId();
    assertThat(clusterId).isNotEqualTo(before.getHeader().getClusterId());
    assertThat(all(survivor).getKvsList()).isEqualTo(before.getKvsList()).hasSize(8);
    long bumped = before.getHeader().getRevision() + 1_000_000_000;
    assertThat(all(survivor).getHeader().getRevision()).isEqualTo(bumped);
    RangeRequest lost =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k1"))
            .setRevision(before.getHeader().getRevision() + 1)
            .build();
    assertThatThrownBy(() -> KVGrpc.newBlockingStub(survivor).range(lost))
        .hasMessageContaining("has been compacted");
    Member self = awaitMembers(survivor, 1).get(0);
    assertThat(self.getPeerURLsList()).containsExactly(members.peerUrl(1));
    assertThat(self.getClientURLsList()).containsExactly("http://" + members.endpoint(1));
    alarm.setAction(AlarmRequest.AlarmAction.DEACTIVATE);
    assertThat(MaintenanceGrpc.newBlockingStub(survivor).alarm(alarm.build()).getAlarmsList())
        .as("a former member's alarm is kept, and can be disarmed")
        .hasSize(1);
    LeaseGrpc.newBlockingStub(survivor)
        .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(5).build());
    assertThat(all(survivor).getCount()).isEqualTo(7);

    // The flag stays in the unit file, which the new member gets too.
    members.another();
    ClusterGrpc.newBlockingStub(survivor)
        .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(members.peerUrl(4)).build());
    members.start(4, "existing", FORCE);
    awaitMembers(to(members, 4), 2);
    members.close();
    members.start(1, "new", FORCE);
    members.start(4, "existing", FORCE);
    ManagedChannel added = to(members, 4);
    put(added, "later", 0);
    assertThat(all(added).getHeader().getClusterId()).isEqualTo(clusterId);
    assertThat(all(to(members, 1)).getCount()).isEqualTo(8);
    assertThat(all(added).getKvsList()).isEqualTo(all(to(members, 1)).getKvsList());
    long revision = all(added).getHeader().getRevision();
    assertThat(revision).isBetween(bumped + 2, bumped + 1_000);

    // A start without the flag arms it for the next disaster.
    members.close();
    members.start(4, "existing");
    members.close();
    members.start(4, "existing", FORCE, "--bump-revision=0");
    assertThat(all(to(members, 4)).getCount()).isEqualTo(8);
    assertThat(all(to(members, 4)).getHeader().getRevision()).isEqualTo(revision);
    assertThat(awaitMembers(to(members, 4), 1).get(0).getName()).isEqualTo("member-4");
  }

  @Test
  void anExportRestoresAndAllPeerUrlsChange() throws Exception {
    OurMembers old = cluster("old", 3);
    RangeResponse before = fill(old);
    List<Member> names = awaitMembers(to(old, 1), 3);
    String inUse = "--data-dir=" + directory.resolve("old/member-1");
    // The same directories, with other ports.
    OurMembers moved = cluster("old", 3);
    String list = moved.identity(1).get(2);
    assertThat(SetPeerUrlsCommand.run(new String[] {inUse, list})).isEqualTo(1);
    old.close();

    Path file = directory.resolve("backup");
    OfflineRecovery.of(directory.resolve("old/member-1")).exportBackup(file);
    OurMembers fresh = cluster("fresh", 1);
    String[] restore =
        Stream.concat(Stream.of("restore", file.toString()), fresh.identity(1).stream())
            .toArray(String[]::new);
    assertThat(SnapshotCommand.run(restore, name -> null)).isZero();
    fresh.startAll();
    assertThat(all(to(fresh, 1)).getKvsList()).isEqualTo(before.getKvsList());

    assertThat(SetPeerUrlsCommand.run(new String[] {inUse, list + ",a=http://127.0.0.1:1"}))
        .as("an unknown name")
        .isEqualTo(2);
    // By id, because a member that lags may not have applied the names yet.
    String byId =
        "--initial-cluster="
            + names.stream()
                .map(
                    each ->
                        String.format(
                            "%016x=%s",
                            each.getID(),
                            moved.peerUrl(Integer.parseInt(each.getName().substring(7)))))
                .collect(Collectors.joining(","));
    for (int member = 1; member <= 3; member++) {
      String[] words = {moved.identity(member).get(1), member == 1 ? list : byId};
      assertThat(SetPeerUrlsCommand.run(words)).isZero();
    }
    moved.startAll();
    for (int member = 1; member <= 3; member++) {
      assertThat(all(to(moved, member)).getKvsList()).isEqualTo(before.getKvsList());
    }
    assertThat(awaitMembers(to(moved, 3), 3))
        .flatExtracting(Member::getPeerURLsList)
        .containsExactlyInAnyOrder(moved.peerUrl(1), moved.peerUrl(2), moved.peerUrl(3));
  }
}
