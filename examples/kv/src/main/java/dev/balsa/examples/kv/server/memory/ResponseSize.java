// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.memory;

import dev.balsa.examples.kv.machine.Keys;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.store.KeyVersion;
import dev.balsa.examples.kv.store.State;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Estimates how large a response will be, before it is built. */
@NullMarked
public final class ResponseSize {
  /** Not "too many requests", which tells a client that it may send the request again. */
  public static final Status DROPPED =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "etcdserver: the request was executed, but the member has no memory for its response");

  /** Tags, lengths, revisions and the lease of one key, typically. */
  private static final int BYTES_PER_KEY = 24;

  private ResponseSize() {}

  public static Status tooLarge(long size, long limit, String unit) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "etcdserver: response is too large ("
            + size
            + " vs. "
            + limit
            + " "
            + unit
            + "); ask for fewer keys at a time, or give the member more memory");
  }

  /** The encoded size of a result, approximately. */
  public static long bytes(Result result) {
    return switch (result) {
      case Result.Range range -> bytes(range.kvs(), !range.keysOnly());
      case Result.DeleteRange delete -> bytes(delete.previous(), true);
      case Result.Put put when put.previous() != null -> bytes(List.of(put.previous()), true);
      case Result.Txn txn -> txn.results().stream().mapToLong(ResponseSize::bytes).sum();
      default -> 0;
    };
  }

  private static long bytes(List<KeyVersion> kvs, boolean withValues) {
    long bytes = 0;
    for (KeyVersion kv : kvs) {
      bytes += BYTES_PER_KEY + kv.key().length + (withValues ? kv.value().length : 0);
    }
    return bytes;
  }

  /** The keys in the result of a read. */
  public static long keys(Result result) {
    if (result instanceof Result.Txn txn) {
      return txn.results().stream().mapToLong(ResponseSize::keys).sum();
    }
    return result instanceof Result.Range range ? range.kvs().size() : 0;
  }

  /** At most how many keys the ranges of a transaction collect in this state. Takes no scan. */
  public static long keys(TxnRequest request, State state) {
    return keys(request, state, puts(request));
  }

  public static long keys(DeleteRangeRequest request, State state) {
    return request.getPrevKv() && !request.getRangeEnd().isEmpty()
        ? state.count(Keys.range(request.getKey(), request.getRangeEnd()), state.revision())
        : 0;
  }

  private static long puts(TxnRequest request) {
    return Math.max(puts(request.getSuccessList()), puts(request.getFailureList()));
  }

  private static long puts(List<RequestOp> branch) {
    long puts = 0;
    for (RequestOp operation : branch) {
      if (operation.hasRequestTxn()) {
        puts += puts(operation.getRequestTxn());
      } else if (operation.hasRequestPut()) {
        puts++;
      }
    }
    return puts;
  }

  /** Each range may also find the keys that the transaction itself puts. */
  private static long keys(TxnRequest request, State state, long puts) {
    return Math.max(
        keys(request.getSuccessList(), state, puts), keys(request.getFailureList(), state, puts));
  }

  private static long keys(List<RequestOp> branch, State state, long puts) {
    long keys = 0;
    for (RequestOp operation : branch) {
      keys +=
          switch (operation.getRequestCase()) {
            case REQUEST_RANGE -> keys(operation.getRequestRange(), state, puts);
            case REQUEST_DELETE_RANGE -> keys(operation.getRequestDeleteRange(), state);
            case REQUEST_TXN -> keys(operation.getRequestTxn(), state, puts);
            case REQUEST_PUT, REQUEST_NOT_SET -> 0;
          };
    }
    return keys;
  }

  private static long keys(RangeRequest request, State state, long puts) {
    if (request.getRangeEnd().isEmpty() || request.getCountOnly()) {
      return 0;
    }
    long keys =
        puts + state.count(Keys.range(request.getKey(), request.getRangeEnd()), state.revision());
    if (request.getRevision() > 0) {
      // Any write since then may have deleted a key of the range.
      keys += state.log().size() - state.log().positionOf(request.getRevision());
    }
    return request.getLimit() > 0 ? Math.min(keys, request.getLimit()) : keys;
  }
}
