// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.proto.Account;
import dev.balsa.examples.kv.proto.AccountNotes;
import dev.balsa.examples.kv.proto.Permission;
import dev.balsa.examples.kv.proto.Role;
import dev.balsa.examples.kv.store.KeyRange;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** Who may use the store, and for what. Immutable: each change makes others. */
public final class Accounts {
  /** The user without whom nobody can be asked for, and the role that may do everything. */
  public static final String ROOT = "root";

  /** Nobody. */
  public static final Accounts NONE =
      new Accounts(false, 1, ByteString.EMPTY, new TreeMap<>(), new TreeMap<>());

  private final boolean isEnabled;
  private final long revision;
  private final ByteString tokenKey;
  private final SortedMap<String, Account> users;
  private final SortedMap<String, Role> roles;

  /** By the names of users, as soon as somebody wants to know. */
  private final Map<String, Permissions> permissions = new ConcurrentHashMap<>();

  private Accounts(
      boolean isEnabled,
      long revision,
      ByteString tokenKey,
      SortedMap<String, Account> users,
      SortedMap<String, Role> roles) {
    this.isEnabled = isEnabled;
    this.revision = revision;
    this.tokenKey = tokenKey;
    this.users = users;
    this.roles = roles;
  }

  /** What a snapshot has kept. */
  public static Accounts of(AccountNotes notes) {
    if (notes.equals(AccountNotes.getDefaultInstance())) {
      return NONE;
    }
    SortedMap<String, Account> users = new TreeMap<>();
    notes.getUsersList().forEach(user -> users.put(user.getName(), user));
    SortedMap<String, Role> roles = new TreeMap<>();
    notes.getRolesList().forEach(role -> roles.put(role.getName().toStringUtf8(), role));
    return new Accounts(notes.getEnabled(), notes.getRevision(), notes.getTokenKey(), users, roles);
  }

  /** For a snapshot. */
  public AccountNotes notes() {
    return AccountNotes.newBuilder()
        .setEnabled(isEnabled)
        .setRevision(revision)
        .setTokenKey(tokenKey)
        .addAllUsers(users.values())
        .addAllRoles(roles.values())
        .build();
  }

  /** Whether whoever asks for something has to be a user who may have it. */
  public boolean isEnabled() {
    return isEnabled;
  }

  /** Grows with each change. */
  public long revision() {
    return revision;
  }

  /** With it members sign {@link Tokens}; empty until one is needed. */
  public ByteString tokenKey() {
    return tokenKey;
  }

  /** All users, by name. */
  public Collection<Account> users() {
    return Collections.unmodifiableCollection(users.values());
  }

  /** All roles, by name. */
  public Collection<Role> roles() {
    return Collections.unmodifiableCollection(roles.values());
  }

  /** The user of this name, null if there is none. */
  public Account user(String name) {
    return users.get(name);
  }

  /** The role of this name, null if there is none. */
  public Role role(String name) {
    return roles.get(name);
  }

  /** What this user may do with keys, but for one with the role of root, who may do everything. */
  public Permissions permissions(String user) {
    return permissions.computeIfAbsent(user, this::allOf);
  }

  private Permissions allOf(String user) {
    Permissions all = new Permissions(users.get(user).getRolesList().contains(ROOT));
    if (all.isRoot()) {
      return all;
    }
    for (String role : users.get(user).getRolesList()) {
      for (Permission each : roles.get(role).getKeyPermissionList()) {
        KeyRange keys = KeyRange.of(each.getKey().toByteArray(), each.getRangeEnd().toByteArray());
        all.add(each.getPermType(), keys);
      }
    }
    return all;
  }

  // ---------------------------------------------------------------- changes

  /** With users being asked for, or not: then all tokens are void. */
  public Accounts withEnabled(boolean enabled) {
    return new Accounts(enabled, revision + 1, enabled ? tokenKey : ByteString.EMPTY, users, roles);
  }

  /** With a key for tokens. Nobody's rights change. */
  public Accounts withTokenKey(ByteString key) {
    return new Accounts(isEnabled, revision, key, users, roles);
  }

  /** With this user, in place of one of the same name. */
  public Accounts with(Account user) {
    SortedMap<String, Account> changed = new TreeMap<>(users);
    changed.put(user.getName(), user);
    return new Accounts(isEnabled, revision + 1, tokenKey, changed, roles);
  }

  /** Without this user. */
  public Accounts withoutUser(String name) {
    SortedMap<String, Account> changed = new TreeMap<>(users);
    changed.remove(name);
    return new Accounts(isEnabled, revision + 1, tokenKey, changed, roles);
  }

  /** With this role, in place of one of the same name. */
  public Accounts with(Role role) {
    SortedMap<String, Role> changed = new TreeMap<>(roles);
    changed.put(role.getName().toStringUtf8(), role);
    return new Accounts(isEnabled, revision + 1, tokenKey, users, changed);
  }

  /** Without this role, which all users lose. */
  public Accounts withoutRole(String name) {
    SortedMap<String, Account> others = new TreeMap<>(users);
    others.replaceAll((user, account) -> withoutRole(account, name));
    SortedMap<String, Role> changed = new TreeMap<>(roles);
    changed.remove(name);
    return new Accounts(isEnabled, revision + 1, tokenKey, others, changed);
  }

  /** The same user without this role. */
  public static Account withoutRole(Account user, String role) {
    if (!user.getRolesList().contains(role)) {
      return user;
    }
    return user.toBuilder()
        .clearRoles()
        .addAllRoles(user.getRolesList().stream().filter(each -> !each.equals(role)).toList())
        .build();
  }
}
