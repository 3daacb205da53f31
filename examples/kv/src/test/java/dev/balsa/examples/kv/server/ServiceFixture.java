// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.auth.Passwords;
import dev.balsa.examples.kv.lease.Lessor;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.ElectionGrpc;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.LeaseGrpc;
import dev.balsa.examples.kv.proto.LockGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.proto.WatchGrpc;
import dev.balsa.examples.kv.server.grpc.AuthService;
import dev.balsa.examples.kv.server.grpc.Door;
import dev.balsa.examples.kv.server.grpc.KvService;
import dev.balsa.examples.kv.server.grpc.LeaseService;
import dev.balsa.examples.kv.server.grpc.MaintenanceService;
import dev.balsa.examples.kv.server.grpc.WatchService;
import dev.balsa.examples.kv.server.lock.ElectionService;
import dev.balsa.examples.kv.server.lock.LockService;
import dev.balsa.examples.kv.server.membership.ClusterService;
import dev.balsa.examples.kv.server.membership.MemberChanges;
import dev.balsa.examples.kv.server.request.Callers;
import dev.balsa.examples.kv.server.request.Cleaner;
import dev.balsa.examples.kv.server.request.LeaderWatch;
import dev.balsa.examples.kv.server.request.LeaseTerms;
import dev.balsa.examples.kv.server.request.LocalReplica;
import dev.balsa.examples.kv.server.request.ManualTimer;
import dev.balsa.examples.kv.server.request.Quota;
import dev.balsa.examples.kv.server.request.Requests;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.examples.kv.server.request.TokenIssue;
import dev.balsa.examples.kv.settings.Limits;
import dev.balsa.raft.model.RoleType;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;
import org.assertj.core.api.Assertions;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** The services over a {@link LocalReplica}, called through gRPC without a network. */
public final class ServiceFixture implements AutoCloseable {
  public static final long CLUSTER = 0xc1;
  static final long QUOTA_BYTES = 8 << 20;
  public static final long ELECTION_MILLIS = 1_000;
  static final Duration WATCH_PROGRESS = Duration.ofMillis(100);
  public static final Duration TOKEN_LIFE = Duration.ofMinutes(5);

  public final ManualTimer timer = new ManualTimer();
  final MachineParts parts =
      new MachineParts(timer, timer::nanos, Duration.ofSeconds(1), WATCH_PROGRESS);
  public final KvMachine machine = parts.machine;
  final Cleaner cleaner = parts.cleaner;
  public final LocalReplica replica = new LocalReplica(machine);
  public final KVGrpc.KVBlockingStub kv;
  public final KVGrpc.KVFutureStub futureKv;
  public final ClusterGrpc.ClusterBlockingStub cluster;
  public final ClusterGrpc.ClusterFutureStub futureCluster;
  public final MaintenanceGrpc.MaintenanceBlockingStub maintenance;

  public final LeaseGrpc.LeaseBlockingStub lease;
  public final LeaseGrpc.LeaseStub asyncLease;
  public final WatchGrpc.WatchStub watch;
  public final LockGrpc.LockBlockingStub lock;
  public final LockGrpc.LockFutureStub futureLock;
  public final ElectionGrpc.ElectionBlockingStub election;
  public final ElectionGrpc.ElectionFutureStub futureElection;
  final ElectionGrpc.ElectionStub asyncElection;

  public final AuthGrpc.AuthBlockingStub auth;
  public final MaintenanceGrpc.MaintenanceFutureStub futureMaintenance;
  public final ServiceContext context;
  public final LeaderWatch leaderWatch;

  /** The name in the certificate that calls come with; null for none. */
  String commonName;

  /** Does what would hold up others. */
  public Executor background = Runnable::run;

  private final Server server;
  private final ManagedChannel channel;

  public ServiceFixture() {
    this(Limits.DEFAULTS);
  }

