// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.store.KeyRange;
import dev.balsa.examples.kv.store.KeyRanges;
import java.util.List;

/**
 * What one branch of a transaction writes: no key may be put twice, or put and deleted, since all
 * of it happens at one revision. The two branches of one transaction exclude each other and may
 * write the same.
 *
 * <p>There may be a hundred thousand operations in a request, and an event loop waits for this: so
 * no operation is compared with each other one.
 */
record WrittenKeys(KeyRanges puts, KeyRanges deletes) {
  private WrittenKeys() {
    this(new KeyRanges(), new KeyRanges());
  }

  /**
   * Checks both branches of a transaction.
   *
   * @throws RequestException if one of them writes a key more than once
   */
  static void check(TxnRequest request) throws RequestException {
    of(request.getSuccessList());
    of(request.getFailureList());
  }

  private static WrittenKeys of(List<RequestOp> operations) throws RequestException {
    WrittenKeys written = new WrittenKeys();
    for (RequestOp operation : operations) {
      written = written.and(of(operation));
    }
    return written;
  }

  private static WrittenKeys of(RequestOp operation) throws RequestException {
    WrittenKeys written = new WrittenKeys();
    switch (operation.getRequestCase()) {
      case REQUEST_PUT ->
          written.puts.add(KeyRange.single(operation.getRequestPut().getKey().toByteArray()));
      case REQUEST_DELETE_RANGE -> {
        var delete = operation.getRequestDeleteRange();
        written.deletes.add(Keys.range(delete.getKey(), delete.getRangeEnd()));
      }
      case REQUEST_TXN -> {
        TxnRequest nested = operation.getRequestTxn();
        return of(nested.getSuccessList()).or(of(nested.getFailureList()));
      }
      case REQUEST_RANGE, REQUEST_NOT_SET -> {}
    }
    return written;
  }

  /** What is written if both are done. */
  private WrittenKeys and(WrittenKeys other) throws RequestException {
    if (puts.intersects(other.puts)
        || puts.intersects(other.deletes)
        || deletes.intersects(other.puts)) {
      throw new RequestException(KvError.DUPLICATE_KEY);
    }
    return or(other);
  }

  /** What may be written if one of both is done. */
  private WrittenKeys or(WrittenKeys other) {
    return new WrittenKeys(
        KeyRanges.union(puts, other.puts), KeyRanges.union(deletes, other.deletes));
  }
}
