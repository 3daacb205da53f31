// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static dev.balsa.examples.kv.server.ServiceContext.answer;
import static dev.balsa.examples.kv.server.ServiceContext.fail;

import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.RangeQuery;
import dev.balsa.examples.kv.machine.RequestChecks;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.machine.Transaction;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.CompactionResponse;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.DeleteRangeResponse;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.PutResponse;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.proto.TxnResponse;
import dev.balsa.examples.kv.store.State;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;

/**
 * Keys: reads from this member's state, writes through the log.
 *
 * <p><b>Threads.</b> Called by event loops, which it never holds up; replies leave from the apply
 * worker, many at a time, so that one flush takes them all.
 */
final class KvService extends KVGrpc.KVImplBase {
  /** The largest command, in bytes: etcd's default for requests. */
  static final int MAX_REQUEST_BYTES = 3 << 19;

  /** A read that looks at more keys than this goes to the background. */
  static final long MAX_QUICK_KEYS = 1_000;

  /** An answer with more bytes of values than this is put together there. */
  private static final long MAX_QUICK_BYTES = 1 << 20;

  private final ServiceContext context;

  KvService(ServiceContext context) {
    this.context = context;
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> client) {
    Caller caller;
    try {
      RequestChecks.check(request);
      caller = context.callers().current();
    } catch (RequestException e) {
      fail(client, e.error());
      return;
    }
    if (request.getSerializable()) {
      answerRange(caller, request, client);
    } else {
      context.whenFresh(client, () -> answerRange(caller, request, client));
    }
  }

  private void answerRange(
      Caller caller, RangeRequest request, StreamObserver<RangeResponse> client) {
    State state = context.machine().state();
    answerRead(
        RangeQuery.cost(request, state),
        () -> {
          context.access(caller).check(request);
          return RangeQuery.run(request, state);
        },
        result -> Replies.range(result, context.header(result.revision())),
        client);
  }

  /** Something to be read from a state. */
  private interface Read<R extends Result> {
    R take() throws RequestException;
  }

  /**
   * Answers with what is read, and goes to the background for it if it would hold up others here:
   * to look at many keys, or to copy many bytes.
   */
  private <R extends Result, T> void answerRead(
      long cost, Read<R> read, Function<R, T> reply, StreamObserver<T> client) {
    if (cost > MAX_QUICK_KEYS) {
      context.inBackground(client, () -> answerNow(Long.MAX_VALUE, read, reply, client));
    } else {
      answerNow(MAX_QUICK_BYTES, read, reply, client);
    }
  }

  private <R extends Result, T> void answerNow(
      long maxBytes, Read<R> read, Function<R, T> reply, StreamObserver<T> client) {
    try {
      R result = read.take();
      if (result.valueBytes() > maxBytes) {
        context.inBackground(client, () -> answer(client, reply.apply(result)));
      } else {
        answer(client, reply.apply(result));
      }
    } catch (RequestException e) {
      fail(client, e.error());
    }
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> client) {
    try {
      RequestChecks.check(request);
      byte[] command = checkSize(Command.of(request));
      context.quota().check();
      context.propose(
          command,
          client,
          result -> Replies.put((Result.Put) result, context.header(result.revision())));
    } catch (RequestException e) {
      fail(client, e.error());
    }
  }

  @Override
  public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> client) {
    try {
      RequestChecks.check(request);
      context.propose(
          checkSize(Command.of(request)),
          client,
          result ->
              Replies.deleteRange((Result.DeleteRange) result, context.header(result.revision())));
    } catch (RequestException e) {
      fail(client, e.error());
    }
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> client) {
    try {
      RequestChecks.check(request);
      if (Transaction.isReadOnly(request)) {
        read(request, client);
        return;
      }
      byte[] command = checkSize(Command.of(request));
      if (Transaction.mayPut(request)) {
        context.quota().check();
      }
      context.propose(
          command,
          client,
          result -> Replies.txn((Result.Txn) result, context.header(result.revision())));
    } catch (RequestException e) {
      fail(client, e.error());
    }
  }

  private void read(TxnRequest request, StreamObserver<TxnResponse> client)
      throws RequestException {
    Caller caller = context.callers().current();
    if (Transaction.isSerializable(request)) {
      answerTxn(caller, request, client);
    } else {
      context.whenFresh(client, () -> answerTxn(caller, request, client));
    }
  }

  private void answerTxn(Caller caller, TxnRequest request, StreamObserver<TxnResponse> client) {
    State state = context.machine().state();
    answerRead(
        Transaction.cost(request, state),
        () -> {
          context.access(caller).check(request, null);
          return Transaction.read(request, state);
        },
        result -> Replies.txn(result, context.header(result.revision())),
        client);
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> client) {
    context.proposeThen(
        Command.of(request),
        client,
        result -> {
          if (request.getPhysical()) {
            context.cleaner().whenClean(() -> answerCompact(result, client));
          } else {
            answerCompact(result, client);
          }
        });
  }

  private void answerCompact(Result result, StreamObserver<CompactionResponse> client) {
    answer(
        client,
        CompactionResponse.newBuilder().setHeader(context.header(result.revision())).build());
  }

  static byte[] checkSize(byte[] command) throws RequestException {
    if (command.length > MAX_REQUEST_BYTES) {
      throw new RequestException(KvError.REQUEST_TOO_LARGE);
    }
    return command;
  }
}
