// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static dev.balsa.examples.kv.server.request.ServiceContext.answer;
import static dev.balsa.examples.kv.server.request.ServiceContext.fail;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.auth.Accounts;
import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.auth.Passwords;
import dev.balsa.examples.kv.machine.Access;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.examples.kv.proto.Account;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.examples.kv.proto.AuthDisableRequest;
import dev.balsa.examples.kv.proto.AuthDisableResponse;
import dev.balsa.examples.kv.proto.AuthEnableRequest;
import dev.balsa.examples.kv.proto.AuthEnableResponse;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.AuthRoleAddRequest;
import dev.balsa.examples.kv.proto.AuthRoleAddResponse;
import dev.balsa.examples.kv.proto.AuthRoleDeleteRequest;
import dev.balsa.examples.kv.proto.AuthRoleDeleteResponse;
import dev.balsa.examples.kv.proto.AuthRoleGetRequest;
import dev.balsa.examples.kv.proto.AuthRoleGetResponse;
import dev.balsa.examples.kv.proto.AuthRoleGrantPermissionRequest;
import dev.balsa.examples.kv.proto.AuthRoleGrantPermissionResponse;
import dev.balsa.examples.kv.proto.AuthRoleListRequest;
import dev.balsa.examples.kv.proto.AuthRoleListResponse;
import dev.balsa.examples.kv.proto.AuthRoleRevokePermissionRequest;
import dev.balsa.examples.kv.proto.AuthRoleRevokePermissionResponse;
import dev.balsa.examples.kv.proto.AuthStatusRequest;
import dev.balsa.examples.kv.proto.AuthStatusResponse;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthUserAddResponse;
import dev.balsa.examples.kv.proto.AuthUserChangePasswordRequest;
import dev.balsa.examples.kv.proto.AuthUserChangePasswordResponse;
import dev.balsa.examples.kv.proto.AuthUserDeleteRequest;
import dev.balsa.examples.kv.proto.AuthUserDeleteResponse;
import dev.balsa.examples.kv.proto.AuthUserGetRequest;
import dev.balsa.examples.kv.proto.AuthUserGetResponse;
import dev.balsa.examples.kv.proto.AuthUserGrantRoleRequest;
import dev.balsa.examples.kv.proto.AuthUserGrantRoleResponse;
import dev.balsa.examples.kv.proto.AuthUserListRequest;
import dev.balsa.examples.kv.proto.AuthUserListResponse;
import dev.balsa.examples.kv.proto.AuthUserRevokeRoleRequest;
import dev.balsa.examples.kv.proto.AuthUserRevokeRoleResponse;
import dev.balsa.examples.kv.proto.AuthenticateRequest;
import dev.balsa.examples.kv.proto.AuthenticateResponse;
import dev.balsa.examples.kv.proto.Permission;
import dev.balsa.examples.kv.proto.PermissionOfRole;
import dev.balsa.examples.kv.proto.ResponseHeader;
import dev.balsa.examples.kv.proto.Role;
import dev.balsa.examples.kv.proto.RoleOfUser;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.examples.kv.server.request.TokenIssue;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Users, their roles, and tokens for who knows a password.
 *
 * <p><b>Threads.</b> Called by event loops. Passwords, which take long to hash, are the business of
 * threads of their own: strangers who guess hold up nobody but those who log in.
 */
public final class AuthService extends AuthGrpc.AuthImplBase {
  private final ServiceContext context;
  private final TokenIssue tokens;
  private final int bcryptCost;
  private final Logins logins;
  private final PasswordQueue passwords;

  /** The same, with another cost for the hashes of new passwords. */
  public AuthService(
      ServiceContext context, TokenIssue tokens, Executor passwords, int bcryptCost) {
    this.bcryptCost = bcryptCost;
    this.logins = new Logins(bcryptCost);
    this.context = context;
    this.tokens = tokens;
    this.passwords = new PasswordQueue(passwords);
  }

  private ResponseHeader header() {
    return context.header(context.machine().state().revision());
  }

