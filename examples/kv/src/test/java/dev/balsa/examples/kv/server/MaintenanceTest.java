// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static dev.balsa.examples.kv.server.ServiceFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.proto.AlarmMember;
import dev.balsa.examples.kv.proto.AlarmRequest;
import dev.balsa.examples.kv.proto.AlarmRequest.AlarmAction;
import dev.balsa.examples.kv.proto.AlarmResponse;
import dev.balsa.examples.kv.proto.AlarmType;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.DefragmentRequest;
import dev.balsa.examples.kv.proto.DefragmentResponse;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.HashRequest;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.server.request.LocalReplica;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A full store, compaction by itself, and what an operator asks for. */
class MaintenanceTest {
  private final ServiceFixture fixture = new ServiceFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private AlarmResponse alarm(AlarmAction action) {
    return fixture.maintenance.alarm(AlarmRequest.newBuilder().setAction(action).build());
  }

  private Iterable<String> errors() {
    return fixture.maintenance.status(StatusRequest.getDefaultInstance()).getErrorsList();
  }

  @Test
  void aSnapshotsProgressIsReportedAndExplainsAWaitOnlyUnderALeader() {
    assertThat(Introduction.catchUpOf(fixture.replica)).isEmpty();
    fixture.replica.snapshotProgress = Optional.of("loading");
    assertThat(errors()).containsExactly("loading");
    assertThat(Introduction.catchUpOf(fixture.replica)).contains("loading");
    fixture.replica.refusal = Refusal.Reason.NO_LEADER;
    assertThat(Introduction.catchUpOf(fixture.replica)).isEmpty();
  }

  @Test
  void theAlarmOfAFullStoreClearsItself() {
    assertThat(alarm(AlarmAction.GET).getAlarmsList()).isEmpty();
    for (int i = 0; i < 8; i++) {
      fixture.put("k" + i, "x".repeat(1 << 20));
    }
    AlarmMember noSpace =
        AlarmMember.newBuilder()
            .setMemberID(LocalReplica.MEMBER)
            .setAlarm(AlarmType.NOSPACE)
            .build();
    assertThat(alarm(AlarmAction.GET).getAlarmsList()).containsExactly(noSpace);
    assertThat(errors()).containsExactly("memberID:119 alarm:NOSPACE ");
    assertThat(alarm(AlarmAction.DEACTIVATE).getAlarmsList()).isEmpty();
    assertThat(alarm(AlarmAction.GET).getAlarmsList()).as("it is full all the same").hasSize(1);
    fixture.kv.deleteRange(
        DeleteRangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build());
    long revision = fixture.machine.state().revision();
    fixture.kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    fixture.timer.advance(10);
    assertThat(alarm(AlarmAction.GET).getAlarmsList()).isEmpty();
    assertThat(errors()).isEmpty();
  }

