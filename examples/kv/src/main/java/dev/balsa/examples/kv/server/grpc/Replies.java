// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import dev.balsa.examples.kv.machine.KeyValues;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.DeleteRangeResponse;
import dev.balsa.examples.kv.proto.PutResponse;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.proto.ResponseHeader;
import dev.balsa.examples.kv.proto.ResponseOp;
import dev.balsa.examples.kv.proto.TxnResponse;
import dev.balsa.examples.kv.store.KeyVersion;

/** Turns results into the messages that clients get. */
final class Replies {
  private Replies() {}

  static RangeResponse range(Result.Range result, ResponseHeader header) {
    return keys(result).setHeader(header).setMore(result.more()).setCount(result.count()).build();
  }

  static RangeResponse.Builder keys(Result.Range result) {
    RangeResponse.Builder reply = RangeResponse.newBuilder();
    for (KeyVersion version : result.kvs()) {
      reply.addKvs(KeyValues.of(version, !result.keysOnly()));
    }
    return reply;
  }

  static PutResponse put(Result.Put result, ResponseHeader header) {
    PutResponse.Builder reply = PutResponse.newBuilder().setHeader(header);
    if (result.previous() != null) {
      reply.setPrevKv(KeyValues.of(result.previous(), true));
    }
    return reply.build();
  }

  static DeleteRangeResponse deleteRange(Result.DeleteRange result, ResponseHeader header) {
    DeleteRangeResponse.Builder reply =
        DeleteRangeResponse.newBuilder().setHeader(header).setDeleted(result.deleted());
    for (KeyVersion version : result.previous()) {
      reply.addPrevKvs(KeyValues.of(version, true));
    }
    return reply.build();
  }

  static TxnResponse txn(Result.Txn result, ResponseHeader header) {
    TxnResponse.Builder reply =
        TxnResponse.newBuilder().setHeader(header).setSucceeded(result.succeeded());
    for (Result inner : result.results()) {
      reply.addResponses(operation(inner));
    }
    return reply.build();
  }

  /** Within a transaction a header has the revision alone, a nested transaction's not even that. */
  private static ResponseOp operation(Result result) {
    ResponseOp.Builder reply = ResponseOp.newBuilder();
    ResponseHeader header = ResponseHeader.newBuilder().setRevision(result.revision()).build();
    if (result instanceof Result.Range range) {
      reply.setResponseRange(range(range, header));
    } else if (result instanceof Result.Put put) {
      reply.setResponsePut(put(put, header));
    } else if (result instanceof Result.DeleteRange delete) {
      reply.setResponseDeleteRange(deleteRange(delete, header));
    } else if (result instanceof Result.Txn txn) {
      reply.setResponseTxn(txn(txn, ResponseHeader.getDefaultInstance()));
    } else {
      throw new IllegalArgumentException("not the result of an operation: " + result);
    }
    return reply.build();
  }
}
