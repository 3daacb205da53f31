// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.store.State;
import dev.balsa.raft.checker.Model.Step;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * The specification of keys, leases, one lock and one user's access, as an immutable state. It has
 * no log and no snapshots.
 */
record ServiceModel(
    long revision, long compactRevision, Map<String, StoredKey> keys, Leases leases, Auth auth) {
  static final String LOCK = "lock";
  static final long TTL_SECONDS = 40;

  static final ServiceModel INITIAL =
      new ServiceModel(
          State.FIRST_REVISION,
          0,
          Map.of(),
          new Leases(Map.of(), 0),
          new Auth(false, false, false, "first"));

  record StoredKey(String value, long createRevision, long modRevision, long lease) {}

  /**
   * The leases that exist.
   *
   * @param generations by lease id, the number of the grant or renewal from which its TTL counts
   * @param last the highest such number so far
   */
  record Leases(Map<Long, Long> generations, long last) {}

  /** Authentication, and the password and permission of the one user besides root. */
  record Auth(boolean isEnabled, boolean hasTokenKey, boolean isPermitted, String password) {
    /** Why a caller who logged in with this password is refused; null if it is not. */
    KvError refusal(String used) {
      if (!isEnabled) {
        return null;
      }
      if (!password.equals(used)) {
        return KvError.INVALID_TOKEN;
      }
      return isPermitted ? null : KvError.PERMISSION_DENIED;
    }

    /** The same for a token, whose signature a member can verify only with the key. */
    KvError tokenRefusal(String used) {
      return isEnabled && !hasTokenKey ? KvError.INVALID_TOKEN : refusal(used);
    }
  }

  /** An operation's result; {@code error} is null if it succeeded. */
  record Reply(long revision, KvError error) {}

  sealed interface Op {}

  record Put(String key, String value, long lease) implements Op {}

  /** A put by the user, who logged in with this password. */
  record UserPut(String key, String value, String password) implements Op {}

  /** A read with the token that was issued for this password. */
  record UserRead(String password) implements Op {}

  record Delete(String key) implements Op {}

  record Compact(long revision) implements Op {}

  record Grant(long lease) implements Op {}

  record Renew(long lease) implements Op {}

  record Revoke(long lease) implements Op {}

  /** A member's clock says that this generation of the lease has expired. */
  record Expire(long lease, long generation) implements Op {}

  /** Joins the lock's queue. */
  record Lock(long lease) implements Op {}

  record Enable(boolean isEnabled) implements Op {}

  record Permit(boolean isPermitted) implements Op {}

  record SetPassword(String password) implements Op {}

  record SetTokenKey() implements Op {}

  static String lockKey(long lease) {
    return LOCK + "/" + Long.toHexString(lease);
  }

  /** The key at the head of the lock's queue, null if it is empty. */
  StoredKey holder() {
    return keys.entrySet().stream()
        .filter(key -> key.getKey().startsWith(LOCK))
        .map(Map.Entry::getValue)
        .min(Comparator.comparingLong(StoredKey::createRevision))
        .orElse(null);
  }

  Step<ServiceModel, Reply> step(Op op) {
    return switch (op) {
      case Put put -> put(put.key, put.value, put.lease);
      case UserPut put -> {
        KvError refusal = auth.refusal(put.password);
        yield refusal == null ? put(put.key, put.value, 0) : reply(refusal);
      }
      case UserRead read -> reply(auth.tokenRefusal(read.password));
      case Lock lock -> {
        String key = lockKey(lock.lease);
        yield keys.containsKey(key) ? reply(null) : put(key, "", lock.lease);
      }
      case Delete delete -> {
        Map<String, StoredKey> left = new HashMap<>(keys);
        left.remove(delete.key);
        yield with(left, leases);
      }
      case Compact compact -> compact(compact.revision);
      case Grant grant -> exists(grant.lease) ? reply(KvError.LEASE_EXISTS) : renew(grant.lease);
      case Renew renew -> exists(renew.lease) ? renew(renew.lease) : reply(null);
      case Revoke revoke ->
          exists(revoke.lease) ? revoke(revoke.lease) : reply(KvError.LEASE_NOT_FOUND);
      case Expire expire -> {
        boolean isCurrent = leases.generations.getOrDefault(expire.lease, 0L) == expire.generation;
        yield isCurrent ? revoke(expire.lease) : reply(null);
      }
      default -> changeAuth(op);
    };
  }

  private Step<ServiceModel, Reply> changeAuth(Op op) {
    if (op instanceof Permit permit && !permit.isPermitted && !auth.isPermitted) {
      return reply(KvError.PERMISSION_NOT_GRANTED);
    }
    // Disabling authentication voids all tokens.
    boolean dropsKey = auth.isEnabled && op.equals(new Enable(false));
    Auth changed =
        new Auth(
            op instanceof Enable enable ? enable.isEnabled : auth.isEnabled,
            op instanceof SetTokenKey || (auth.hasTokenKey && !dropsKey),
            op instanceof Permit permit ? permit.isPermitted : auth.isPermitted,
            op instanceof SetPassword set ? set.password : auth.password);
    return new ServiceModel(revision, compactRevision, keys, leases, changed).reply(null);
  }

  private Step<ServiceModel, Reply> put(String key, String value, long lease) {
    if (lease != 0 && !exists(lease)) {
      return reply(KvError.LEASE_NOT_FOUND);
    }
    long created = keys.containsKey(key) ? keys.get(key).createRevision : revision + 1;
    Map<String, StoredKey> written = new HashMap<>(keys);
    written.put(key, new StoredKey(value, created, revision + 1, lease));
    return with(written, leases);
  }

  private Step<ServiceModel, Reply> compact(long upTo) {
    if (upTo > revision) {
      return reply(KvError.FUTURE_REVISION);
    }
    return upTo <= compactRevision
        ? reply(KvError.COMPACTED)
        : new ServiceModel(revision, upTo, keys, leases, auth).reply(null);
  }

  private boolean exists(long lease) {
    return leases.generations.containsKey(lease);
  }

  private Step<ServiceModel, Reply> renew(long lease) {
    Map<Long, Long> generations = new HashMap<>(leases.generations);
    generations.put(lease, leases.last + 1);
    return with(keys, new Leases(generations, leases.last + 1));
  }

  private Step<ServiceModel, Reply> revoke(long lease) {
    Map<Long, Long> generations = new HashMap<>(leases.generations);
    generations.remove(lease);
    Map<String, StoredKey> left = new HashMap<>(keys);
    left.values().removeIf(key -> key.lease == lease);
    return with(left, new Leases(generations, leases.last));
  }

  /** Only a change of keys makes a revision. */
  private Step<ServiceModel, Reply> with(Map<String, StoredKey> newKeys, Leases newLeases) {
    long next = newKeys.equals(keys) ? revision : revision + 1;
    return new ServiceModel(next, compactRevision, newKeys, newLeases, auth).reply(null);
  }

  private Step<ServiceModel, Reply> reply(KvError error) {
    return new Step<>(this, new Reply(revision, error));
  }
}