  // ---------------------------------------------------------------- who calls

  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> client) {
    Context call = Context.current();
    context.whenFresh(
        client,
        () -> {
          Accounts accounts = context.machine().accounts();
          Account user = accounts.user(request.getName());
          if (!accounts.isEnabled()) {
            fail(client, KvError.AUTH_NOT_ENABLED);
          } else if (!context.callers().usesJwt() && logins.isKnown(user, request.getPassword())) {
            welcome(user, client);
          } else {
            passwords.submit(
                call, request, client, () -> check(user, request.getPassword(), client));
          }
        });
  }

  private void check(Account user, String password, StreamObserver<AuthenticateResponse> client) {
    // An equal login may have been checked while this one waited.
    if (logins.isKnown(user, password) || logins.isRight(user, password)) {
      welcome(user, client);
    } else {
      fail(client, KvError.WRONG_PASSWORD);
    }
  }

  private void welcome(Account user, StreamObserver<AuthenticateResponse> client) {
    tokens.issue(
        new Caller(user.getName(), user.getSince()),
        client,
        token ->
            answer(
                client,
                AuthenticateResponse.newBuilder().setHeader(header()).setToken(token).build()));
  }

  @Override
  public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> client) {
    Accounts accounts = context.machine().accounts();
    answer(
        client,
        AuthStatusResponse.newBuilder()
            .setHeader(header())
            .setEnabled(accounts.isEnabled())
            .setAuthRevision(accounts.revision())
            .build());
  }

  // ---------------------------------------------------------------- reading

  /** Answers from accounts that are as new as the call, to who may ask. */
  private <T> void read(StreamObserver<T> client, Read<T> read) {
    try {
      Caller caller = context.callers().current();
      context.whenFresh(client, () -> answerRead(caller, client, read));
    } catch (RequestException e) {
      fail(client, e.error());
    }
  }

  private <T> void answerRead(Caller caller, StreamObserver<T> client, Read<T> read) {
    try {
      Accounts accounts = context.machine().accounts();
      answer(client, read.take(accounts, caller, Access.of(accounts, caller)));
    } catch (RequestException e) {
      fail(client, e.error());
    }
  }

  /** Something to be read from the accounts. */
  private interface Read<T> {
    T take(Accounts accounts, Caller caller, Access access) throws RequestException;
  }

  @Override
  public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> client) {
    read(
        client,
        (accounts, caller, access) -> {
          access.checkFull();
          return AuthUserListResponse.newBuilder()
              .setHeader(header())
              .addAllUsers(accounts.users().stream().map(Account::getName).toList())
              .build();
        });
  }

  @Override
  public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> client) {
    read(
        client,
        (accounts, caller, access) -> {
          access.checkFull();
          return AuthRoleListResponse.newBuilder()
              .setHeader(header())
              .addAllRoles(
                  accounts.roles().stream().map(role -> role.getName().toStringUtf8()).toList())
              .build();
        });
  }

  /** Everybody may look up himself. */
  @Override
  public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> client) {
    read(
        client,
        (accounts, caller, access) -> {
          if (caller == null || !caller.name().equals(request.getName())) {
            access.checkFull();
          }
          Account user = accounts.user(request.getName());
          if (user == null) {
            throw new RequestException(KvError.USER_NOT_FOUND);
          }
          return AuthUserGetResponse.newBuilder()
              .setHeader(header())
              .addAllRoles(user.getRolesList())
              .build();
        });
  }

  /** Everybody may look up what roles he has. */
  @Override
  public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> client) {
    read(
        client,
        (accounts, caller, access) -> {
          if (!access.isFull()
              && !accounts.user(caller.name()).getRolesList().contains(request.getRole())) {
            throw new RequestException(KvError.PERMISSION_DENIED);
          }
          Role role = accounts.role(request.getRole());
          if (role == null) {
            throw new RequestException(KvError.ROLE_NOT_FOUND);
          }
          return AuthRoleGetResponse.newBuilder()
              .setHeader(header())
              .addAllPerm(role.getKeyPermissionList())
              .build();
        });
  }

  // ---------------------------------------------------------------- changes

  private <T> void change(
      AccountChange.Builder change, StreamObserver<T> client, Function<ResponseHeader, T> reply) {
    context.propose(
        Command.of(change.build()),
        client,
        result -> reply.apply(context.header(result.revision())));
  }

  @Override
  public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> client) {
    change(
        AccountChange.newBuilder().setEnabled(true),
        client,
        header -> AuthEnableResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void authDisable(AuthDisableRequest request, StreamObserver<AuthDisableResponse> client) {
    change(
        AccountChange.newBuilder().setEnabled(false),
        client,
        header -> AuthDisableResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> client) {
    if (!request.getHashedPassword().isEmpty()) {
      fail(client, KvError.HASHED_PASSWORD);
      return;
    }
    passwords.submit(
        Context.current(),
        request,
        client,
        () ->
            change(
                AccountChange.newBuilder()
                    .setAddUser(
                        Account.newBuilder()
                            .setName(request.getName())
                            .setPassword(
                                request.getOptions().getNoPassword()
                                    ? ByteString.EMPTY
                                    : Passwords.hash(request.getPassword(), bcryptCost))),
                client,
                header -> AuthUserAddResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void userDelete(
      AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> client) {
    change(
        AccountChange.newBuilder().setDeleteUser(request.getName()),
        client,
        header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userChangePassword(
      AuthUserChangePasswordRequest request,
      StreamObserver<AuthUserChangePasswordResponse> client) {
    if (!request.getHashedPassword().isEmpty()) {
      fail(client, KvError.HASHED_PASSWORD);
      return;
    }
    passwords.submit(
        Context.current(),
        request,
        client,
        () ->
            change(
                AccountChange.newBuilder()
                    .setSetPassword(
                        Account.newBuilder()
                            .setName(request.getName())
                            .setPassword(Passwords.hash(request.getPassword(), bcryptCost))),
                client,
                header -> AuthUserChangePasswordResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void userGrantRole(
      AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> client) {
    change(
        AccountChange.newBuilder()
            .setGrantRole(
                RoleOfUser.newBuilder().setUser(request.getUser()).setRole(request.getRole())),
        client,
        header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userRevokeRole(
      AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> client) {
    change(
        AccountChange.newBuilder()
            .setRevokeRole(
                RoleOfUser.newBuilder().setUser(request.getName()).setRole(request.getRole())),
        client,
        header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> client) {
    change(
        AccountChange.newBuilder().setAddRole(request.getName()),
        client,
        header -> AuthRoleAddResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleDelete(
      AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> client) {
    change(
        AccountChange.newBuilder().setDeleteRole(request.getRole()),
        client,
        header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleGrantPermission(
      AuthRoleGrantPermissionRequest request,
      StreamObserver<AuthRoleGrantPermissionResponse> client) {
    PermissionOfRole.Builder grant = PermissionOfRole.newBuilder().setRole(request.getName());
    if (request.hasPerm()) {
      // Field by field. Unknown ones may be nested as deep as a parser goes, and would lie deeper
      // in
      // the command and in snapshots: no member could read those.
      Permission asked = request.getPerm();
      grant.setPermission(
          Permission.newBuilder()
              .setPermTypeValue(asked.getPermTypeValue())
              .setKey(asked.getKey())
              .setRangeEnd(asked.getRangeEnd()));
    }
    change(
        AccountChange.newBuilder().setGrantPermission(grant),
        client,
        header -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleRevokePermission(
      AuthRoleRevokePermissionRequest request,
      StreamObserver<AuthRoleRevokePermissionResponse> client) {
    change(
        AccountChange.newBuilder()
            .setRevokePermission(
                PermissionOfRole.newBuilder()
                    .setRole(request.getRole())
                    .setPermission(
                        Permission.newBuilder()
                            .setKey(request.getKey())
                            .setRangeEnd(request.getRangeEnd()))),
        client,
        header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build());
  }
}
