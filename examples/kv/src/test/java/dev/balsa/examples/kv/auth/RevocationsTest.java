// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.proto.Account;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.examples.kv.proto.Permission;
import dev.balsa.examples.kv.proto.PermissionOfRole;
import dev.balsa.examples.kv.proto.Role;
import dev.balsa.examples.kv.proto.RoleOfUser;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RevocationsTest {
  private static final Accounts OPEN =
      Accounts.NONE
          .with(
              Role.newBuilder()
                  .setName(ByteString.copyFromUtf8("reader"))
                  .addKeyPermission(ofReader("a").getPermission())
                  .build())
          .with(user("alice").addRoles("reader").build())
          .with(user("bob").build());
  private static final Accounts ENABLED = OPEN.withEnabled(true);

  private static Account.Builder user(String name) {
    return Account.newBuilder().setName(name);
  }

  private static PermissionOfRole ofReader(String key) {
    return PermissionOfRole.newBuilder()
        .setRole("reader")
        .setPermission(Permission.newBuilder().setKey(ByteString.copyFromUtf8(key)))
        .build();
  }

  private static AccountChange.Builder change() {
    return AccountChange.newBuilder();
  }

  private static List<String> affected(AccountChange.Builder change, Accounts accounts) {
    return Stream.of("anonymous", "alice", "bob")
        .filter(
            name ->
                Revocations.affects(
                    change.build(),
                    name.equals("anonymous") ? null : new Caller(name, 0),
                    accounts))
        .toList();
  }

  @Test
  void enablingAffectsEveryCaller() {
    assertThat(affected(change().setEnabled(true), OPEN))
        .containsExactly("anonymous", "alice", "bob");
  }

  @Test
  void aRevocationAffectsOnlyItsUsersAndOnlyWithAuthentication() {
    for (AccountChange.Builder change :
        List.of(
            change().setDeleteUser("alice"),
            change().setSetPassword(user("alice")),
            change().setRevokeRole(RoleOfUser.newBuilder().setUser("alice").setRole("reader")),
            change().setDeleteRole("reader"),
            change().setRevokePermission(ofReader("a")),
            change().setGrantPermission(ofReader("a")))) {
      assertThat(affected(change, ENABLED)).as("%s", change).containsExactly("alice");
      assertThat(affected(change, OPEN)).as("%s", change).isEmpty();
    }
  }

  @Test
  void anAdditionAffectsNoCaller() {
    for (AccountChange.Builder change :
        List.of(
            change().setEnabled(false),
            change().setAddUser(user("carol")),
            change().setAddRole("writer"),
            change().setGrantRole(RoleOfUser.newBuilder().setUser("bob").setRole("reader")),
            change().setGrantPermission(ofReader("b")),
            change().setTokenKey(ByteString.copyFromUtf8("key")))) {
      assertThat(affected(change, ENABLED)).as("%s", change).isEmpty();
    }
  }

  @Test
  void anUnknownChangeAffectsEveryUser() {
    assertThat(affected(change(), ENABLED)).containsExactly("alice", "bob");
  }
}
