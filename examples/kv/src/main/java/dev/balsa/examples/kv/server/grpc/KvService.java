// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static dev.balsa.examples.kv.server.request.ServiceContext.answer;
import static dev.balsa.examples.kv.server.request.ServiceContext.fail;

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
import dev.balsa.examples.kv.proto.RangeStreamResponse;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.proto.TxnResponse;
import dev.balsa.examples.kv.server.memory.CallBudget;
import dev.balsa.examples.kv.server.memory.OutboundMeter;
import dev.balsa.examples.kv.server.memory.ResponseSize;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.examples.kv.settings.Limits;
import dev.balsa.examples.kv.store.State;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;

/**
 * Keys: reads from this member's state, writes through the log.
 *
 * <p><b>Threads.</b> Called by event loops, which it never holds up; replies leave from the apply
 * worker, many at a time, so that one flush takes them all.
 */
public final class KvService extends KVGrpc.KVImplBase {
  /** The largest command, in bytes: etcd's default for requests. */
  static final int MAX_REQUEST_BYTES = Limits.DEFAULTS.maxRequestBytes();

  /** A read that looks at more keys than this goes to the background. */
  public static final long MAX_QUICK_KEYS = 1_000;

  /** An answer with more bytes of values than this is put together there. */
  private static final long MAX_QUICK_BYTES = 1 << 20;

  /** A key in a result is a reference in a list, far smaller than a key in a response. */
  private static final int BYTES_PER_COLLECTED_KEY = 8;

  private static final int COLLECTED_PER_SENT = 8;

  /** Protobuf computes sizes as ints, which overflow at 2 GiB. */
  private static final long MAX_WRITE_RESPONSE_BYTES = 3L << 29;

  private final ServiceContext context;

  public KvService(ServiceContext context) {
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
    Read<Result.Range, RangeResponse> read =
        new Read<>(client) {
          @Override
          long cost(State state) {
            return RangeQuery.cost(request, state);
          }

          @Override
          Result.Range take(State state) throws RequestException {
            context.access(caller).check(request);
            return RangeQuery.run(request, state);
          }

          @Override
          RangeResponse reply(Result.Range result) {
            return Replies.range(result, context.header(result.revision()));
          }
        };
    read.start(request.getSerializable());
  }

  @Override
  public void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> client) {
    RangeStream.serve(context, request, (ServerCallStreamObserver<RangeStreamResponse>) client);
  }

  /**
   * A read. It goes to the background if it would hold up others here: to look at many keys, or to
   * copy many bytes. If there is no memory for its response, it waits without keeping its result,
   * and then reads a newer state.
   */
  private abstract class Read<R extends Result, T> {
    private final StreamObserver<T> client;
    private final CallBudget budget = CallBudget.current();

    Read(StreamObserver<T> client) {
      this.client = client;
    }

    /** How many keys it looks at, about. */
    abstract long cost(State state);

    /** At most how many keys it collects, if that can be more than the store has; otherwise 0. */
    long collected(State state) {
      return 0;
    }

    abstract R take(State state) throws RequestException;

    abstract T reply(R result);

    void start(boolean isSerializable) {
      if (isSerializable) {
        run();
      } else {
        context.whenFresh(client, this::run);
      }
    }

    private void run() {
      State state = context.machine().state();
      if (!hasFewKeys(collected(state), COLLECTED_PER_SENT * budget.maxResponseKeys(), client)) {
        return;
      }
      if (cost(state) > MAX_QUICK_KEYS) {
        context.inBackground(client, () -> answerFrom(state, Long.MAX_VALUE));
      } else {
        answerFrom(state, MAX_QUICK_BYTES);
      }
    }

    private void answerFrom(State state, long maxQuickBytes) {
      R result;
      try {
        result = take(state);
      } catch (RequestException e) {
        fail(client, e.error());
        return;
      }
      if (!hasFewKeys(ResponseSize.keys(result), budget.maxResponseKeys(), client)) {
        return;
      }
      long bytes = ResponseSize.bytes(result);
      if (bytes > OutboundMeter.SMALL_MESSAGE_BYTES / 2 && !budget.tryReserveResponse(bytes)) {
        budget.whenReserved(bytes, this::run);
        return;
      }
      context.machine().operations().count(result);
      if (bytes > maxQuickBytes) {
        context.inBackground(client, () -> answer(client, reply(result)));
      } else {
        answer(client, reply(result));
      }
    }
  }

  /** Fails the call if there are too many. */
  private static boolean hasFewKeys(long keys, long limit, StreamObserver<?> client) {
    if (keys > limit) {
      client.onError(ResponseSize.tooLarge(keys, limit, "keys").asException());
    }
    return keys <= limit;
  }

  /**
   * Proposes a write whose result has up to so many keys. They are checked and charged now, because
   * applying cannot be refused.
   */
  private <T> void write(
      byte[] command, long keys, StreamObserver<T> client, Function<Result, T> reply)
      throws RequestException {
    CallBudget budget = CallBudget.current();
    if (!hasFewKeys(keys, budget.maxResponseKeys(), client)) {
      return;
    }
    if (keys > 0 && !budget.tryHold(keys * BYTES_PER_COLLECTED_KEY)) {
      throw new RequestException(KvError.TOO_MANY_REQUESTS);
    }
    context.proposeThen(
        command,
        client,
        result -> {
          if (ResponseSize.bytes(result) > MAX_WRITE_RESPONSE_BYTES) {
            client.onError(ResponseSize.DROPPED.asException());
          } else {
            answer(client, reply.apply(result));
          }
        });
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> client) {
    try {
      RequestChecks.check(request);
      byte[] command = checkSize(context, Command.of(request));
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
      write(
          checkSize(context, Command.of(request)),
          ResponseSize.keys(request, context.machine().state()),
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
      RequestChecks.check(request, context.limits().maxTxnOps());
      if (Transaction.isReadOnly(request)) {
        read(request, client);
        return;
      }
      byte[] command = checkSize(context, Command.of(request));
      if (Transaction.mayPut(request)) {
        context.quota().check();
      }
      write(
          command,
          ResponseSize.keys(request, context.machine().state()),
          client,
          result -> Replies.txn((Result.Txn) result, context.header(result.revision())));
    } catch (RequestException e) {
      fail(client, e.error());
    }
  }

  private void read(TxnRequest request, StreamObserver<TxnResponse> client)
      throws RequestException {
    Caller caller = context.callers().current();
    Read<Result.Txn, TxnResponse> read =
        new Read<>(client) {
          @Override
          long cost(State state) {
            return Transaction.cost(request, state);
          }

          @Override
          long collected(State state) {
            return ResponseSize.keys(request, state);
          }

          @Override
          Result.Txn take(State state) throws RequestException {
            context.access(caller).check(request, null);
            return Transaction.read(request, state);
          }

          @Override
          TxnResponse reply(Result.Txn result) {
            return Replies.txn(result, context.header(result.revision()));
          }
        };
    read.start(Transaction.isSerializable(request));
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> client) {
    Context call = Context.current();
    context.withFreshAccess(
        client,
        access -> {
          // Not in apply, where any user's Compact must go on succeeding: logs contain such.
          access.checkFull();
          call.run(() -> proposeCompact(request, client));
        });
  }

  private void proposeCompact(
      CompactionRequest request, StreamObserver<CompactionResponse> client) {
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

  /** Returns the command, unless it is larger than this member may propose. */
  public static byte[] checkSize(ServiceContext context, byte[] command) throws RequestException {
    if (command.length > context.limits().maxRequestBytes()) {
      throw new RequestException(KvError.REQUEST_TOO_LARGE);
    }
    return command;
  }
}