  /** A client can grant any number of them, and they are in every member's memory. */
  @Test
  void leasesTakeRoomToo() {
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(1_000_000).build();
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 30_000; i++) {
                fixture.lease.leaseGrant(request);
              }
            })
        .hasMessageContaining(KvError.NO_SPACE.status().getDescription());
  }

  /** A client of a later version may know more; the members must not end by it. */
  @Test
  void anAlarmOfAnUnknownKindIsKeptByItsNumber() {
    AlarmRequest.Builder request = AlarmRequest.newBuilder().setMemberID(1).setAlarmValue(17);
    fixture.maintenance.alarm(request.setAction(AlarmAction.ACTIVATE).build());
    assertThat(alarm(AlarmAction.GET).getAlarmsList())
        .containsExactly(AlarmMember.newBuilder().setMemberID(1).setAlarmValue(17).build());
    assertThat(errors()).hasSize(1);
    fixture.maintenance.alarm(request.setAction(AlarmAction.DEACTIVATE).build());
    assertThat(alarm(AlarmAction.GET).getAlarmsList()).isEmpty();
  }

  /** What a member's health is judged by. */
  @Test
  void fullDisksAreAnAlarmOnceTheyKeepAnybodyFromWriting() {
    fixture.replica.membership =
        Membership.bootstrap(
            List.of(
                Member.of(1, "127.0.0.1:1"),
                Member.of(2, "127.0.0.1:2"),
                Member.of(LocalReplica.MEMBER, "127.0.0.1:3")));
    fixture.replica.full.add(1L);
    assertThat(errors()).as("the other two go on").isEmpty();
    fixture.replica.full.add(2L);
    assertThat(errors()).containsExactly("memberID:1 alarm:NOSPACE ", "memberID:2 alarm:NOSPACE ");
    fixture.replica.full.remove(1L);
    assertThat(errors()).isEmpty();
    fixture.replica.full.remove(2L);
    fixture.replica.full.add(LocalReplica.MEMBER);
    fixture.replica.role = RoleType.FOLLOWER;
    assertThat(errors()).as("its own disk").containsExactly("memberID:119 alarm:NOSPACE ");
  }

  @Test
  void defragmentingWaitsForTheCleaningAndNothingElse() {
    for (int i = 0; i < 2_000; i++) {
      fixture.put("a", "" + i);
    }
    fixture.kv.compact(CompactionRequest.newBuilder().setRevision(2_000).build());
    ListenableFuture<DefragmentResponse> defragmented =
        fixture.futureMaintenance.defragment(DefragmentRequest.getDefaultInstance());
    assertThat(defragmented.isDone()).isFalse();
    fixture.put("a", "goes on");
    fixture.timer.advance(100);
    assertThat(defragmented.isDone()).isTrue();
  }

  @Test
  void hashesTellStatesApart() {
    fixture.put("a", "1");
    int before = fixture.maintenance.hash(HashRequest.getDefaultInstance()).getHash();
    assertThat(fixture.maintenance.hash(HashRequest.getDefaultInstance()).getHash())
        .isEqualTo(before);
    fixture.put("a", "2");
    assertThat(fixture.maintenance.hash(HashRequest.getDefaultInstance()).getHash())
        .isNotEqualTo(before);
  }

  private void compactBy(AutoCompaction policy) {
    new Compactor(policy, fixture.context, fixture.timer::nanos).start(fixture.timer);
  }

  @Test
  void thePastIsKeptForATime() {
    compactBy(AutoCompaction.parse("periodic", "1m"));
    for (int i = 0; i < 100; i++) {
      fixture.put("a", "" + i);
      fixture.timer.advance(2_000);
    }
    long revision = fixture.machine.state().revision();
    assertThat(fixture.machine.state().compactRevision())
        .as("a minute is thirty revisions here, and a look comes each six seconds")
        .isBetween(revision - 36, revision - 28);
  }

  @Test
  void thePastIsKeptForANumberOfRevisions() {
    compactBy(AutoCompaction.parse("revision", "50"));
    for (int i = 0; i < 200; i++) {
      fixture.put("a", "" + i);
    }
    fixture.timer.advance(10_000);
    long revision = fixture.machine.state().revision();
    assertThat(fixture.machine.state().compactRevision()).isEqualTo(revision - 50);
    fixture.put("a", "one more");
    fixture.timer.advance(10_000);
    assertThat(fixture.machine.state().compactRevision()).isEqualTo(revision - 50);
  }

  @Test
  void flagsSayHowMuchOfThePastIsKept() {
    assertThat(AutoCompaction.parse("periodic", "0")).isEqualTo(AutoCompaction.OFF);
    assertThat(AutoCompaction.parse("periodic", "0s")).isEqualTo(AutoCompaction.OFF);
    assertThat(AutoCompaction.parse("periodic", "2").age()).isEqualTo(Duration.ofHours(2));
    assertThat(AutoCompaction.parse("periodic", "1h30m10s5ms").age())
        .isEqualTo(Duration.ofMinutes(90).plusSeconds(10).plusMillis(5));
    assertThat(AutoCompaction.parse("revision", "1000").revisions()).isEqualTo(1_000);
    for (String wrong : new String[] {"", "x", "1d", "1h-"}) {
      assertThatThrownBy(() -> AutoCompaction.parse("periodic", wrong))
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThatThrownBy(() -> AutoCompaction.parse("revision", "1h"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  /** Newer versions of etcdctl divide by it. */
  @Test
  void anEmptyStoreHasASize() {
    var status = fixture.maintenance.status(StatusRequest.getDefaultInstance());
    assertThat(status.getDbSize()).isEqualTo(4_096);
    assertThat(status.getDbSizeInUse()).isEqualTo(4_096);
  }
}
