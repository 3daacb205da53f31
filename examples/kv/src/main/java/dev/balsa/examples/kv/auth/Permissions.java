// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import dev.balsa.examples.kv.proto.Permission;
import dev.balsa.examples.kv.store.KeyRange;
import dev.balsa.examples.kv.store.KeyRanges;
import dev.balsa.examples.kv.store.Leases;

/** What a user may do with keys, by all roles together. Not changed any more once it is used. */
public final class Permissions {
  private final KeyRanges readable = new KeyRanges();
  private final KeyRanges writable = new KeyRanges();
  private final boolean isRoot;

  Permissions(boolean isRoot) {
    this.isRoot = isRoot;
  }

  /** Whether the user has the role root, which needs no permissions. */
  public boolean isRoot() {
    return isRoot;
  }

  void add(Permission.Type type, KeyRange keys) {
    switch (type) {
      case READ -> readable.add(keys);
      case WRITE -> writable.add(keys);
      case READWRITE -> {
        readable.add(keys);
        writable.add(keys);
      }
      // One of a later version, perhaps. Whatever it allows, it is nothing that is known here.
      case UNRECOGNIZED -> {}
    }
  }

  /** Whether all of these keys may be read. */
  public boolean mayRead(KeyRange keys) {
    return readable.covers(keys);
  }

  /** Whether all of these keys may be written and deleted. */
  public boolean mayWrite(KeyRange keys) {
    return writable.covers(keys);
  }

  /** Whether all keys of this lease may be read. */
  public boolean mayReadLease(long id, Leases leases) {
    return readable.coversAll(from -> leases.ceilingKey(id, from));
  }

  /** Whether all keys of this lease may be written and deleted. */
  public boolean mayWriteLease(long id, Leases leases) {
    return writable.coversAll(from -> leases.ceilingKey(id, from));
  }
}
