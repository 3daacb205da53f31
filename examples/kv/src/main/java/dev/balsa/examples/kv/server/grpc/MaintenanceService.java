// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static dev.balsa.examples.kv.server.request.ServiceContext.answer;
import static dev.balsa.examples.kv.server.request.ServiceContext.fail;

import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.MachineSnapshot;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.AlarmMember;
import dev.balsa.examples.kv.proto.AlarmRequest;
import dev.balsa.examples.kv.proto.AlarmResponse;
import dev.balsa.examples.kv.proto.AlarmType;
import dev.balsa.examples.kv.proto.DefragmentRequest;
import dev.balsa.examples.kv.proto.DefragmentResponse;
import dev.balsa.examples.kv.proto.DowngradeInfo;
import dev.balsa.examples.kv.proto.HashKVRequest;
import dev.balsa.examples.kv.proto.HashKVResponse;
import dev.balsa.examples.kv.proto.HashRequest;
import dev.balsa.examples.kv.proto.HashResponse;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.MoveLeaderRequest;
import dev.balsa.examples.kv.proto.MoveLeaderResponse;
import dev.balsa.examples.kv.proto.SnapshotRequest;
import dev.balsa.examples.kv.proto.SnapshotResponse;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.proto.StatusResponse;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.examples.kv.store.State;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** How this member is. */
public final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
  /**
   * The version of etcd whose API this is, as told to clients: some use a feature only if the
   * server says it is new enough.
   */
  public static final String API_VERSION = "3.7.1";

  /** The storage version that etcd reports beside that version. The files are not in its format. */
  public static final String STORAGE_VERSION = "3.7.0";

  /** What an empty store counts as. Clients divide by the size, so it is never 0. */
  private static final long EMPTY_STORE_BYTES = 4_096;

  private final ServiceContext context;
  private final SnapshotSender snapshots = new SnapshotSender();

  public MaintenanceService(ServiceContext context) {
    this.context = context;
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> client) {
    if (!context.callers().admits(client)) {
      return;
    }
    Status status = context.replica().status();
    State state = context.machine().state();
    StatusResponse.Builder reply =
        StatusResponse.newBuilder()
            .setHeader(context.header(state.revision()))
            .setVersion(API_VERSION)
            .setStorageVersion(STORAGE_VERSION)
            .setDowngradeInfo(DowngradeInfo.getDefaultInstance())
            .setDbSizeQuota(context.quota().bytes())
            .setDbSize(dbSize(state))
            .setDbSizeInUse(dbSize(state))
            .setLeader(status.leader())
            .setRaftIndex(status.hardState().commit())
            .setRaftTerm(status.hardState().term())
            .setRaftAppliedIndex(status.appliedIndex())
            .setIsLearner(status.membership().learners().contains(context.memberId()));
    if (status.leader() == 0) {
      reply.addErrors(KvError.NO_LEADER.status().getDescription());
    }
    if (!status.foundingConflict().isEmpty()) {
      reply.addErrors(status.foundingConflict());
    }
    context.replica().snapshotProgress().ifPresent(reply::addErrors);
    context.alarms().forEach(alarm -> reply.addErrors(describe(alarm)));
    context.replica().repairs().forEach(each -> reply.addErrors(ServiceContext.describe(each)));
    answer(client, reply.build());
  }

  /** The size of the store, as reported to clients and in metrics. */
  public static long dbSize(State state) {
    return EMPTY_STORE_BYTES + state.footprint();
  }

  private static String describe(AlarmMember alarm) {
    return "memberID:"
        + Long.toUnsignedString(alarm.getMemberID())
        + " alarm:"
        + alarm.getAlarm()
        + " ";
  }

  /** Only the leader hands over, so that the client knows who it was. */
  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> client) {
    Status status = context.replica().status();
    long target = request.getTargetID();
    if (status.role() != RoleType.LEADER) {
      fail(client, KvError.NOT_LEADER);
    } else if (!status.membership().isVoter(target)) {
      fail(client, KvError.BAD_TRANSFEREE);
    } else if (target == context.memberId()) {
      answer(client, MoveLeaderResponse.getDefaultInstance());
    } else {
      context.withFreshAccess(
          client,
          access -> {
            access.checkFull();
            context.transferLeadership(
                target, client, () -> answer(client, MoveLeaderResponse.getDefaultInstance()));
          });
    }
  }

  /**
   * Alarms that somebody has raised last until they are taken back. That of a full store comes and
   * goes by itself, and cannot be cleared by saying so. They keep everybody from writing: so only
   * an administrator raises one.
   */
  @Override
  public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> client) {
    switch (request.getAction()) {
      case GET ->
          context.withFreshAccess(client, anyUser -> answer(client, alarms(request.getAlarm())));
      case ACTIVATE, DEACTIVATE -> changeAlarm(request, client);
      case UNRECOGNIZED ->
          context.withFreshAccess(
              client,
              access -> {
                access.checkFull();
                answer(client, alarmReply(context.machine().state().revision()).build());
              });
    }
  }

  private void changeAlarm(AlarmRequest request, StreamObserver<AlarmResponse> client) {
    context.propose(
        Command.of(request),
        client,
        result ->
            alarmReply(result.revision()).addAllAlarms(((Result.Alarmed) result).alarms()).build());
  }

  private AlarmResponse.Builder alarmReply(long revision) {
    return AlarmResponse.newBuilder().setHeader(context.header(revision));
  }

  private AlarmResponse alarms(AlarmType type) {
    AlarmResponse.Builder reply = alarmReply(context.machine().state().revision());
    context.alarms().stream()
        .filter(alarm -> type == AlarmType.NONE || alarm.getAlarm() == type)
        .forEach(reply::addAlarms);
    return reply.build();
  }

  /**
   * Space is given back by itself after each compaction; this waits until it is, and stops nothing.
   */
  @Override
  public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> client) {
    context.cleaner().whenClean(() -> answer(client, DefragmentResponse.getDefaultInstance()));
  }

  /** Of all that this member has, the leases and what it knows of the members included. */
  @Override
  public void hash(HashRequest request, StreamObserver<HashResponse> client) {
    context.inBackground(
        client,
        () -> {
          MachineSnapshot snapshot = context.machine().snapshot();
          answer(
              client,
              HashResponse.newBuilder()
                  .setHeader(context.header(snapshot.contents().state().revision()))
                  .setHash(snapshot.hash())
                  .build());
        });
  }

  @Override
  public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> client) {
    snapshots.send(context, (ServerCallStreamObserver<SnapshotResponse>) client);
  }

  @Override
  public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> client) {
    State state = context.machine().state();
    if (request.getRevision() > state.revision()) {
      fail(client, KvError.FUTURE_REVISION);
    } else if (request.getRevision() > 0 && request.getRevision() < state.compactRevision()) {
      fail(client, KvError.COMPACTED);
    } else {
      context.inBackground(client, () -> answerHash(request, state, client));
    }
  }

  private void answerHash(
      HashKVRequest request, State state, StreamObserver<HashKVResponse> client) {
    long revision = request.getRevision() > 0 ? request.getRevision() : state.revision();
    long compacted = state.compactRevision();
    answer(
        client,
        HashKVResponse.newBuilder()
            .setHeader(context.header(state.revision()))
            .setHash(state.hash(revision))
            .setHashRevision(revision)
            .setCompactRevision(compacted == 0 ? -1 : compacted)
            .build());
  }
}
