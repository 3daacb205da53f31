// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static dev.balsa.examples.kv.server.ServiceFixture.assertFails;
import static dev.balsa.examples.kv.server.ServiceFixture.bytes;
import static dev.balsa.examples.kv.server.ServiceFixture.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.ListenableFuture;
import dev.balsa.examples.kv.machine.Backup;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.machine.MachineListener;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.examples.kv.proto.AuthDisableRequest;
import dev.balsa.examples.kv.proto.AuthEnableRequest;
import dev.balsa.examples.kv.proto.AuthRoleAddRequest;
import dev.balsa.examples.kv.proto.AuthRoleGrantPermissionRequest;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthUserDeleteRequest;
import dev.balsa.examples.kv.proto.AuthUserGrantRoleRequest;
import dev.balsa.examples.kv.proto.AuthUserRevokeRoleRequest;
import dev.balsa.examples.kv.proto.AuthenticateRequest;
import dev.balsa.examples.kv.proto.Permission;
import dev.balsa.examples.kv.proto.PutResponse;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.WatchCreateRequest;
import dev.balsa.examples.kv.proto.WatchResponse;
import dev.balsa.examples.kv.server.ServiceFixture;
import dev.balsa.examples.kv.server.request.Callers;
import io.grpc.Metadata;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What depends on the order in which things happen; the rest is told by the API's scripts. */
@Tag("slow")
class AccountsTest {
  private final ServiceFixture member = new ServiceFixture();

