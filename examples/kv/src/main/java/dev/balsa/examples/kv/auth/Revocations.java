// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import dev.balsa.examples.kv.proto.Account;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.examples.kv.proto.Permission;
import dev.balsa.examples.kv.proto.PermissionOfRole;
import dev.balsa.examples.kv.proto.Role;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Decides whose rights a change of users or roles can reduce. */
@NullMarked
public final class Revocations {
  private Revocations() {}

  /**
   * Whether the change may take away something that these accounts allow the caller. It assumes
   * that the change succeeds.
   *
   * @param caller null for an anonymous one
   */
  public static boolean affects(AccountChange change, @Nullable Caller caller, Accounts accounts) {
    if (change.getEnabled()) {
      return true;
    }
    Account user = caller == null ? null : accounts.user(caller.name());
    if (!accounts.isEnabled() || user == null) {
      // The caller may do everything regardless of users and roles, or nothing.
      return false;
    }
    return switch (change.getChangeCase()) {
      case DELETE_USER -> change.getDeleteUser().equals(user.getName());
      case SET_PASSWORD -> change.getSetPassword().getName().equals(user.getName());
      case REVOKE_ROLE -> change.getRevokeRole().getUser().equals(user.getName());
      case DELETE_ROLE -> user.getRolesList().contains(change.getDeleteRole());
      case REVOKE_PERMISSION -> holds(user, change.getRevokePermission(), accounts);
      // A grant replaces the role's permission for the same keys, perhaps by a weaker one.
      case GRANT_PERMISSION -> holds(user, change.getGrantPermission(), accounts);
      case ENABLED, TOKEN_KEY, ADD_USER, ADD_ROLE, GRANT_ROLE -> false;
      // A later release wrote it.
      case CHANGE_NOT_SET -> true;
    };
  }

  /** Whether the user has that role, and the role a permission for exactly those keys. */
  private static boolean holds(Account user, PermissionOfRole named, Accounts accounts) {
    Role role = accounts.role(named.getRole());
    Permission keys = named.getPermission();
    return role != null
        && user.getRolesList().contains(named.getRole())
        && role.getKeyPermissionList().stream()
            .anyMatch(
                each ->
                    each.getKey().equals(keys.getKey())
                        && each.getRangeEnd().equals(keys.getRangeEnd()));
  }
}
