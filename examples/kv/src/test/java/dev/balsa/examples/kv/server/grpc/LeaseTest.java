// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static dev.balsa.examples.kv.server.ServiceFixture.assertFails;
import static dev.balsa.examples.kv.server.ServiceFixture.bytes;
import static dev.balsa.examples.kv.server.ServiceFixture.putRequest;
import static dev.balsa.examples.kv.server.ServiceFixture.rangeRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.machine.MachineListener;
import dev.balsa.examples.kv.proto.Compare;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.LeaseGrantResponse;
import dev.balsa.examples.kv.proto.LeaseKeepAliveRequest;
import dev.balsa.examples.kv.proto.LeaseKeepAliveResponse;
import dev.balsa.examples.kv.proto.LeaseLeasesRequest;
import dev.balsa.examples.kv.proto.LeaseRevokeRequest;
import dev.balsa.examples.kv.proto.LeaseStatus;
import dev.balsa.examples.kv.proto.LeaseTime;
import dev.balsa.examples.kv.proto.LeaseTimeToLiveRequest;
import dev.balsa.examples.kv.proto.LeaseTimeToLiveResponse;
import dev.balsa.examples.kv.proto.LeaseTimes;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.server.ServiceFixture;
import dev.balsa.examples.kv.server.request.LeaderWatch;
import dev.balsa.examples.kv.server.request.LocalReplica;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The Lease service, and keys that hang on leases. */
class LeaseTest {
  private final ServiceFixture fixture = new ServiceFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private LeaseGrantResponse grant(long id, long ttl) {
    return fixture.lease.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build());
  }

  private long revoke(long id) {
    return fixture
        .lease
        .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build())
        .getHeader()
        .getRevision();
  }

  private LeaseTimeToLiveResponse timeToLive(long id) {
    return fixture.lease.leaseTimeToLive(
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
  }

  private List<String> keysOf(long id) {
    return timeToLive(id).getKeysList().stream().map(ByteString::toStringUtf8).toList();
  }

  private long put(String key, long lease) {
    return fixture.kv.put(putRequest(key, "v").setLease(lease).build()).getHeader().getRevision();
  }

  private long revision() {
    return fixture.machine.state().revision();
  }

  private boolean exists(String key) {
    return fixture.kv.range(rangeRequest(key, "").build()).getCount() == 1;
  }

  /** What the clients of one keepalive stream have heard. */
  private static final class Heard implements StreamObserver<LeaseKeepAliveResponse> {
    final List<LeaseKeepAliveResponse> replies = new ArrayList<>();
    Throwable failure;
    boolean isCompleted;

    @Override
    public void onNext(LeaseKeepAliveResponse reply) {
      replies.add(reply);
    }

    @Override
    public void onError(Throwable failure) {
      this.failure = failure;
    }

    @Override
    public void onCompleted() {
      isCompleted = true;
    }
  }

  private static LeaseKeepAliveRequest keepAlive(long id) {
    return LeaseKeepAliveRequest.newBuilder().setID(id).build();
  }

  @Test
  void aGrantTellsIdAndTime() {
    LeaseGrantResponse given = grant(7, 60);
    assertThat(given.getID()).isEqualTo(7);
    assertThat(given.getTTL()).isEqualTo(60);
    assertThat(given.getHeader().getRevision()).as("no key was written").isEqualTo(1);
    LeaseGrantResponse chosen = grant(0, 60);
    assertThat(chosen.getID()).isPositive();
    assertThat(grant(0, 60).getID()).isPositive().isNotEqualTo(chosen.getID());
    assertThat(grant(-7, 60).getID()).isEqualTo(-7);
    assertFails(KvError.LEASE_EXISTS, () -> grant(7, 60));
    assertFails(KvError.LEASE_EXISTS, () -> grant(-7, 1));
  }

  @Test
  void theTimeToLiveHasBounds() {
    assertThat(grant(1, 1).getTTL()).as("an election and a half").isEqualTo(2);
    assertThat(grant(2, 0).getTTL()).isEqualTo(2);
    assertThat(grant(3, -5).getTTL()).isEqualTo(2);
    assertThat(grant(4, 9_000_000_000L).getTTL()).isEqualTo(9_000_000_000L);
    assertFails(KvError.LEASE_TTL_TOO_LARGE, () -> grant(5, 9_000_000_001L));
  }

  @Test
  void revokingDeletesAllKeysInOneRevision() {
    grant(7, 60);
    put("b", 7);
    put("a", 7);
    put("other", 0);
    assertThat(keysOf(7)).containsExactly("a", "b");
    assertThat(revoke(7)).isEqualTo(5);
    assertThat(exists("a")).isFalse();
    assertThat(exists("b")).isFalse();
    assertThat(exists("other")).isTrue();
    assertFails(KvError.LEASE_NOT_FOUND, () -> revoke(7));
    assertFails(KvError.LEASE_NOT_FOUND, () -> revoke(0));
    grant(8, 60);
    assertThat(revoke(8)).as("there was nothing to delete").isEqualTo(5);
  }

  @Test
  void aKeyHangsOnTheLeaseOfItsLastPut() {
    grant(7, 60);
    grant(8, 60);
    put("k", 7);
    put("k", 8);
    assertThat(keysOf(7)).isEmpty();
    assertThat(keysOf(8)).containsExactly("k");
    fixture.kv.put(
        PutRequest.newBuilder()
            .setKey(bytes("k"))
            .setValue(bytes("new"))
            .setIgnoreLease(true)
            .build());
    assertThat(keysOf(8)).containsExactly("k");
    put("k", 0);
    assertThat(keysOf(8)).isEmpty();
    revoke(7);
    revoke(8);
    assertThat(exists("k")).isTrue();
    assertFails(KvError.LEASE_NOT_FOUND, () -> put("k", 7));
  }

  @Test
  void aTransactionKnowsLeases() {
    grant(7, 60);
    TxnRequest request =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setTarget(Compare.CompareTarget.LEASE)
                    .setKey(bytes("k"))
                    .setLease(7))
            .addFailure(
                RequestOp.newBuilder().setRequestPut(putRequest("k", "v").setLease(7).build()))
            .build();
    assertThat(fixture.kv.txn(request).getSucceeded()).isFalse();
    assertThat(fixture.kv.txn(request).getSucceeded()).isTrue();
    assertThat(keysOf(7)).containsExactly("k");
    TxnRequest unknown =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(putRequest("a", "v")))
            .addSuccess(
                RequestOp.newBuilder().setRequestPut(putRequest("b", "v").setLease(8).build()))
            .build();
    assertFails(KvError.LEASE_NOT_FOUND, () -> fixture.kv.txn(unknown));
    assertThat(exists("a")).as("nothing of it was done").isFalse();
  }

  @Test
  void timeToLiveCountsDown() {
    grant(7, 60);
    fixture.timer.advance(10_500);
    assertThat(timeToLive(7).getTTL()).isEqualTo(49);
    assertThat(timeToLive(7).getGrantedTTL()).isEqualTo(60);
    LeaseTimeToLiveResponse unknown = timeToLive(8);
    assertThat(unknown.getTTL()).isEqualTo(-1);
    assertThat(unknown.getGrantedTTL()).isZero();
    assertThat(unknown.getID()).isEqualTo(8);
  }

  @Test
  void keepAliveRenews() {
    Heard heard = new Heard();
    StreamObserver<LeaseKeepAliveRequest> stream = fixture.asyncLease.leaseKeepAlive(heard);
    grant(7, 10);
    put("k", 7);
    long before = revision();
    for (int i = 0; i < 5; i++) {
      fixture.timer.advance(6_000);
      stream.onNext(keepAlive(7));
    }
    stream.onNext(keepAlive(8));
    stream.onCompleted();
    assertThat(heard.replies).hasSize(6);
    assertThat(heard.replies.get(4).getTTL()).isEqualTo(10);
    assertThat(heard.replies.get(4).getID()).isEqualTo(7);
    assertThat(heard.replies.get(5).getTTL()).as("no such lease").isZero();
    assertThat(heard.isCompleted).isTrue();
    assertThat(timeToLive(7).getTTL()).isEqualTo(10);
    assertThat(revision()).isEqualTo(before);
  }

  @Test
  void manyRenewalsOfOneStreamAreAllAnswered() {
    Heard heard = new Heard();
    StreamObserver<LeaseKeepAliveRequest> stream = fixture.asyncLease.leaseKeepAlive(heard);
    grant(7, 10);
    for (int i = 0; i < 500; i++) {
      stream.onNext(keepAlive(7));
    }
    assertThat(heard.replies).hasSize(500);
  }

  @Test
  void anExpiredLeaseTakesItsKeysAlongInOneRevision() {
    grant(7, 5);
    grant(8, 5);
    grant(9, 30);
    put("a", 7);
    put("b", 7);
    put("c", 8);
    put("d", 9);
    long before = revision();
    fixture.timer.advance(4_900);
    assertThat(revision()).isEqualTo(before);
    fixture.timer.advance(200);
    assertThat(revision()).as("a revision for each lease").isEqualTo(before + 2);
    assertThat(exists("a") || exists("b") || exists("c")).isFalse();
    assertThat(exists("d")).isTrue();
    assertThat(leases()).containsExactly(9L);
  }

  private List<Long> leases() {
    return fixture
        .lease
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .toList();
  }

  @Test
  void onlyTheLeaderEndsLeases() {
    grant(7, 5);
    put("a", 7);
    fixture.replica.role = RoleType.FOLLOWER;
    fixture.timer.advance(20_000);
    assertThat(exists("a")).isTrue();
    assertThat(timeToLive(7).getTTL()).isZero();
    fixture.replica.role = RoleType.LEADER;
    fixture.timer.advance(100);
    assertThat(exists("a")).isFalse();
  }

  @Test
  void aLeaseRenewedMeanwhileDoesNotExpire() {
    grant(7, 5);
    put("a", 7);
    long renewedAt = fixture.machine.leases().get(7).renewedAt();
    LeaseTimes decided =
        LeaseTimes.newBuilder()
            .addLeases(LeaseTime.newBuilder().setId(7).setRenewedAt(renewedAt))
            .build();
    Heard heard = new Heard();
    fixture.asyncLease.leaseKeepAlive(heard).onNext(keepAlive(7));
    assertThat(heard.replies).hasSize(1);
    fixture.replica.propose(Command.expiring(decided)).join();
    fixture.replica.propose(Command.shortening(decided)).join();
    assertThat(exists("a")).isTrue();
    assertThat(fixture.machine.leases().get(7).remainingSeconds()).isEqualTo(5);
  }

  @Test
  void aSnapshotHasLeasesWithWhatIsLeftOfThem() throws IOException {
    grant(7, 100);
    put("a", 7);
    fixture.timer.advance(35_000);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    fixture.machine.snapshot().writeTo(bytes);
    KvMachine restored = new KvMachine(MachineListener.NONE);
    restored.restore(new ByteArrayInputStream(bytes.toByteArray()));
    assertThat(restored.leases().all()).isEqualTo(fixture.machine.leases().all());
    assertThat(restored.leases().get(7).remainingSeconds()).isBetween(65L, 75L);
    assertThat(restored.leases().keys(7)).hasSize(1);
  }

  @Test
  void withoutALeaderTimeCannotBeTold() {
    grant(7, 60);
    fixture.replica.refusal = Refusal.Reason.NO_LEADER;
    fixture.timer.advance(3_000);
    assertFails(KvError.NO_LEADER, () -> timeToLive(7));
  }

  @Test
  void whoAsksForTheTimeInAnElectionIsAnsweredAfterIt() {
    grant(7, 60);
    fixture.replica.refusal = Refusal.Reason.NO_LEADER;
    List<LeaseTimeToLiveResponse> replies = new ArrayList<>();
    fixture.asyncLease.leaseTimeToLive(
        LeaseTimeToLiveRequest.newBuilder().setID(7).build(),
        new StreamObserver<>() {
          @Override
          public void onNext(LeaseTimeToLiveResponse reply) {
            replies.add(reply);
          }

          @Override
          public void onError(Throwable failure) {
            throw new AssertionError(failure);
          }

          @Override
          public void onCompleted() {}
        });
    fixture.timer.advance(ServiceFixture.ELECTION_MILLIS);
    assertThat(replies).isEmpty();
    fixture.replica.refusal = null;
    fixture.timer.advance(ServiceFixture.ELECTION_MILLIS);
    assertThat(replies).singleElement().satisfies(reply -> assertThat(reply.getID()).isEqualTo(7));
  }

  @Test
  void aStreamThatWantsALeaderEndsWithoutOne() {
    Heard patient = new Heard();
    Heard heard = new Heard();
    fixture.asyncLease.leaseKeepAlive(patient);
    ServiceFixture.wantingLeader(fixture.asyncLease).leaseKeepAlive(heard);
    fixture.replica.refusal = Refusal.Reason.NO_LEADER;
    fixture.timer.advance(2_000);
    assertThat(heard.failure).isNull();
    fixture.timer.advance(1_000);
    assertFails(
        KvError.NO_LEADER,
        () -> {
          throw heard.failure;
        });
    assertThat(patient.failure).isNull();
  }

  /** Clients of many leases ask again several times a second. */
  @Test
  void whatALostLeaderHasNotAnsweredHoldsUpNoLaterRenewal() {
    Heard heard = new Heard();
    StreamObserver<LeaseKeepAliveRequest> stream = fixture.asyncLease.leaseKeepAlive(heard);
    grant(7, 10);
    fixture.replica.isStalled = true;
    for (int i = 0; i < 1_000; i++) {
      stream.onNext(keepAlive(7));
    }
    fixture.replica.isStalled = false;
    stream.onNext(keepAlive(7));
    assertThat(heard.replies).hasSize(1);
  }

  /** They are under way for several elections, and their clients ask again all the time. */
  @Test
  void howeverManyALostLeaderHasNotAnswered() {
    grant(7, 10);
    fixture.replica.isStalled = true;
    List<Heard> clients = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      Heard heard = new Heard();
      StreamObserver<LeaseKeepAliveRequest> stream = fixture.asyncLease.leaseKeepAlive(heard);
      for (int k = 0; k < 3_000; k++) {
        stream.onNext(keepAlive(7));
      }
      clients.add(heard);
    }
    int lost = fixture.replica.stalled.size();
    fixture.replica.isStalled = false;
    fixture.onLeader(0);
    fixture.onLeader(LocalReplica.MEMBER + 1);
    assertThat(clients.stream().mapToInt(heard -> heard.replies.size()).sum())
        .isEqualTo(30_000 - lost);
  }

  @Test
  void renewalsLeaveRoomForReadsAndWrites() {
    grant(7, 10);
    fixture.replica.isStalled = true;
    List<Heard> clients = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      Heard heard = new Heard();
      StreamObserver<LeaseKeepAliveRequest> stream = fixture.asyncLease.leaseKeepAlive(heard);
      for (int k = 0; k < 3_000; k++) {
        stream.onNext(keepAlive(7));
      }
      stream.onCompleted();
      clients.add(heard);
    }
    assertThat(fixture.replica.stalled).hasSizeLessThanOrEqualTo(KeepAliveStream.MAX_UNDER_WAY);
    fixture.replica.isStalled = false;
    while (!fixture.replica.stalled.isEmpty()) {
      fixture.replica.commit();
    }
    assertThat(clients)
        .allSatisfy(
            heard -> {
              assertThat(heard.replies).hasSize(3_000);
              assertThat(heard.isCompleted).isTrue();
            });
  }

  @Test
  void aStreamWhoseMessageIsRefusedIsForgotten() {
    var padding =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFrom(new byte[Door.MAX_MESSAGE_BYTES]));
    var unknown = UnknownFieldSet.newBuilder().addField(99, padding.build()).build();
    Heard heard = new Heard();
    ServiceFixture.wantingLeader(fixture.asyncLease)
        .leaseKeepAlive(heard)
        .onNext(keepAlive(7).toBuilder().setUnknownFields(unknown).build());
    assertThat(heard.failure).isNotNull();
    assertThat(fixture.leaderWatch.size()).isZero();
  }

  @Test
  void aStreamThatCannotBeEndedHoldsUpNoOther() {
    List<Integer> ended = new ArrayList<>();
    Context wanted = Context.current().withValue(LeaderWatch.IS_WANTED, true);
    for (int i = 0; i < 3; i++) {
      int stream = i;
      wanted.run(
          () ->
              fixture.leaderWatch.add(
                  stream,
                  () -> {
                    ended.add(stream);
                    throw new IllegalStateException("it is over already");
                  }));
    }
    fixture.replica.refusal = Refusal.Reason.NO_LEADER;
    fixture.timer.advance(3_000);
    assertThat(ended).containsExactlyInAnyOrder(0, 1, 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFullStoreGrantsNoLease(boolean isFull) {
    for (int i = 0; isFull && i < 8; i++) {
      fixture.put("k" + i, "x".repeat(1 << 20));
    }
    if (isFull) {
      assertFails(KvError.NO_SPACE, () -> grant(7, 60));
    } else {
      assertThat(grant(7, 60).getID()).isEqualTo(7);
    }
  }
}
