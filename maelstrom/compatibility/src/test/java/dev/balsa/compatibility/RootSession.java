// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.e2e.Client;
import dev.balsa.examples.kv.proto.AuthEnableRequest;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.AuthRoleAddRequest;
import dev.balsa.examples.kv.proto.AuthRoleGetRequest;
import dev.balsa.examples.kv.proto.AuthRoleGrantPermissionRequest;
import dev.balsa.examples.kv.proto.AuthRoleListRequest;
import dev.balsa.examples.kv.proto.AuthStatusRequest;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthUserGetRequest;
import dev.balsa.examples.kv.proto.AuthUserGrantRoleRequest;
import dev.balsa.examples.kv.proto.AuthUserListRequest;
import dev.balsa.examples.kv.proto.AuthenticateRequest;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.HashKVRequest;
import dev.balsa.examples.kv.proto.HashKVResponse;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.LeaseGrpc;
import dev.balsa.examples.kv.proto.LeaseLeasesRequest;
import dev.balsa.examples.kv.proto.LeaseRevokeRequest;
import dev.balsa.examples.kv.proto.LeaseStatus;
import dev.balsa.examples.kv.proto.LeaseTimeToLiveRequest;
import dev.balsa.examples.kv.proto.LeaseTimeToLiveResponse;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.Member;
import dev.balsa.examples.kv.proto.MemberAddRequest;
import dev.balsa.examples.kv.proto.MemberListRequest;
import dev.balsa.examples.kv.proto.MemberListResponse;
import dev.balsa.examples.kv.proto.Permission;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.SnapshotRequest;
import dev.balsa.examples.kv.proto.SnapshotResponse;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.proto.TxnRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Fills a key-value member with every kind of state and reads all of it back, as user root. */
final class RootSession {
  private static final ByteString ALL = ByteString.copyFrom(new byte[] {0});

  private final Channel channel;
  private final KVGrpc.KVBlockingStub keys;
  private final LeaseGrpc.LeaseBlockingStub leases;
  private final AuthGrpc.AuthBlockingStub auth;

  private RootSession(Channel channel) {
    this.channel = channel;
    this.keys = KVGrpc.newBlockingStub(channel);
    this.leases = LeaseGrpc.newBlockingStub(channel);
    this.auth = AuthGrpc.newBlockingStub(channel);
  }

  /** Adds the user root to a new cluster and enables authentication. */
  static void enableAuthentication(Client client) {
    RootSession anonymous = new RootSession(client.channel());
    anonymous.addUser("root");
    anonymous.auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  /** Waits until the member accepts the login and serves a linearizable read. */
  static RootSession open(Client client) {
    return awaitNonNull(
        "a login as root",
        () -> {
          try {
            Metadata headers = new Metadata();
            headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                logIn(client.channel(), "root"));
            RootSession session =
                new RootSession(
                    ClientInterceptors.intercept(
                        client.channel(), MetadataUtils.newAttachHeadersInterceptor(headers)));
            session.keys.range(Client.read("ready"));
            return session;
          } catch (StatusRuntimeException e) {
            client.reconnect();
            return null;
          }
        });
  }

  private static String logIn(Channel channel, String user) {
    return AuthGrpc.newBlockingStub(channel)
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .authenticate(
            AuthenticateRequest.newBuilder().setName(user).setPassword("secret-" + user).build())
        .getToken();
  }

  /** Adds a user with a role of the same name. */
  private void addUser(String name) {
    auth.userAdd(
        AuthUserAddRequest.newBuilder().setName(name).setPassword("secret-" + name).build());
    auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
    auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
  }

