// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.kv;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.probe.CallStatus;
import dev.balsa.examples.kv.proto.AuthEnableRequest;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.AuthRoleAddRequest;
import dev.balsa.examples.kv.proto.AuthRoleGrantPermissionRequest;
import dev.balsa.examples.kv.proto.AuthRoleRevokePermissionRequest;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthUserChangePasswordRequest;
import dev.balsa.examples.kv.proto.AuthUserGrantRoleRequest;
import dev.balsa.examples.kv.proto.AuthenticateRequest;
import dev.balsa.examples.kv.proto.Permission;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.raft.harness.json.Json;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The requests of the auth workload. Root changes the permissions of one user and the password of
 * another; a token from any member is used at all of them.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class Users {
  private static final String ROOT = "root";

  /** The user whose permissions change. */
  private static final String READER = "reader";

  /** The user whose password changes. */
  private static final String ADMIN = "admin";

  private static final String FIRST_PASSWORD = "0";
  private static final long SETUP_SECONDS = 60;

  /** For requests that hash a password. */
  private static final long HASHING_SECONDS = 3;

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /** By user and password. */
  private final Map<List<String>, String> tokens = new ConcurrentHashMap<>();

  Map<String, KvClient.Service> services() {
    return Map.of(
        "enable-auth", (member, request) -> enable(member),
        "set-permission", this::setPermission,
        "use-permission", this::usePermission,
        "set-password", this::setPassword,
        "login", this::logIn,
        "use-token", this::useToken);
  }

  /** Asked of every member; the first one does it. */
  private synchronized ObjectNode enable(Member first) {
    if (tokens.isEmpty()) {
      Member member = first.waiting(SETUP_SECONDS, TimeUnit.SECONDS);
      AuthGrpc.AuthBlockingStub auth = auth(member);
      for (String role : List.of(ROOT, READER)) {
        var add = AuthRoleAddRequest.newBuilder().setName(role).build();
        retry(() -> succeeds(() -> auth.roleAdd(add), "role name already exists"));
      }
      List<String> users = List.of(ROOT, READER, ADMIN);
      for (String user : users) {
        var add = AuthUserAddRequest.newBuilder().setName(user).setPassword(FIRST_PASSWORD).build();
        retry(() -> succeeds(() -> auth.userAdd(add), "user name already exists"));
        String role = user.equals(READER) ? READER : ROOT;
        var grant = AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
        retry(() -> auth.userGrantRole(grant));
      }
      // Once authentication is enabled, this anonymous call is refused.
      var enable = AuthEnableRequest.getDefaultInstance();
      retry(() -> succeeds(() -> auth.authEnable(enable), "user name is empty"));
      users.forEach(user -> retry(() -> authenticate(member, user, FIRST_PASSWORD)));
    }
    return Json.body("enable-auth_ok");
  }

  /**
   * Repeats a setup call that an election interrupted, until its deadline. The interrupted attempt
   * may have taken effect.
   */
  private static void retry(Runnable call) {
    while (true) {
      try {
        call.run();
        return;
      } catch (StatusRuntimeException e) {
        if (CallStatus.of(e).getCode() != Status.Code.UNAVAILABLE) {
          throw e;
        }
        Member.pause();
      }
    }
  }

  private ObjectNode setPermission(Member member, ObjectNode request) {
    AuthGrpc.AuthBlockingStub root = as(ROOT, FIRST_PASSWORD, auth(member));
    ByteString key = Values.key(request.get("key"));
    if (request.get("value").asInt() == 1) {
      Permission.Builder read = Permission.newBuilder().setPermType(Permission.Type.READ);
      root.roleGrantPermission(
          AuthRoleGrantPermissionRequest.newBuilder()
              .setName(READER)
              .setPerm(read.setKey(key))
              .build());
    } else {
      var revoke = AuthRoleRevokePermissionRequest.newBuilder().setRole(READER).setKey(key).build();
      // Refused only if it was not granted, which leaves the same state.
      succeeds(() -> root.roleRevokePermission(revoke), "permission is not granted");
    }
    return Json.body("set-permission_ok");
  }

  private ObjectNode usePermission(Member member, ObjectNode request) {
    boolean isAccepted =
        succeeds(() -> read(member, READER, FIRST_PASSWORD, request), "permission denied");
    return Json.body("use-permission_ok").put("accepted", isAccepted);
  }

  private ObjectNode setPassword(Member member, ObjectNode request) {
    as(ROOT, FIRST_PASSWORD, auth(member.waiting(HASHING_SECONDS, TimeUnit.SECONDS)))
        .userChangePassword(
            AuthUserChangePasswordRequest.newBuilder()
                .setName(ADMIN)
                .setPassword(request.get("value").asText())
                .build());
    return Json.body("set-password_ok");
  }

  private ObjectNode logIn(Member member, ObjectNode request) {
    Member patient = member.waiting(HASHING_SECONDS, TimeUnit.SECONDS);
    String password = request.get("value").asText();
    boolean isAccepted =
        succeeds(() -> authenticate(patient, ADMIN, password), "authentication failed");
    return Json.body("login_ok").put("accepted", isAccepted);
  }

  private ObjectNode useToken(Member member, ObjectNode request) {
    String password = request.get("value").asText();
    boolean isAccepted =
        succeeds(() -> read(member, ADMIN, password, request), "invalid auth token");
    return Json.body("use-token_ok").put("accepted", isAccepted);
  }

  private void read(Member member, String user, String password, ObjectNode request) {
    as(user, password, member.keys())
        .range(RangeRequest.newBuilder().setKey(Values.key(request.get("key"))).build());
  }

  private void authenticate(Member member, String user, String password) {
    var login = AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    tokens.put(List.of(user, password), auth(member).authenticate(login).getToken());
  }

  /** False if the call is refused with this text; any other failure is thrown. */
  private static boolean succeeds(Runnable call, String refusal) {
    try {
      call.run();
      return true;
    } catch (StatusRuntimeException e) {
      if (String.valueOf(e.getStatus().getDescription()).contains(refusal)) {
        return false;
      }
      throw e;
    }
  }

  private static AuthGrpc.AuthBlockingStub auth(Member member) {
    return member.within(AuthGrpc.newBlockingStub(member.channel()));
  }

  private <S extends AbstractStub<S>> S as(String user, String password, S stub) {
    Metadata headers = new Metadata();
    headers.put(TOKEN, Objects.requireNonNull(tokens.get(List.of(user, password))));
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }
}
