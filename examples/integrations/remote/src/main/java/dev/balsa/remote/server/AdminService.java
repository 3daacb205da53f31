// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.AddRequest;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.CheckReport;
import dev.balsa.remote.proto.CreateRequest;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.HaltReport;
import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.InitReport;
import dev.balsa.remote.proto.InitRequest;
import dev.balsa.remote.proto.MoveRequest;
import dev.balsa.remote.proto.Placement;
import dev.balsa.remote.proto.RecoveryReport;
import dev.balsa.remote.proto.SessionLimitsRequest;
import dev.balsa.remote.proto.SkipRequest;
import dev.balsa.remote.proto.SnapshotReport;
import dev.balsa.remote.proto.SqlAnswer;
import dev.balsa.remote.proto.SqlRequest;
import dev.balsa.remote.proto.Target;
import dev.balsa.remote.proto.VersionRequest;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authorizes, logs and runs administrative calls. Safe for any thread. */
@NullMarked
final class AdminService extends AdminGrpc.AdminImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(PortLogger.NAME);

  /** Separate from maxRequests, so that an overloaded service can be administered. */
  private static final int MAX_CALLS = 64;

  private final Semaphore capacity = new Semaphore(MAX_CALLS);
  private final LocalGroups groups;
  private final Access access;
  private final Executor loops;
  private final int maxMessageBytes;

  AdminService(LocalGroups groups, Access access, Executor loops, int maxMessageBytes) {
    this.maxMessageBytes = maxMessageBytes;
    this.groups = groups;
    this.access = access;
    this.loops = loops;
  }

  @Override
  public void inspect(Target in, StreamObserver<HostReport> out) {
    serve(Action.INSPECT, in.getGroup(), out, () -> Reports.inspect(groups, in, loops));
  }

  @Override
  public void getPlacement(Empty in, StreamObserver<Placement> out) {
    serve(
        Action.INSPECT,
        0,
        out,
        () ->
            shards()
                .list()
                .thenCombine(shards().hosts(), Reports::placement)
                .thenApply(placement -> Reports.withDeleted(placement, shards().localView()))
                .thenCombine(shards().unexpectedReplicas(), StoredReplicas::addTo));
  }

  @Override
  public void init(InitRequest in, StreamObserver<InitReport> out) {
    serve(
        Action.ADMINISTER,
        0,
        out,
        () -> {
          log("Init", in);
          CompletableFuture<Boolean> order =
              groups.main().found(Duration.ofMillis(in.getTimeoutMillis()));
          // An operator who has interrupted the command must not find a cluster founded later.
          Context.current().addListener(ended -> order.cancel(false), Runnable::run);
          return order.thenApply(isNew -> InitReport.newBuilder().setFounded(isNew).build());
        });
  }

  @Override
  public void snapshot(Target in, StreamObserver<SnapshotReport> out) {
    serve(
        Action.ADMINISTER,
        in.getGroup(),
        out,
        () -> {
          log("Snapshot", in);
          return node(in)
              .takeSnapshot()
              .thenApply(index -> SnapshotReport.newBuilder().setIndex(index).build());
        });
  }

  @Override
  public void changeSessionLimits(SessionLimitsRequest in, StreamObserver<Empty> out) {
    change(
        "ChangeSessionLimits",
        in,
        in.getGroup(),
        out,
        () -> {
          RaftNode<?> node = groups.node(in.getGroup());
          if (groups.shards() != null && node.equals(groups.main())) {
            throw new IllegalArgumentException("the catalog has no clients; name a shard");
          }
          return SessionTables.changeLimits(node, in.getLimits());
        });
  }

  @Override
  public void getHalted(Target in, StreamObserver<HaltReport> out) {
    // Not INSPECT, because the command is a client's data.
    serve(
        Action.ADMINISTER,
        in.getGroup(),
        out,
        () ->
            CompletableFuture.completedFuture(
                node(in).haltedEntry().map(Reports::halt).orElse(HaltReport.getDefaultInstance())));
  }

  @Override
  public void sql(SqlRequest in, StreamObserver<SqlAnswer> out) {
    serve(
        Action.ADMINISTER,
        in.getGroup(),
        out,
        () -> {
          if (in.getMember() != 0) {
            requireThisHost(Target.newBuilder().setMember(in.getMember()).build());
          }
          SqlCall call = new SqlCall(groups.node(in.getGroup()), in, maxMessageBytes);
          log("Sql", call.describe());
          return call.start();
        });
  }

  @Override
  public void skip(SkipRequest in, StreamObserver<Empty> out) {
    change(
        "Skip",
        in,
        in.getGroup(),
        out,
        () -> groups.node(in.getGroup()).skipEntry(in.getIndex(), Set.copyOf(in.getWithoutList())));
  }

  @Override
  public void check(Target in, StreamObserver<CheckReport> out) {
    serve(
        Action.ADMINISTER,
        in.getGroup(),
        out,
        () -> {
          log("Check", in);
          return node(in).checkState().thenApply(Reports::check);
        });
  }

  @Override
  public void replaceState(Target in, StreamObserver<Empty> out) {
    change(
        "ReplaceState",
        in,
        in.getGroup(),
        out,
        () -> {
          requireThisHost(in);
          boolean isShard =
              groups.shards() != null && in.getGroup() > 0 && in.getGroup() < Shards.CATALOG_GROUP;
          return isShard ? shards().replaceReplica(in.getGroup()) : node(in).replaceState();
        });
  }

  @Override
  public void restartReplica(Target in, StreamObserver<Empty> out) {
    change(
        "RestartReplica",
        in,
        in.getGroup(),
        out,
        () -> {
          requireThisHost(in);
          return shards().restartReplica(in.getGroup());
        });
  }

  /** Behind a load balancer the call can reach any host, and would replace a good replica. */
  private void requireThisHost(Target target) {
    long self = groups.main().self().id();
    if (target.getMember() != self) {
      throw new IllegalArgumentException(
          "the call names member %s, but has reached host %s; use that member's own address"
              .formatted(target.getMember(), self));
    }
  }

  @Override
  public void raiseVersion(VersionRequest in, StreamObserver<Empty> out) {
    change(
        "RaiseVersion",
        in,
        0,
        out,
        () ->
            groups.shards() == null
                ? groups.main().raiseApplicationVersion(in.getVersion())
                : shards().raiseVersion(in.getVersion()));
  }

  @Override
  public void transferLeadership(Target in, StreamObserver<Empty> out) {
    change("TransferLeadership", in, in.getGroup(), out, () -> transfer(node(in), in.getMember()));
  }

  /** A transfer that asks an odd member to make itself the leader chooses that member's state. */
  private static CompletableFuture<?> transfer(RaftNode<?> node, long target) {
    if (target == node.self().id() && node.oddMembers().contains(target)) {
      node.chooseState();
      return CompletableFuture.completedFuture(null);
    }
    return node.transferLeadership(target);
  }

  @Override
  public void raiseFeatureLevel(Target in, StreamObserver<Empty> out) {
    change("RaiseFeatureLevel", in, in.getGroup(), out, () -> node(in).raiseFeatureLevel());
  }

  @Override
  public void add(AddRequest in, StreamObserver<Empty> out) {
    change("Add", in, in.getGroup(), out, () -> add(in));
  }

  private CompletableFuture<?> add(AddRequest in) {
    // Members refuses a line break, which would start a note.
    String address =
        Members.addressOf(
            Members.of(Map.of(in.getMember(), in.getPeerAddress())).membership().members().get(0));
    if (!meansHosts(in.getGroup())) {
      Member member = Member.of(in.getMember(), address).withClientAddress(in.getClientAddress());
      RaftNode<?> node = requireOwnGroup(in.getGroup());
      return MemberAddition.run(node, member, node.status().membership());
    }
    if (!in.getClientAddress().isEmpty()) {
      throw new IllegalArgumentException(
          "a host with shards states its own client address; leave it out");
    }
    return shards().addHost(in.getMember(), address);
  }

  @Override
  public void promote(Target in, StreamObserver<Empty> out) {
    change(
        "Promote",
        in,
        in.getGroup(),
        out,
        () -> reconfigure(in.getGroup(), MembershipChange.none().promote(in.getMember())));
  }

  @Override
  public void remove(Target in, StreamObserver<Empty> out) {
    change(
        "Remove",
        in,
        in.getGroup(),
        out,
        () ->
            meansHosts(in.getGroup())
                ? shards().removeHost(in.getMember())
                : removeMember(in.getGroup(), in.getMember()));
  }

  /** Keeps a healthy voter while another voter is no usable copy of the state. */
  private CompletableFuture<?> removeMember(long group, long member) {
    RaftNode<?> node = requireOwnGroup(group);
    Status status = node.status();
    Membership members = status.membership();
    boolean isActive =
        member == status.self().id()
            || status.progress().stream().anyMatch(peer -> peer.id() == member && peer.active());
    MembershipChange change = MembershipChange.none().remove(member);
    if (!members.isVoter(member) || !isActive) {
      return node.changeMembership(change);
    }
    return RunningNode.of(node)
        .unhealthyMembers()
        .thenCompose(
            unhealthy -> {
              unhealthy.forEach(
                  (other, problem) -> {
                    if (members.isVoter(other) && !unhealthy.containsKey(member)) {
                      throw new RequestRefusedException(
                          "INVALID",
                          "member %s is healthy, and member %s would remain although %s; repair or remove member %s first"
                              .formatted(member, other, problem, other));
                    }
                  });
              return node.changeMembership(change);
            });
  }

  @Override
  public void createShard(CreateRequest in, StreamObserver<Empty> out) {
    change(
        "CreateShard",
        in,
        in.getShard(),
        out,
        () -> shards().create(in.getShard(), Set.copyOf(in.getHostsList())));
  }

  @Override
  public void deleteShard(Target in, StreamObserver<Empty> out) {
    change("DeleteShard", in, in.getGroup(), out, () -> shards().delete(in.getGroup()));
  }

  @Override
  public void move(MoveRequest in, StreamObserver<Empty> out) {
    change(
        "Move",
        in,
        in.getShard(),
        out,
        () -> shards().move(in.getShard(), in.getFrom(), in.getTo()));
  }

  @Override
  public void cancelMove(Target in, StreamObserver<Empty> out) {
    change("CancelMove", in, in.getGroup(), out, () -> shards().cancelMove(in.getGroup()));
  }

  @Override
  public void drain(Target in, StreamObserver<Empty> out) {
    change("Drain", in, 0, out, () -> shards().drain(in.getMember()));
  }

  @Override
  public void cancelDrain(Target in, StreamObserver<Empty> out) {
    change("CancelDrain", in, 0, out, () -> shards().cancelDrain(in.getMember()));
  }

  @Override
  public void resize(CreateRequest in, StreamObserver<Empty> out) {
    Set<Long> hosts = Set.copyOf(in.getHostsList());
    change(
        "Resize",
        in,
        in.getShard(),
        out,
        () ->
            in.getShard() == Shards.CATALOG_GROUP
                ? shards().setCatalogVoters(hosts)
                : shards().resize(in.getShard(), hosts));
  }

  @Override
  public void planRecovery(Target in, StreamObserver<RecoveryReport> out) {
    serve(
        Action.INSPECT,
        in.getGroup(),
        out,
        () -> groups.planRecovery(in.getGroup(), in.getMember()).thenApply(StoredReplicas::report));
  }

  @Override
  public void previewRecovery(Target in, StreamObserver<RecoveryReport> out) {
    serve(
        Action.INSPECT,
        in.getGroup(),
        out,
        () -> groups.previewRecovery(in.getGroup()).thenApply(StoredReplicas::report));
  }

  @Override
  public void recover(RecoveryReport in, StreamObserver<Empty> out) {
    change("Recover", in, in.getGroup(), out, () -> groups.recover(StoredReplicas.plan(in)));
  }

  @Override
  public void discardReplica(Target in, StreamObserver<Empty> out) {
    change(
        "DiscardReplica",
        in,
        in.getGroup(),
        out,
        () -> shards().discardReplica(in.getGroup(), in.getMember()));
  }

  @Override
  public void reinstateReplica(Target in, StreamObserver<Empty> out) {
    change(
        "ReinstateReplica",
        in,
        in.getGroup(),
        out,
        () -> shards().reinstateReplica(in.getGroup(), in.getMember()));
  }

  private Shards<?, ?, ?> shards() {
    return groups.requireShards();
  }

  private RaftNode<?> node(Target target) {
    return groups.node(target.getGroup());
  }

  private boolean meansHosts(long group) {
    return group == 0 && groups.shards() != null;
  }

  private CompletableFuture<?> reconfigure(long group, MembershipChange change) {
    return requireOwnGroup(group).changeMembership(change);
  }

  private RaftNode<?> requireOwnGroup(long group) {
    // The catalog's placement would no longer match the group.
    if (groups.shards() != null && group <= Shards.CATALOG_GROUP) {
      throw new IllegalArgumentException(
          "the catalog chooses its own voters and the members of shards; use move or drain, or resize");
    }
    return groups.node(group);
  }

  private void change(
      String name,
      Object request,
      long group,
      StreamObserver<Empty> out,
      Supplier<CompletableFuture<?>> operation) {
    serve(
        Action.ADMINISTER,
        group,
        out,
        () -> {
          log(name, request);
          return operation.get().thenApply(result -> Empty.getDefaultInstance());
        });
  }

  private static void log(String name, Object request) {
    LOG.info(
        "{} requests {} {}",
        Access.caller(),
        name,
        Failures.oneLine(request.toString().replace('\n', ' ').strip()));
  }

  private <T> void serve(
      Action action, long group, StreamObserver<T> out, Supplier<CompletableFuture<T>> operation) {
    PortMeters meters = MeteredCall.current().connection.meters;
    meters.adminCalls.increment();
    CompletableFuture<T> result;
    try {
      access.check(Access.caller(), action, groups.resolve(group));
      if (!capacity.tryAcquire()) {
        throw new RequestRefusedException(
            "OVERLOADED",
            "the limit of "
                + MAX_CALLS
                + " administrative calls in flight is reached; wait for one to end");
      }
      // gRPC runs exactly one of the two. A stuck move must not keep the place of a caller that has
      // left.
      ServerCallStreamObserver<T> call = (ServerCallStreamObserver<T>) out;
      call.setOnCancelHandler(capacity::release);
      call.setOnCloseHandler(capacity::release);
      result = operation.get();
    } catch (IllegalArgumentException e) {
      result =
          CompletableFuture.failedFuture(
              new RequestRefusedException("INVALID", String.valueOf(e.getMessage())));
    } catch (RuntimeException e) {
      result = CompletableFuture.failedFuture(e);
    }
    var _ =
        result.whenComplete(
            (value, failure) -> {
              if (failure == null) {
                out.onNext(value);
                out.onCompleted();
              } else {
                Failure outcome = Failures.of(failure);
                meters.onFailure(outcome);
                out.onError(Failures.toStatus(outcome));
              }
            });
  }
}