  /** Adds keys with history, a compaction, leases, a user and a role, all named {@code name}. */
  void fill(String name) {
    put(name + "/changed", "1", 0);
    put(name + "/changed", "2", 0);
    put(name + "/deleted", "soon", 0);
    delete(name + "/deleted");
    // By one revision only, so that most of the history stays and is compared.
    long compacted = Math.max(1, hash().getCompactRevision());
    keys.compact(CompactionRequest.newBuilder().setRevision(compacted + 1).build());
    PutRequest binary =
        PutRequest.newBuilder()
            .setKey(copyFromUtf8(name).concat(ALL))
            .setValue(ByteString.copyFrom(new byte[] {-1, 0, 1}))
            .build();
    keys.txn(
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(binary))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(copyFromUtf8(name + "/empty"))))
            .build());
    put(name + "/leased", "kept", grant());
    long revoked = grant();
    put(name + "/revoked", "gone", revoked);
    leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(revoked).build());
    addUser(name);
    Permission.Builder permission =
        Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(copyFromUtf8(name + "/"))
            .setRangeEnd(copyFromUtf8(name + "0"));
    auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder().setName(name).setPerm(permission).build());
  }

  private long put(String key, String value, long lease) {
    return keys.put(
            PutRequest.newBuilder()
                .setKey(copyFromUtf8(key))
                .setValue(copyFromUtf8(value))
                .setLease(lease)
                .build())
        .getHeader()
        .getRevision();
  }

  void delete(String key) {
    keys.deleteRange(DeleteRangeRequest.newBuilder().setKey(copyFromUtf8(key)).build());
  }

  private HashKVResponse hash() {
    return MaintenanceGrpc.newBlockingStub(channel).hashKV(HashKVRequest.getDefaultInstance());
  }

  private long grant() {
    return leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(86_400).build()).getID();
  }

  void addLearner(String peerUrl) {
    ClusterGrpc.newBlockingStub(channel)
        .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(peerUrl).setIsLearner(true).build());
  }

  /** What a backup preserves: every revision that is not compacted, leases, users and roles. */
  List<String> contents() {
    List<String> lines = new ArrayList<>();
    HashKVResponse hash = hash();
    lines.add("hash " + hash.getHash() + ", compacted at " + hash.getCompactRevision());
    for (long at = hash.getCompactRevision(); at <= hash.getHeader().getRevision(); at++) {
      RangeRequest all =
          RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setRevision(at).build();
      lines.add("revision " + at + " " + keys.range(all).getKvsList());
    }
    for (LeaseStatus lease :
        leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList()) {
      LeaseTimeToLiveResponse found =
          leases.leaseTimeToLive(
              LeaseTimeToLiveRequest.newBuilder().setID(lease.getID()).setKeys(true).build());
      lines.add("lease " + found.toBuilder().clearHeader().clearTTL());
    }
    lines.add(
        "authentication " + auth.authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled());
    for (String user : auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersList()) {
      // Throws unless the password hash is intact.
      logIn(channel, user);
      lines.add(
          "user "
              + user
              + " "
              + auth.userGet(AuthUserGetRequest.newBuilder().setName(user).build()).getRolesList());
    }
    for (String role : auth.roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList()) {
      lines.add(
          "role "
              + role
              + " "
              + auth.roleGet(AuthRoleGetRequest.newBuilder().setRole(role).build()).getPermList());
    }
    lines.sort(null);
    return lines;
  }

  long appliedIndex() {
    return MaintenanceGrpc.newBlockingStub(channel)
        .status(StatusRequest.getDefaultInstance())
        .getRaftAppliedIndex();
  }

  /** The cluster id, this member's id and the member list. */
  List<String> membership() {
    MemberListResponse list =
        ClusterGrpc.newBlockingStub(channel).memberList(MemberListRequest.getDefaultInstance());
    List<String> lines = new ArrayList<>();
    lines.add(
        "cluster " + list.getHeader().getClusterId() + ", self " + list.getHeader().getMemberId());
    for (Member member : list.getMembersList()) {
      lines.add("member " + member);
    }
    return lines;
  }

  void saveBackup(Path file) throws IOException {
    Iterator<SnapshotResponse> chunks =
        MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
    try (OutputStream out = Files.newOutputStream(file)) {
      while (chunks.hasNext()) {
        chunks.next().getBlob().writeTo(out);
      }
    }
  }
}
