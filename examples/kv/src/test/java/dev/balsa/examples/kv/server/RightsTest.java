// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static dev.balsa.examples.kv.server.ServiceFixture.assertFails;
import static dev.balsa.examples.kv.server.ServiceFixture.bytes;
import static dev.balsa.examples.kv.server.ServiceFixture.putRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.Account;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.examples.kv.proto.AlarmRequest;
import dev.balsa.examples.kv.proto.AlarmType;
import dev.balsa.examples.kv.proto.AuthRoleAddRequest;
import dev.balsa.examples.kv.proto.AuthRoleGrantPermissionRequest;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthUserChangePasswordRequest;
import dev.balsa.examples.kv.proto.CampaignRequest;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.Event;
import dev.balsa.examples.kv.proto.HashRequest;
import dev.balsa.examples.kv.proto.LeaderRequest;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.LeaseGrpc;
import dev.balsa.examples.kv.proto.LeaseKeepAliveRequest;
import dev.balsa.examples.kv.proto.LeaseKeepAliveResponse;
import dev.balsa.examples.kv.proto.LeaseLeasesRequest;
import dev.balsa.examples.kv.proto.LeaseRevokeRequest;
import dev.balsa.examples.kv.proto.LockRequest;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.MemberAddRequest;
import dev.balsa.examples.kv.proto.MemberListRequest;
import dev.balsa.examples.kv.proto.MemberPromoteRequest;
import dev.balsa.examples.kv.proto.MoveLeaderRequest;
import dev.balsa.examples.kv.proto.Permission;
import dev.balsa.examples.kv.proto.PermissionOfRole;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.RoleOfUser;
import dev.balsa.examples.kv.proto.SnapshotRequest;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.proto.WatchCreateRequest;
import dev.balsa.examples.kv.server.grpc.MaintenanceService;
import dev.balsa.examples.kv.server.grpc.WatchClient;
import dev.balsa.examples.kv.server.request.TokenIssue;
import dev.balsa.raft.model.Refusal;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Callers who are hostile, early or late. Users have no passwords here, which take long to hash.
 */
@Timeout(60)
class RightsTest {
  private static final byte[] ENABLE =
      Command.of(AccountChange.newBuilder().setEnabled(true).build());

  private final ServiceFixture member = new ServiceFixture();

  @AfterEach
  void close() {
    member.close();
  }

  private void change(AccountChange.Builder change) {
    Account root = member.machine.accounts().user("root");
    Caller caller = root == null ? null : new Caller("root", root.getSince());
    assertThat(member.replica.propose(Command.by(caller, Command.of(change.build()))).join())
        .isInstanceOf(Result.Done.class);
  }

  /** Two who may do everything. */
  private void addUsers() {
    for (String name : List.of("root", "alice")) {
      change(
          AccountChange.newBuilder()
              .setAddUser(Account.newBuilder().setName(name).addRoles("root")));
    }
  }

  private void enable() {
    addUsers();
    member.replica.propose(ENABLE);
  }

  private void enableElsewhere() {
    addUsers();
    member.replica.missed.add(ENABLE);
  }

  private Caller user(String name) {
    return new Caller(name, member.machine.accounts().user(name).getSince());
  }

  private <T extends AbstractStub<T>> T as(String name, T stub) {
    CompletableFuture<String> token = new CompletableFuture<>();
    new TokenIssue(member.context).issue(user(name), null, token::complete);
    return showing("token", token.join(), stub);
  }