  public ServiceFixture(Limits limits) {
    context =
        new ServiceContext(
            CLUSTER,
            LocalReplica.MEMBER,
            machine,
            replica,
            new Requests(replica, timer, timer::nanos, Duration.ofSeconds(7)),
            new Callers(machine::accounts, () -> timer.nanos() / 1_000_000, TOKEN_LIFE),
            new Quota(machine, QUOTA_BYTES),
            cleaner,
            task -> background.execute(task),
            limits);
    parts.watches.start();
    parts.onLeader(LocalReplica.MEMBER);
    leaderWatch = new LeaderWatch(() -> replica.status().leader() != 0, timer, ELECTION_MILLIS);
    timer.every(
        100,
        new Lessor(
                parts.leaseClock,
                id -> 0,
                () -> replica.status().role() == RoleType.LEADER,
                replica::propose)
            ::tick);
    LeaseTerms terms = new LeaseTerms(Duration.ofMillis(ELECTION_MILLIS), new Random(1)::nextLong);
    MemberChanges changes = new MemberChanges(context, timer, timer::nanos, Duration.ofSeconds(3));

    timer.every(100, replica::promoteCaughtUp);
    TokenIssue tokens = new TokenIssue(context);
    String name = InProcessServerBuilder.generateName();
    server =
        InProcessServerBuilder.forName(name)
            .directExecutor()
            .intercept(
                new Door(
                    leaderWatch, context.callers(), context.requests(), Door.MAX_MESSAGE_BYTES))
            .intercept(new Certificates())
            .addService(new KvService(context))
            .addService(new WatchService(context, parts.watches.hub(), leaderWatch))
            .addService(
                new LeaseService(context, terms, parts.leaseClock, parts.renewals, leaderWatch))
            .addService(new LockService(context, parts.watches.hub(), terms))
            .addService(new ElectionService(context, parts.watches.hub(), terms, leaderWatch))
            .addService(new ClusterService(context, changes))
            .addService(new MaintenanceService(context))
            .addService(new AuthService(context, tokens, Runnable::run, Passwords.COST))
            .build();
    try {
      server.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    channel = InProcessChannelBuilder.forName(name).directExecutor().build();
    kv = KVGrpc.newBlockingStub(channel);
    futureKv = KVGrpc.newFutureStub(channel);
    cluster = ClusterGrpc.newBlockingStub(channel);
    futureCluster = ClusterGrpc.newFutureStub(channel);
    lease = LeaseGrpc.newBlockingStub(channel);
    asyncLease = LeaseGrpc.newStub(channel);
    watch = WatchGrpc.newStub(channel);
    lock = LockGrpc.newBlockingStub(channel);
    futureLock = LockGrpc.newFutureStub(channel);
    election = ElectionGrpc.newBlockingStub(channel);
    futureElection = ElectionGrpc.newFutureStub(channel);
    asyncElection = ElectionGrpc.newStub(channel);
    futureMaintenance = MaintenanceGrpc.newFutureStub(channel);
    auth = AuthGrpc.newBlockingStub(channel);
    maintenance = MaintenanceGrpc.newBlockingStub(channel);
  }

  public void onLeader(long id) {
    parts.onLeader(id);
  }

  public void closeWatches() {
    parts.watches.hub().closeAll();
  }

  @Override
  public void close() {
    parts.watches.close();
    channel.shutdownNow();
    server.shutdownNow();
  }

  /** The stub of a client that would rather be told than wait when there is no leader. */
  public static <T extends AbstractStub<T>> T wantingLeader(T stub) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Writes a key; returns the revision. */
  public long put(String key, String value) {
    return kv.put(putRequest(key, value).build()).getHeader().getRevision();
  }

  public static PutRequest.Builder putRequest(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
  }

  public static RangeRequest.Builder rangeRequest(String from, String to) {
    return RangeRequest.newBuilder().setKey(bytes(from)).setRangeEnd(bytes(to));
  }

  public static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** The keys of a reply, in its order. */
  public static List<String> keys(RangeResponse reply) {
    return reply.getKvsList().stream().map(kv -> kv.getKey().toStringUtf8()).toList();
  }

  public static void assertFails(KvError error, ThrowingCallable call) {
    assertFails(error.status().getCode(), error.status().getDescription(), call);
  }

  public static void assertFails(Status.Code code, String text, ThrowingCallable call) {
    Assertions.assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            failure -> {
              Assertions.assertThat(failure.getStatus().getCode()).isEqualTo(code);
              Assertions.assertThat(failure.getStatus().getDescription()).isEqualTo(text);
            });
  }

  /** Stands in for TLS. */
  private final class Certificates implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      if (commonName == null) {
        return next.startCall(call, headers);
      }
      X500Principal peer = new X500Principal("CN=" + commonName);
      SSLSession session =
          (SSLSession)
              Proxy.newProxyInstance(
                  getClass().getClassLoader(),
                  new Class<?>[] {SSLSession.class},
                  (proxy, method, arguments) -> peer);
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public Attributes getAttributes() {
              return Attributes.newBuilder().set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session).build();
            }
          },
          headers);
    }
  }
}
