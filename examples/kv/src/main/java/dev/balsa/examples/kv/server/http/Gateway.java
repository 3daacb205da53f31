// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import dev.balsa.examples.kv.proto.ElectionProto;
import dev.balsa.examples.kv.proto.LockProto;
import dev.balsa.examples.kv.proto.RpcProto;
import dev.balsa.examples.kv.server.request.Callers;
import dev.balsa.examples.kv.server.request.ServiceContext;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.InputStream;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * etcd's JSON gateway: maps {@code POST /v3/...} to the gRPC methods, which it calls in process
 * through the same admission control and interceptors.
 *
 * <p><b>Threads.</b> Safe for use by any event loop.
 */
@NullMarked
public final class Gateway {
  private static final Map<String, String> METHODS =
      Map.ofEntries(
          Map.entry("kv/range", "etcdserverpb.KV/Range"),
          Map.entry("kv/put", "etcdserverpb.KV/Put"),
          Map.entry("kv/deleterange", "etcdserverpb.KV/DeleteRange"),
          Map.entry("kv/txn", "etcdserverpb.KV/Txn"),
          Map.entry("kv/compaction", "etcdserverpb.KV/Compact"),
          Map.entry("watch", "etcdserverpb.Watch/Watch"),
          Map.entry("lease/grant", "etcdserverpb.Lease/LeaseGrant"),
          Map.entry("lease/revoke", "etcdserverpb.Lease/LeaseRevoke"),
          Map.entry("lease/keepalive", "etcdserverpb.Lease/LeaseKeepAlive"),
          Map.entry("lease/timetolive", "etcdserverpb.Lease/LeaseTimeToLive"),
          Map.entry("lease/leases", "etcdserverpb.Lease/LeaseLeases"),
          Map.entry("kv/lease/revoke", "etcdserverpb.Lease/LeaseRevoke"),
          Map.entry("kv/lease/timetolive", "etcdserverpb.Lease/LeaseTimeToLive"),
          Map.entry("kv/lease/leases", "etcdserverpb.Lease/LeaseLeases"),
          Map.entry("cluster/member/add", "etcdserverpb.Cluster/MemberAdd"),
          Map.entry("cluster/member/remove", "etcdserverpb.Cluster/MemberRemove"),
          Map.entry("cluster/member/update", "etcdserverpb.Cluster/MemberUpdate"),
          Map.entry("cluster/member/list", "etcdserverpb.Cluster/MemberList"),
          Map.entry("cluster/member/promote", "etcdserverpb.Cluster/MemberPromote"),
          Map.entry("maintenance/alarm", "etcdserverpb.Maintenance/Alarm"),
          Map.entry("maintenance/status", "etcdserverpb.Maintenance/Status"),
          Map.entry("maintenance/defragment", "etcdserverpb.Maintenance/Defragment"),
          Map.entry("maintenance/hash", "etcdserverpb.Maintenance/Hash"),
          Map.entry("maintenance/hashkv", "etcdserverpb.Maintenance/HashKV"),
          Map.entry("maintenance/snapshot", "etcdserverpb.Maintenance/Snapshot"),
          Map.entry("maintenance/transfer-leadership", "etcdserverpb.Maintenance/MoveLeader"),
          Map.entry("auth/enable", "etcdserverpb.Auth/AuthEnable"),
          Map.entry("auth/disable", "etcdserverpb.Auth/AuthDisable"),
          Map.entry("auth/status", "etcdserverpb.Auth/AuthStatus"),
          Map.entry("auth/authenticate", "etcdserverpb.Auth/Authenticate"),
          Map.entry("auth/user/add", "etcdserverpb.Auth/UserAdd"),
          Map.entry("auth/user/get", "etcdserverpb.Auth/UserGet"),
          Map.entry("auth/user/list", "etcdserverpb.Auth/UserList"),
          Map.entry("auth/user/delete", "etcdserverpb.Auth/UserDelete"),
          Map.entry("auth/user/changepw", "etcdserverpb.Auth/UserChangePassword"),
          Map.entry("auth/user/grant", "etcdserverpb.Auth/UserGrantRole"),
          Map.entry("auth/user/revoke", "etcdserverpb.Auth/UserRevokeRole"),
          Map.entry("auth/role/add", "etcdserverpb.Auth/RoleAdd"),
          Map.entry("auth/role/get", "etcdserverpb.Auth/RoleGet"),
          Map.entry("auth/role/list", "etcdserverpb.Auth/RoleList"),
          Map.entry("auth/role/delete", "etcdserverpb.Auth/RoleDelete"),
          Map.entry("auth/role/grant", "etcdserverpb.Auth/RoleGrantPermission"),
          Map.entry("auth/role/revoke", "etcdserverpb.Auth/RoleRevokePermission"),
          Map.entry("lock/lock", "v3lockpb.Lock/Lock"),
          Map.entry("lock/unlock", "v3lockpb.Lock/Unlock"),
          Map.entry("election/campaign", "v3electionpb.Election/Campaign"),
          Map.entry("election/proclaim", "v3electionpb.Election/Proclaim"),
          Map.entry("election/leader", "v3electionpb.Election/Leader"),
          Map.entry("election/observe", "v3electionpb.Election/Observe"),
          Map.entry("election/resign", "v3electionpb.Election/Resign"));