  private static <T extends AbstractStub<T>> T showing(String header, String value, T stub) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER), value);
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private byte[] snapshot() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    member.machine.snapshot().writeTo(out);
    return out.toByteArray();
  }

  private void restore(byte[] snapshot) throws IOException {
    member.machine.restore(new ByteArrayInputStream(snapshot));
  }

  /** Groups of the unknown field 15, one within the other. */
  private static ByteString nested(int depth) {
    return bytes("{".repeat(depth) + "|".repeat(depth));
  }

  @ParameterizedTest
  @ValueSource(ints = {96, 97, 98, 99, 100})
  void whatIsUnknownOfAPermissionIsNotKept(int depth) throws IOException {
    change(AccountChange.newBuilder().setAddRole("keys"));
    Permission known = Permission.newBuilder().setKey(bytes("a")).build();
    member.auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName("keys")
            .setPerm(known.toBuilder().mergeFrom(nested(depth)))
            .build());
    restore(snapshot());
    assertThat(member.machine.accounts().role("keys").getKeyPermissionList())
        .containsExactly(known);
  }

  @Test
  void otherRequestsAreAppliedAsDeepAsTheyCanBeReceived() throws IOException {
    assertThatThrownBy(() -> PutRequest.parseFrom(nested(101)))
        .isInstanceOf(InvalidProtocolBufferException.class);
    ByteString deep = nested(100);
    RequestOp.Builder put =
        RequestOp.newBuilder().setRequestPut(putRequest("a", "2").mergeFrom(nested(98)));
    for (byte[] command :
        List.of(
            Command.of(putRequest("a", "1").mergeFrom(deep).build()),
            Command.of(TxnRequest.newBuilder().addSuccess(put).mergeFrom(deep).build()),
            Command.of(DeleteRangeRequest.newBuilder().setKey(bytes("a")).mergeFrom(deep).build()),
            Command.of(CompactionRequest.newBuilder().setRevision(2).mergeFrom(deep).build()),
            Command.of(LeaseGrantRequest.newBuilder().setID(1).setTTL(9).mergeFrom(deep).build()),
            Command.of(LeaseKeepAliveRequest.newBuilder().setID(1).mergeFrom(deep).build()),
            Command.of(LeaseRevokeRequest.newBuilder().setID(1).mergeFrom(deep).build()),
            Command.of(AlarmRequest.newBuilder().setActionValue(1).mergeFrom(deep).build()))) {
      assertThat(member.replica.propose(Command.by(new Caller("alice", 1), command)).join())
          .isNotInstanceOf(Result.Failure.class);
      restore(snapshot());
    }
  }

  @Test
  void accountsDoNotOutgrowASnapshot() throws IOException {
    String name = "x".repeat(2_000_000);
    for (int i = 0; i < 4; i++) {
      change(AccountChange.newBuilder().setAddRole(name + i));
    }
    AuthRoleAddRequest more = AuthRoleAddRequest.newBuilder().setName(name).build();
    assertThatThrownBy(() -> member.auth.roleAdd(more)).hasMessageContaining("too much space");
    restore(snapshot());
    change(AccountChange.newBuilder().setDeleteRole(name + 0));
    member.auth.roleAdd(more);
  }

  @Test
  void onlyASnapshotWithoutAccountsIsForOlderVersions() throws IOException {
    assertThat(snapshot()).startsWith('B', 'K', 'V', 3);
    restore(snapshot());
    change(AccountChange.newBuilder().setAddRole("keys"));
    assertThat(snapshot()).startsWith('B', 'K', 'V', 4);
  }

  @Test
  void aHashIsNotTakenForTheEmptyPassword() throws IOException {
    change(AccountChange.newBuilder().setAddUser(Account.newBuilder().setName("alice")));
    // Fields 4 and 3, as they come over the wire.
    var add = AuthUserAddRequest.newBuilder().setName("bob").mergeFrom(new byte[] {0x22, 1, 'h'});
    var set =
        AuthUserChangePasswordRequest.newBuilder()
            .setName("alice")
            .mergeFrom(new byte[] {0x1a, 1, 'h'});
    assertThatThrownBy(() -> member.auth.userAdd(add.build())).hasMessageContaining("hashed");
    assertThatThrownBy(() -> member.auth.userChangePassword(set.build()))
        .hasMessageContaining("hashed");
  }

  @Test
  void aMemberThatIsBehindCompactsForNoStranger() {
    long revision = member.put("a", "1");
    enableElsewhere();
    assertFails(
        KvError.USER_EMPTY,
        () -> member.kv.compact(CompactionRequest.newBuilder().setRevision(revision).build()));
  }

  /** Adds a user whose only permission is for one key. */
  private void addUser(String name, Permission.Type type, String key) {
    change(AccountChange.newBuilder().setAddRole(name));
    change(
        AccountChange.newBuilder()
            .setGrantPermission(
                PermissionOfRole.newBuilder()
                    .setRole(name)
                    .setPermission(Permission.newBuilder().setPermType(type).setKey(bytes(key)))));
    change(
        AccountChange.newBuilder().setAddUser(Account.newBuilder().setName(name).addRoles(name)));
  }

  /** Lease 1 with one key, and users who may read it, write it, or neither. */
  private void enableWithALease() {
    member.lease.leaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(9_000).build());
    member.kv.put(putRequest("a", "1").setLease(1).build());
    addUser("reader", Permission.Type.READ, "a");
    addUser("writer", Permission.Type.WRITE, "a");
    addUser("other", Permission.Type.READWRITE, "b");
    enable();
  }

  @Test
  void onlyAnAdministratorCompactsButStoredCompactionsOfOthersStillApply() {
    member.put("b", "1");
    enableWithALease();
    CompactionRequest.Builder request = CompactionRequest.newBuilder().setRevision(2);
    assertFails(KvError.PERMISSION_DENIED, () -> as("other", member.kv).compact(request.build()));
    assertThat(member.machine.state().compactRevision()).isZero();
    as("alice", member.kv).compact(request.build());
    assertThat(member.machine.state().compactRevision()).isEqualTo(2);
    member.replica.propose(Command.by(user("other"), Command.of(request.setRevision(3).build())));
    assertThat(member.machine.state().compactRevision()).isEqualTo(3);
  }

  @Test
  void aMemberThatIsBehindCompactsForNoFormerAdministrator() {
    member.put("a", "1");
    enable();
    var alice = as("alice", member.kv);
    RoleOfUser.Builder role = RoleOfUser.newBuilder().setUser("alice").setRole("root");
    member.replica.missed.add(
        Command.by(
            user("root"), Command.of(AccountChange.newBuilder().setRevokeRole(role).build())));
    assertFails(
        KvError.PERMISSION_DENIED,
        () -> alice.compact(CompactionRequest.newBuilder().setRevision(2).build()));
  }

  @Test
  void listingLeasesNeedsReadPermissionForTheirKeys() {
    enableWithALease();
    LeaseLeasesRequest list = LeaseLeasesRequest.getDefaultInstance();
    assertThat(as("reader", member.lease).leaseLeases(list).getLeasesCount()).isEqualTo(1);
    assertFails(KvError.PERMISSION_DENIED, () -> as("writer", member.lease).leaseLeases(list));
    assertFails(KvError.PERMISSION_DENIED, () -> as("other", member.lease).leaseLeases(list));
  }

  /** A keep-alive stream that notes each time to live, or the error that ends it. */
  private static Runnable renewing(LeaseGrpc.LeaseStub stub, List<String> answers) {
    StreamObserver<LeaseKeepAliveRequest> stream =
        stub.leaseKeepAlive(
            new StreamObserver<>() {
              @Override
              public void onNext(LeaseKeepAliveResponse reply) {
                answers.add(Long.toString(reply.getTTL()));
              }

              @Override
              public void onError(Throwable failure) {
                answers.add(Status.fromThrowable(failure).getDescription());
              }

              @Override
              public void onCompleted() {}
            });
    return () -> stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(1).build());
  }

  @Test
  void renewingALeaseNeedsWritePermissionForItsKeys() {
    enableWithALease();
    long granted = member.machine.leases().get(1).renewedAt();
    List<String> answers = new ArrayList<>();
    renewing(member.asyncLease, answers).run();
    renewing(as("reader", member.asyncLease), answers).run();
    assertThat(answers)
        .containsExactly("etcdserver: user name is empty", "etcdserver: permission denied");
    assertThat(member.machine.leases().get(1).renewedAt()).isEqualTo(granted);

    answers.clear();
    Runnable writer = renewing(as("writer", member.asyncLease), answers);
    writer.run();
    member.timer.advance(ServiceFixture.TOKEN_LIFE.toMillis() + 1);
    writer.run();
    change(AccountChange.newBuilder().setDeleteRole("writer"));
    writer.run();
    assertThat(answers).containsExactly("9000", "9000", "etcdserver: permission denied");
  }

  @Test
  void aKeepAliveStreamMayBeReopenedWithAnExpiredToken() {
    enableWithALease();
    var writer = as("writer", member.asyncLease);
    member.timer.advance(ServiceFixture.TOKEN_LIFE.toMillis() + 1);
    List<String> answers = new ArrayList<>();
    renewing(writer, answers).run();
    assertThat(answers).containsExactly("9000");
  }

  @Test
  void aMemberThatIsBehindCatchesUpBeforeItRefusesARenewal() {
    enableWithALease();
    List<String> answers = new ArrayList<>();
    Runnable other = renewing(as("other", member.asyncLease), answers);
    RoleOfUser.Builder role = RoleOfUser.newBuilder().setUser("other").setRole("writer");
    member.replica.missed.add(
        Command.by(
            user("root"), Command.of(AccountChange.newBuilder().setGrantRole(role).build())));
    other.run();
    assertThat(answers).containsExactly("9000");
  }

  @Test
  void statusAlarmsAndMembersAreForAnyUser() {
    change(AccountChange.newBuilder().setAddUser(Account.newBuilder().setName("other")));
    enable();
    StatusRequest status = StatusRequest.getDefaultInstance();
    AlarmRequest alarms = AlarmRequest.getDefaultInstance();
    assertFails(KvError.USER_EMPTY, () -> member.maintenance.status(status));
    assertFails(KvError.USER_EMPTY, () -> member.maintenance.alarm(alarms));
    assertThat(as("other", member.maintenance).status(status).getLeader()).isPositive();
    assertThat(as("other", member.maintenance).alarm(alarms).getAlarmsList()).isEmpty();
    for (boolean isLinearizable : List.of(false, true)) {
      var list = MemberListRequest.newBuilder().setLinearizable(isLinearizable).build();
      assertFails(KvError.USER_EMPTY, () -> member.cluster.memberList(list));
      assertThat(as("other", member.cluster).memberList(list).getMembersCount()).isEqualTo(1);
    }
  }

  @Test
  void aMemberThatIsBehindRaisesNoAlarmForAStranger() {
    enableElsewhere();
    AlarmRequest alarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.CORRUPT)
            .build();
    assertFails(KvError.USER_EMPTY, () -> member.maintenance.alarm(alarm));
  }

  @Test
  void membersCompactWithoutAName() {
    member.put("a", "1");
    long revision = member.put("a", "2");
    enable();
    new Compactor(new AutoCompaction(Duration.ZERO, 1), member.context, member.timer::nanos)
        .start(member.timer);
    member.timer.advance(10_000);
    assertThat(member.machine.state().compactRevision()).isEqualTo(revision - 1);
  }

  @Test
  void aStrangerGetsNoLeaseByAskingForALock() {
    enableElsewhere();
    assertThatThrownBy(() -> member.lock.lock(LockRequest.newBuilder().setName(bytes("l")).build()))
        .hasMessageContaining("user name is empty");
    assertThat(member.machine.leases().all()).isEmpty();
  }

  @Test
  void whatAStrangerWritesIsNotReplicated() {
    enable();
    long before = member.replica.status().appliedIndex();
    assertFails(KvError.USER_EMPTY, () -> member.put("a", "1"));
    assertThatThrownBy(
            () ->
                member.election.campaign(CampaignRequest.newBuilder().setName(bytes("e")).build()))
        .hasMessageContaining("user name is empty");
    assertThat(member.replica.status().appliedIndex()).isEqualTo(before);
  }

  @Test
  void aRenewalTakesNothingAlongIntoTheLog() throws IOException {
    assertThat(Command.of(LeaseKeepAliveRequest.parseFrom(nested(9)))).hasSize(1);
  }

  @Test
  void aStrangerWritesAtEveryMemberOnceNobodyIsAsked() {
    enable();
    member.replica.missed.add(
        Command.by(user("root"), Command.of(AccountChange.newBuilder().setEnabled(false).build())));
    assertThat(member.put("a", "1")).isEqualTo(2);
  }

  @Test
  void aWaiterLeavesTheQueueWhateverHasBecomeOfItsUser() {
    member.put("l/holder", "");
    enable();
    WatchClient queue = new WatchClient(as("root", member.watch));
    queue.create(WatchCreateRequest.newBuilder().setKey(bytes("l/")).setRangeEnd(bytes("l0")));
    assertThat(queue.response().getCreated()).isTrue();
    var waiter =
        as("alice", member.futureLock).lock(LockRequest.newBuilder().setName(bytes("l")).build());
    assertThat(queue.response().getEvents(0).getType()).isEqualTo(Event.EventType.PUT);
    change(AccountChange.newBuilder().setSetPassword(Account.newBuilder().setName("alice")));
    waiter.cancel(true);
    assertThat(queue.response().getEvents(0).getType()).isEqualTo(Event.EventType.DELETE);
  }

  @Test
  void aCallIsJudgedWhenItIsComplete() {
    var call =
        member
            .maintenance
            .getChannel()
            .newCall(MaintenanceGrpc.getHashMethod(), CallOptions.DEFAULT);
    CompletableFuture<Status> end = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(HashRequest.getDefaultInstance());
    enable();
    call.halfClose();
    assertThat(end.join().getDescription()).endsWith("user name is empty");
  }

  /** As when the users come just after the door has let the call in. */
  @Test
  void aBackupIsJudgedWhenItsStateIsTaken() throws IOException {
    enable();
    String name = InProcessServerBuilder.generateName();
    var doorless =
        InProcessServerBuilder.forName(name)
            .addService(new MaintenanceService(member.context))
            .build()
            .start();
    var channel = InProcessChannelBuilder.forName(name).build();
    try {
      var pieces =
          MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
      assertFails(KvError.USER_EMPTY, pieces::hasNext);
    } finally {
      channel.shutdownNow();
      doorless.shutdownNow();
    }
  }

  private static MemberAddRequest newcomer() {
    return MemberAddRequest.newBuilder()
        .addPeerURLs("http://127.0.0.1:2")
        .setIsLearner(true)
        .build();
  }

  @Test
  void aLeaderThatIsBehindAddsNoMemberForAStranger() {
    enableElsewhere();
    assertFails(KvError.USER_EMPTY, () -> member.cluster.memberAdd(newcomer()));
  }

  @Test
  void aLeaderThatIsBehindHandsOverForNoStranger() {
    long id = member.cluster.memberAdd(newcomer()).getMember().getID();
    member.replica.active.add(id);
    member.cluster.memberPromote(MemberPromoteRequest.newBuilder().setID(id).build());
    enableElsewhere();
    assertFails(
        KvError.USER_EMPTY,
        () ->
            member.maintenance.moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build()));
  }

  @Test
  void aMemberThatIsBehindListsNoLeasesForAStranger() {
    enableElsewhere();
    assertFails(
        KvError.USER_EMPTY,
        () -> member.lease.leaseLeases(LeaseLeasesRequest.getDefaultInstance()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTokenIsGoodAtAMemberThatIsBehind(boolean lacksOnlyTheKey) throws Exception {
    addUsers();
    byte[] before = snapshot();
    member.replica.propose(ENABLE);
    var kv = as("alice", member.futureKv);
    var watches = as("alice", member.watch);
    ByteString key = member.machine.accounts().tokenKey();
    restore(before);
    if (lacksOnlyTheKey) {
      member.replica.propose(ENABLE);
    } else {
      member.replica.missed.add(ENABLE);
    }
    member.replica.missed.add(Command.of(AccountChange.newBuilder().setTokenKey(key).build()));
    member.replica.refusal = Refusal.Reason.RESTORING;
    WatchClient watch = new WatchClient(watches);
    watch.create(WatchCreateRequest.newBuilder().setKey(bytes("a")).setStartRevision(1));
    var write = kv.put(putRequest("a", "1").build());
    member.replica.refusal = null;
    member.timer.advance(100);
    assertThat(write.get().getHeader().getRevision()).isEqualTo(2);
    assertThat(watch.response().getCanceled()).isFalse();
    assertThat(watch.response().getEventsCount()).isEqualTo(1);
  }

  @Test
  void aTokenThatIsKnownOrOldNeedsNoLeader() {
    enable();
    var alice = as("alice", member.futureKv);
    RangeRequest read = RangeRequest.newBuilder().setKey(bytes("a")).setSerializable(true).build();
    for (boolean isEnabled : List.of(true, false)) {
      change(AccountChange.newBuilder().setEnabled(isEnabled));
      member.replica.refusal = Refusal.Reason.NO_LEADER;
      assertThat(alice.range(read)).succeedsWithin(Duration.ZERO);
      member.replica.refusal = null;
    }
  }

  @Test
  void aCertificateCountsThatWasShownBeforeAnybodyAsked() {
    member.commonName = "alice";
    WatchClient watch = new WatchClient(member.watch);
    watch.create(WatchCreateRequest.newBuilder().setKey(bytes("a")));
    assertThat(watch.response().getCreated()).isTrue();
    enableElsewhere();
    member.put("a", "1");
    assertThat(watch.response().getEventsCount()).isEqualTo(1);
  }

  @Test
  void anObservationEndsWithTheRightToIt() {
    member.put("e/1", "for all");
    enable();
    var observed =
        as("alice", member.election)
            .observe(LeaderRequest.newBuilder().setName(bytes("e")).build());
    assertThat(observed.next().getKv().getValue()).isEqualTo(bytes("for all"));
    change(
        AccountChange.newBuilder()
            .setRevokeRole(RoleOfUser.newBuilder().setUser("alice").setRole("root")));
    as("root", member.kv).put(putRequest("e/1", "secret").build());
    assertThatThrownBy(observed::hasNext).hasMessageContaining("permission denied");
  }

  @Test
  void aMemberThatIsBehindLetsNoStrangerObserve() {
    member.put("e/1", "secret");
    enableElsewhere();
    var observed = member.election.observe(LeaderRequest.newBuilder().setName(bytes("e")).build());
    assertThatThrownBy(observed::hasNext).hasMessageContaining("user name is empty");
  }
}
