// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.server.connection.ClientConnections;
import dev.balsa.examples.kv.server.connection.DirectMethods;
import dev.balsa.examples.kv.server.connection.ProtocolSwitch;
import dev.balsa.examples.kv.server.grpc.AuthService;
import dev.balsa.examples.kv.server.grpc.Door;
import dev.balsa.examples.kv.server.grpc.KvService;
import dev.balsa.examples.kv.server.grpc.LeaseService;
import dev.balsa.examples.kv.server.grpc.MaintenanceService;
import dev.balsa.examples.kv.server.grpc.WatchService;
import dev.balsa.examples.kv.server.http.Gateway;
import dev.balsa.examples.kv.server.http.HttpRoutes;
import dev.balsa.examples.kv.server.http.MemberMetrics;
import dev.balsa.examples.kv.server.lock.ElectionService;
import dev.balsa.examples.kv.server.lock.LockService;
import dev.balsa.examples.kv.server.membership.ChangeForwarder;
import dev.balsa.examples.kv.server.membership.ClusterService;
import dev.balsa.examples.kv.server.membership.FeaturesService;
import dev.balsa.examples.kv.server.membership.MemberChanges;
import dev.balsa.examples.kv.server.request.LeaderWatch;
import dev.balsa.examples.kv.server.request.LeaseTerms;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.examples.kv.server.request.Timer;
import dev.balsa.examples.kv.server.request.TokenIssue;
import dev.balsa.examples.kv.tls.MemberTls;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.RaftNode;
import io.grpc.BindableService;
import io.grpc.protobuf.services.HealthStatusManager;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;

/** Assembles the gRPC services and the JSON gateway of a member, and opens its client port. */
@NullMarked
final class ClientServices {
  /** How many election timeouts a change of the members waits for a leader. */
  private static final int CHANGE_ELECTIONS = 4;

  private ClientServices() {}

  static ClientPort serve(
      MemberConfig config,
      MemberTls tls,
      MemberLoops loops,
      RaftNode<Result> node,
      NettyTransport transport,
      ServiceContext context,
      Executor passwords,
      MachineParts parts,
      MemberMetrics metrics,
      ClientConnections connections,
      Timer timer)
      throws StartException {
    LeaderWatch leaderWatch =
        new LeaderWatch(
            () -> context.replica().followsLeader(), timer, config.election().toMillis());
    MemberChanges changes =
        new MemberChanges(
            context, timer, System::nanoTime, config.election().multipliedBy(CHANGE_ELECTIONS));

    LeaseTerms terms = new LeaseTerms(config.election(), new SecureRandom()::nextLong);
    TokenIssue tokens = new TokenIssue(context);
    KvService keys = new KvService(context);
    List<BindableService> services =
        List.of(
            keys,
            new WatchService(context, parts.watches.hub(), leaderWatch),
            new LeaseService(context, terms, parts.leaseClock, parts.renewals, leaderWatch),
            new LockService(context, parts.watches.hub(), terms),
            new ElectionService(context, parts.watches.hub(), terms, leaderWatch),
            new ClusterService(context, changes)
                .forwardingWith(new ChangeForwarder(transport, config.requestTimeout())),
            new MaintenanceService(context),
            new FeaturesService(context, node::raiseFeatureLevel),
            new AuthService(context, tokens, passwords, config.auth().bcryptCost()),
            new HealthStatusManager().getHealthService());
    Door door =
        new Door(
            leaderWatch, context.callers(), context.requests(), context.limits().maxMessageBytes());

    Gateway gateway =
        new Gateway(
            context,
            services.stream().map(service -> ClientPort.guard(service, door)).toList(),
            metrics,
            config.tls().isClientCertAuth(),
            context.limits().maxMessageBytes(),
            context.limits().maxConcurrentStreams());
    ProtocolSwitch protocols =
        new ProtocolSwitch(
            tls.port(),
            connections.clientPort,
            HttpRoutes.ofClientPort(
                    context, metrics, config.options().http(), config.hosts(), gateway)
                ::newHandler,
            new DirectMethods(ClientPort.guard(keys, door), metrics.calls()));
    return ClientPort.open(
        loops.clients(),
        config,
        context.limits(),
        tls.port(),
        door,
        protocols,
        metrics.calls(),
        services);
  }
}
