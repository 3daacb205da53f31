// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.auth.Accounts;
import dev.balsa.examples.kv.proto.Account;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.examples.kv.proto.Permission;
import dev.balsa.examples.kv.proto.PermissionOfRole;
import dev.balsa.examples.kv.proto.Role;
import dev.balsa.examples.kv.proto.RoleOfUser;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Applies what is changed of users and roles. */
final class AccountCommands {
  private static final Comparator<Permission> ORDER =
      Comparator.comparing(Permission::getKey, ByteString.unsignedLexicographicalComparator())
          .thenComparing(Permission::getRangeEnd, ByteString.unsignedLexicographicalComparator());

  /** The other half is for members and alarms. */
  private static final int MAX_BYTES = MachineSnapshot.MAX_NOTES_BYTES / 2;

  private AccountCommands() {}

  /** What the accounts become. */
  static Accounts apply(AccountChange change, Accounts accounts) throws RequestException {
    Accounts changed = change(change, accounts);
    // These two add a few bytes once, and nobody could log in without them.
    if (!change.hasEnabled() && !change.hasTokenKey()) {
      int bytes = changed.notes().getSerializedSize();
      if (bytes > MAX_BYTES && bytes > accounts.notes().getSerializedSize()) {
        throw new RequestException(KvError.ACCOUNTS_TOO_LARGE);
      }
    }
    return changed;
  }

  private static Accounts change(AccountChange change, Accounts accounts) throws RequestException {
    return switch (change.getChangeCase()) {
      case ENABLED -> enable(change.getEnabled(), accounts);
      case TOKEN_KEY ->
          accounts.tokenKey().isEmpty() ? accounts.withTokenKey(change.getTokenKey()) : accounts;
      case ADD_USER -> addUser(change.getAddUser(), accounts);
      case DELETE_USER -> {
        keepRoot(change.getDeleteUser(), accounts);
        yield accounts.withoutUser(user(change.getDeleteUser(), accounts).getName());
      }
      case SET_PASSWORD -> {
        Account login = change.getSetPassword();
        yield accounts.with(
            user(login.getName(), accounts).toBuilder()
                .setPassword(login.getPassword())
                .setSince(accounts.revision() + 1)
                .build());
      }
      case GRANT_ROLE -> grantRole(change.getGrantRole(), accounts);
      case REVOKE_ROLE -> revokeRole(change.getRevokeRole(), accounts);
      case ADD_ROLE -> addRole(change.getAddRole(), accounts);
      case DELETE_ROLE -> {
        keepRoot(change.getDeleteRole(), accounts);
        yield accounts.withoutRole(role(change.getDeleteRole(), accounts).getName().toStringUtf8());
      }
      case GRANT_PERMISSION -> grantPermission(change.getGrantPermission(), accounts);
      case REVOKE_PERMISSION -> revokePermission(change.getRevokePermission(), accounts);
      case CHANGE_NOT_SET ->
          throw new IllegalArgumentException(
              "unknown change of the accounts: this version is too old to apply it");
    };
  }

  private static Account user(String name, Accounts accounts) throws RequestException {
    Account user = accounts.user(name);
    if (user == null) {
      throw new RequestException(KvError.USER_NOT_FOUND);
    }
    return user;
  }

  private static Role role(String name, Accounts accounts) throws RequestException {
    Role role = accounts.role(name);
    if (role == null) {
      throw new RequestException(KvError.ROLE_NOT_FOUND);
    }
    return role;
  }

  /** Without root nobody could change anything any more. */
  private static void keepRoot(String name, Accounts accounts) throws RequestException {
    if (accounts.isEnabled() && name.equals(Accounts.ROOT)) {
      throw new RequestException(KvError.INVALID_AUTH_MANAGEMENT);
    }
  }

  private static Accounts enable(boolean enabled, Accounts accounts) throws RequestException {
    if (enabled == accounts.isEnabled()) {
      return accounts;
    }
    if (enabled) {
      Account root = accounts.user(Accounts.ROOT);
      if (root == null) {
        throw new RequestException(KvError.NO_ROOT_USER);
      }
      if (!root.getRolesList().contains(Accounts.ROOT)) {
        throw new RequestException(KvError.NO_ROOT_ROLE);
      }
    }
    return accounts.withEnabled(enabled);
  }

  private static Accounts addUser(Account user, Accounts accounts) throws RequestException {
    if (user.getName().isEmpty()) {
      throw new RequestException(KvError.USER_EMPTY);
    }
    if (accounts.user(user.getName()) != null) {
      throw new RequestException(KvError.USER_EXISTS);
    }
    return accounts.with(user.toBuilder().setSince(accounts.revision() + 1).build());
  }

  private static Accounts grantRole(RoleOfUser grant, Accounts accounts) throws RequestException {
    Account user = user(grant.getUser(), accounts);
    if (!grant.getRole().equals(Accounts.ROOT)) {
      role(grant.getRole(), accounts);
    }
    if (user.getRolesList().contains(grant.getRole())) {
      return accounts;
    }
    List<String> roles = new ArrayList<>(user.getRolesList());
    roles.add(grant.getRole());
    roles.sort(null);
    return accounts.with(user.toBuilder().clearRoles().addAllRoles(roles).build());
  }

  private static Accounts revokeRole(RoleOfUser grant, Accounts accounts) throws RequestException {
    if (grant.getUser().equals(Accounts.ROOT)) {
      keepRoot(grant.getRole(), accounts);
    }
    Account user = user(grant.getUser(), accounts);
    if (!user.getRolesList().contains(grant.getRole())) {
      throw new RequestException(KvError.ROLE_NOT_GRANTED);
    }
    return accounts.with(Accounts.withoutRole(user, grant.getRole()));
  }

  private static Accounts addRole(String name, Accounts accounts) throws RequestException {
    if (name.isEmpty()) {
      throw new RequestException(KvError.ROLE_EMPTY);
    }
    if (accounts.role(name) != null) {
      throw new RequestException(KvError.ROLE_EXISTS);
    }
    return accounts.with(Role.newBuilder().setName(ByteString.copyFromUtf8(name)).build());
  }

  private static Accounts grantPermission(PermissionOfRole grant, Accounts accounts)
      throws RequestException {
    if (!grant.hasPermission()) {
      throw new RequestException(KvError.PERMISSION_NOT_GIVEN);
    }
    Role role = role(grant.getRole(), accounts);
    List<Permission> permissions = others(role, grant.getPermission());
    permissions.add(grant.getPermission());
    permissions.sort(ORDER);
    return accounts.with(with(role, permissions));
  }

  private static Accounts revokePermission(PermissionOfRole revoked, Accounts accounts)
      throws RequestException {
    Role role = role(revoked.getRole(), accounts);
    List<Permission> left = others(role, revoked.getPermission());
    if (left.size() == role.getKeyPermissionCount()) {
      throw new RequestException(KvError.PERMISSION_NOT_GRANTED);
    }
    return accounts.with(with(role, left));
  }

  /** A role's permissions but for the one for that range. */
  private static List<Permission> others(Role role, Permission range) {
    List<Permission> others = new ArrayList<>(role.getKeyPermissionList());
    others.removeIf(each -> ORDER.compare(each, range) == 0);
    return others;
  }

  private static Role with(Role role, List<Permission> permissions) {
    return role.toBuilder().clearKeyPermission().addAllKeyPermission(permissions).build();
  }
}
