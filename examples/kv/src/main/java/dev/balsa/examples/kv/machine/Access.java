// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.auth.Accounts;
import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.auth.Permissions;
import dev.balsa.examples.kv.proto.Account;
import dev.balsa.examples.kv.proto.Compare;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.store.KeyRange;
import dev.balsa.examples.kv.store.Leases;
import java.util.List;

/**
 * What a caller may do, at one moment: that at which a write has its place in the log, or a read is
 * answered.
 */
public final class Access {
  /** That of an administrator, of a member, and of everybody while nobody is asked who he is. */
  static final Access FULL = new Access(null);

  /** Null for everything. */
  private final Permissions permissions;

  private Access(Permissions permissions) {
    this.permissions = permissions;
  }

  /**
   * What this caller may do.
   *
   * @param caller null for one who has not said who he is
   * @throws RequestException if that is nothing, whatever he asks for
   */
  public static Access of(Accounts accounts, Caller caller) throws RequestException {
    if (!accounts.isEnabled()) {
      return FULL;
    }
    if (caller == null) {
      throw new RequestException(KvError.USER_EMPTY);
    }
    Account user = accounts.user(caller.name());
    // Without the second, a token would outlive the password for which it was given, and open the
    // account of the next one who gets that name.
    if (user == null || user.getSince() != caller.since()) {
      throw new RequestException(KvError.INVALID_TOKEN);
    }
    Permissions permissions = accounts.permissions(caller.name());
    return permissions.isRoot() ? FULL : new Access(permissions);
  }

  private static void require(boolean isPermitted) throws RequestException {
    if (!isPermitted) {
      throw new RequestException(KvError.PERMISSION_DENIED);
    }
  }

  /** Whether that is everything. */
  public boolean isFull() {
    return permissions == null;
  }

  /** Makes sure that it is everything. */
  public void checkFull() throws RequestException {
    require(isFull());
  }

  /** Makes sure that all of these keys may be read. */
  public void checkRead(KeyRange keys) throws RequestException {
    require(isFull() || permissions.mayRead(keys));
  }

  /** Makes sure that this may be read. */
  public void check(RangeRequest request) throws RequestException {
    if (!isFull()) {
      checkRead(Keys.range(request.getKey(), request.getRangeEnd()));
    }
  }

  /**
   * Makes sure that this may be written.
   *
   * @param leases those that there are
   */
  void check(PutRequest request, Leases leases) throws RequestException {
    if (isFull()) {
      return;
    }
    checkWrite(KeyRange.single(request.getKey().toByteArray()), request.getPrevKv());
    if (request.getLease() != 0) {
      checkLease(request.getLease(), leases);
    }
  }

  /** Makes sure that this may be deleted. */
  void check(DeleteRangeRequest request) throws RequestException {
    if (!isFull()) {
      checkWrite(Keys.range(request.getKey(), request.getRangeEnd()), request.getPrevKv());
    }
  }

  private void checkWrite(KeyRange keys, boolean isRead) throws RequestException {
    require(permissions.mayWrite(keys) && (!isRead || permissions.mayRead(keys)));
  }

  /** Makes sure that all keys of a lease may be written: they go with it. */
  public void checkLease(long id, Leases leases) throws RequestException {
    require(isFull() || permissions.mayWriteLease(id, leases));
  }

  /** Makes sure that all keys of a lease may be read. */
  public void checkReadLease(long id, Leases leases) throws RequestException {
    require(isFull() || permissions.mayReadLease(id, leases));
  }

  /** Makes sure that each of these keys may be read. */
  public void checkRead(List<ByteString> keys) throws RequestException {
    for (ByteString key : keys) {
      checkRead(KeyRange.single(key.toByteArray()));
    }
  }

  /**
   * Makes sure that all of this may be done, whichever way it goes.
   *
   * @param leases those that there are; null if it only reads
   */
  public void check(TxnRequest request, Leases leases) throws RequestException {
    if (isFull()) {
      return;
    }
    for (Compare compare : request.getCompareList()) {
      checkRead(Keys.range(compare.getKey(), compare.getRangeEnd()));
    }
    check(request.getSuccessList(), leases);
    check(request.getFailureList(), leases);
  }

  private void check(List<RequestOp> operations, Leases leases) throws RequestException {
    for (RequestOp operation : operations) {
      switch (operation.getRequestCase()) {
        case REQUEST_RANGE -> check(operation.getRequestRange());
        case REQUEST_PUT -> check(operation.getRequestPut(), leases);
        case REQUEST_DELETE_RANGE -> check(operation.getRequestDeleteRange());
        case REQUEST_TXN -> check(operation.getRequestTxn(), leases);
        case REQUEST_NOT_SET -> {}
      }
    }
  }
}