  @BeforeEach
  void addUsers() {
    addUser("root", "secret");
    addUser("alice", "a");
    member.auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("keys").build());
    member.auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName("keys")
            .setPerm(
                Permission.newBuilder()
                    .setPermType(Permission.Type.READWRITE)
                    .setKey(bytes("a"))
                    .setRangeEnd(bytes("b")))
            .build());
    grant("root", "root");
    grant("alice", "keys");
  }

  @AfterEach
  void close() {
    member.close();
  }

  private void addUser(String name, String password) {
    member.auth.userAdd(
        AuthUserAddRequest.newBuilder().setName(name).setPassword(password).build());
  }

  private void grant(String user, String role) {
    member.auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }

  private void enable() {
    member.auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  /** A stub that shows the token which the user gets for the password. */
  private <T extends AbstractStub<T>> T as(String name, String password, T stub) {
    String token =
        member
            .auth
            .authenticate(
                AuthenticateRequest.newBuilder().setName(name).setPassword(password).build())
            .getToken();
    Metadata headers = new Metadata();
    headers.put(Callers.TOKEN, token);
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static RangeRequest read(String key) {
    return RangeRequest.newBuilder().setKey(bytes(key)).build();
  }

  /** A write that was under way when somebody turned it on is not let through. */
  @Test
  void aWriteIsJudgedByTheUsersAtItsPlaceInTheLog() {
    member.replica.isStalled = true;
    ListenableFuture<PutResponse> write = member.futureKv.put(putRequest("a", "1").build());
    member.replica.isStalled = false;
    enable();
    member.replica.commit();
    assertFails(KvError.USER_EMPTY, () -> get(write));
  }

  @Test
  void aWriteOfAUserWhoIsDeletedMeanwhileComesToNothing() {
    enable();
    var alice = as("alice", "a", member.futureKv);
    member.replica.isStalled = true;
    ListenableFuture<PutResponse> write = alice.put(putRequest("a", "1").build());
    member.replica.isStalled = false;
    var root = as("root", "secret", member.auth);
    root.userDelete(AuthUserDeleteRequest.newBuilder().setName("alice").build());
    // Another one of the same name, who may do the same.
    root.userAdd(AuthUserAddRequest.newBuilder().setName("alice").setPassword("a").build());
    root.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("alice").setRole("keys").build());
    member.replica.commit();
    assertFails(KvError.INVALID_TOKEN, () -> get(write));
  }

  private static <T> void get(ListenableFuture<T> future) throws Throwable {
    try {
      future.get();
    } catch (java.util.concurrent.ExecutionException e) {
      throw e.getCause();
    }
  }

  @Test
  void aWatchEndsWithTheRightToIt() {
    enable();
    WatchClient alice = new WatchClient(as("alice", "a", member.watch));
    alice.create(WatchCreateRequest.newBuilder().setKey(bytes("a")));
    assertThat(alice.response().getCreated()).isTrue();
    var root = as("root", "secret", member.kv);
    root.put(putRequest("a", "for all").build());
    assertThat(alice.response().getEvents(0).getKv().getValue()).isEqualTo(bytes("for all"));
    as("root", "secret", member.auth)
        .userRevokeRole(
            AuthUserRevokeRoleRequest.newBuilder().setName("alice").setRole("keys").build());
    root.put(putRequest("a", "secret").build());
    WatchResponse end = alice.response();
    assertThat(end.getEventsList()).isEmpty();
    assertThat(end.getCanceled()).isTrue();
    assertThat(end.getCancelReason()).endsWith("etcdserver: permission denied");
  }

  @Test
  void aTokenIsGoodForSoLong() {
    enable();
    var alice = as("alice", "a", member.kv);
    member.timer.advance(ServiceFixture.TOKEN_LIFE.toMillis() - 1);
    assertThat(alice.range(read("a")).getCount()).isZero();
    member.timer.advance(1);
    assertFails(KvError.INVALID_TOKEN, () -> alice.range(read("a")));
    assertThat(as("alice", "a", member.kv).range(read("a")).getCount()).isZero();
  }

  @Test
  void tokensDoNotOutliveAnInterruption() {
    enable();
    var root = as("root", "secret", member.auth);
    root.authDisable(AuthDisableRequest.getDefaultInstance());
    enable();
    assertFails(
        KvError.INVALID_TOKEN, () -> root.authDisable(AuthDisableRequest.getDefaultInstance()));
  }

  /** Whoever finds a backup has no means to sign tokens for the cluster that it is from. */
  @Test
  void aBackupHasTheUsersAndNoKey() throws IOException {
    enable();
    as("root", "secret", member.auth);
    assertThat(member.machine.accounts().tokenKey().isEmpty()).isFalse();
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    Backup.of(member.machine.snapshot()).writeTo(file);
    ByteArrayOutputStream state = new ByteArrayOutputStream();
    Backup.read(new ByteArrayInputStream(file.toByteArray()), state);
    KvMachine restored = new KvMachine(MachineListener.NONE);
    restored.restore(new ByteArrayInputStream(state.toByteArray()));
    assertThat(restored.accounts().isEnabled()).isTrue();
    assertThat(restored.accounts().users())
        .containsExactlyElementsOf(member.machine.accounts().users());
    assertThat(restored.accounts().roles())
        .containsExactlyElementsOf(member.machine.accounts().roles());
    assertThat(restored.accounts().tokenKey().isEmpty()).isTrue();
  }

  /** Two members may make one at the same time. */
  @Test
  void theFirstKeyForTokensStays() {
    enable();
    var alice = as("alice", "a", member.kv);
    member.replica.propose(
        Command.of(AccountChange.newBuilder().setTokenKey(bytes("another")).build()));
    assertThat(alice.range(read("a")).getCount()).isZero();
  }

  /** Who reads meanwhile must not see new keys with old rights. */
  @Test
  void usersAreRestoredBeforeTheKeys() throws IOException {
    member.kv.put(putRequest("a", "x".repeat(1 << 20)).build());
    enable();
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    member.machine.snapshot().writeTo(snapshot);
    KvMachine restored = new KvMachine(MachineListener.NONE);
    boolean[] areAskedAtLast = new boolean[1];
    restored.restore(
        new ByteArrayInputStream(snapshot.toByteArray()) {
          @Override
          public synchronized int read(byte[] bytes, int offset, int length) {
            areAskedAtLast[0] = restored.accounts().isEnabled();
            return super.read(bytes, offset, length);
          }
        });
    assertThat(areAskedAtLast[0]).isTrue();
  }

  @Test
  void aSnapshotHasAllOfIt() throws IOException {
    enable();
    var alice = as("alice", "a", member.kv);
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    member.machine.snapshot().writeTo(snapshot);
    member.machine.restore(new ByteArrayInputStream(snapshot.toByteArray()));
    assertThat(alice.range(read("a")).getCount()).isZero();
    assertFails(KvError.PERMISSION_DENIED, () -> alice.range(read("b")));
  }
}