  private static final List<String> PREFIXES = List.of("/v3/", "/v3beta/");

  /** A method behind admission control, with the types of its request and response. */
  record Route(
      ServerMethodDefinition<InputStream, ?> method, Descriptor input, Descriptor output) {}

  private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
  private final ServiceContext context;
  private final boolean isCommonNameUser;
  final GrpcMetrics metrics;
  final int maxMessageBytes;

  // Guarded by this. Those that wait are charged to their connections, which bounds them.
  private final Set<GatewayCall<?>> waiting = new LinkedHashSet<>();
  private long freeSlots;

  /**
   * A gateway to these services.
   *
   * @param services each behind admission control
   * @param isCommonNameUser whether the operator has asked that certificates name users
   * @param maxMessageBytes the limit of a gRPC request
   * @param maxCalls how many calls may run at once. As in etcd, whose gateway is a single gRPC
   *     connection, the limit of streams covers all its clients together, and further calls wait.
   */
  public Gateway(
      ServiceContext context,
      List<ServerServiceDefinition> services,
      MemberMetrics metrics,
      boolean isCommonNameUser,
      int maxMessageBytes,
      long maxCalls) {
    this.context = context;
    this.metrics = metrics.calls();
    this.isCommonNameUser = isCommonNameUser;
    this.maxMessageBytes = maxMessageBytes;
    freeSlots = maxCalls;
    for (ServerServiceDefinition service : services) {
      for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
        methods.put(method.getMethodDescriptor().getFullMethodName(), method);
      }
    }
  }

  /** Null if the path is not the gateway's. */
  @Nullable Route route(String path) {
    for (String prefix : PREFIXES) {
      String name = path.startsWith(prefix) ? METHODS.get(path.substring(prefix.length())) : null;
      if (name != null) {
        return routeTo(name);
      }
    }
    return null;
  }

  @SuppressWarnings("unchecked") // Admission control takes every request unparsed.
  private Route routeTo(String name) {
    FileDescriptor file =
        switch (name.substring(0, name.indexOf('.'))) {
          case "v3lockpb" -> LockProto.getDescriptor();
          case "v3electionpb" -> ElectionProto.getDescriptor();
          default -> RpcProto.getDescriptor();
        };
    int slash = name.indexOf('/');
    var schema =
        file.findServiceByName(name.substring(name.indexOf('.') + 1, slash))
            .findMethodByName(name.substring(slash + 1));
    var method = (ServerMethodDefinition<InputStream, ?>) Objects.requireNonNull(methods.get(name));
    return new Route(method, schema.getInputType(), schema.getOutputType());
  }

  void serve(Exchange exchange, Route route) {
    if (hasIgnoredCommonName(exchange)) {
      exchange.respond(
          HttpResponseStatus.BAD_REQUEST,
          Exchange.TEXT,
          // Clients look for this text.
          "CommonName of client sending a request against gateway will be ignored and not used as"
              + " expected\n");
    } else {
      new GatewayCall<>(this, exchange, route, route.method).begin();
    }
  }

  /** Only tokens authenticate here. A client that expects its certificate to is refused. */
  private boolean hasIgnoredCommonName(Exchange exchange) {
    SSLSession session = exchange.tlsSession();
    return isCommonNameUser
        && session != null
        && context.machine().accounts().isEnabled()
        && Callers.commonName(session) != null;
  }

  /** Takes a slot for the call, or else queues it for {@link GatewayCall#onSlot}. */
  synchronized boolean tryEnter(GatewayCall<?> call) {
    if (freeSlots == 0) {
      waiting.add(call);
      return false;
    }
    freeSlots--;
    return true;
  }

  /** A call has ended, with a slot or waiting for one. */
  synchronized void leave(GatewayCall<?> call) {
    if (waiting.remove(call)) {
      return;
    }
    if (waiting.isEmpty()) {
      freeSlots++;
    } else {
      GatewayCall<?> next = waiting.iterator().next();
      waiting.remove(next);
      next.onSlot();
    }
  }
}
