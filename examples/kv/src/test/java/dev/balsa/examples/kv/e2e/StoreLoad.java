// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.pause;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.proto.Compare;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.DeleteRangeResponse;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.KeyValue;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.proto.TxnResponse;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Delete;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Found;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Get;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Input;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Output;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Put;
import dev.balsa.raft.checker.model.RevisionedKeyValue.PutIf;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Version;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Written;
import dev.balsa.raft.checker.support.Recorder;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Clients that read and write a few keys on all members, one call after the other, and write down
 * what they asked and were told. A call that fails is not repeated; the next one goes to another
 * member.
 */
final class StoreLoad implements AutoCloseable {
  /** Written together, always with the same value; the history has it as one key. */
  static final String PAIR = "pair";

  private static final String[] KEYS = {"a", "b", "c", PAIR};
  private static final int CLIENTS = 4;
  private static final long PACE_MILLIS = 8;
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private final Cluster cluster;
  private final Recorder<Input<String, String>, Output<String>> recorder = new Recorder<>();
  private final AtomicInteger answered = new AtomicInteger();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean stopping;

  private StoreLoad(Cluster cluster) {
    this.cluster = cluster;
    for (int i = 0; i < CLIENTS; i++) {
      int client = i;
      threads.add(new Thread(() -> run(client), "store-load-" + i));
    }
  }

  static StoreLoad start(Cluster cluster) {
    StoreLoad load = new StoreLoad(cluster);
    load.threads.forEach(Thread::start);
    return load;
  }

  private void run(int client) {
    Random random = new Random(client);
    long lastWritten = 0;
    int member = client % 3;
    for (int i = 0; !stopping; i++) {
      String key = KEYS[random.nextInt(KEYS.length)];
      String value = client + "." + i;
      Input<String, String> input =
          switch (random.nextInt(6)) {
            case 0, 1 -> new Get<>(key);
            case 2 -> key.equals(PAIR) ? new Put<>(key, value) : new Delete<>(key);
            case 3 -> key.equals(PAIR) ? new Get<>(key) : new PutIf<>(key, lastWritten, value);
            default -> new Put<>(key, value);
          };
      Output<String> output = call(client, member, input);
      if (output == null || random.nextInt(50) == 0) {
        member = (member + 1) % 3;
      }
      if (output instanceof Written<String> written && written.happened()) {
        lastWritten = written.revision();
      }
      pause(PACE_MILLIS);
    }
  }

  /** Null if nobody knows what came of it. */
  private Output<String> call(int client, int member, Input<String, String> input) {
    Client at = cluster.clients().get(member);
    Recorder<Input<String, String>, Output<String>>.Call call =
        recorder.call(client, System.nanoTime(), input);
    try {
      Output<String> output = send(at.keys(PATIENCE), input);
      call.ok(System.nanoTime(), output);
      answered.incrementAndGet();
      return output;
    } catch (StatusRuntimeException e) {
      if (input instanceof Get) {
        call.failed(System.nanoTime());
      } else {
        call.unknown(System.nanoTime());
      }
      at.reconnect();
      return null;
    }
  }

  private static Output<String> send(KVGrpc.KVBlockingStub keys, Input<String, String> input) {
    if (input instanceof Put<String, String> put) {
      TxnRequest.Builder both = TxnRequest.newBuilder();
      names(put.key()).forEach(name -> both.addSuccess(put(name, put.value())));
      return new Written<>(keys.txn(both.build()).getHeader().getRevision(), true);
    }
    if (input instanceof PutIf<String, String> put) {
      TxnResponse response =
          keys.txn(
              TxnRequest.newBuilder()
                  .addCompare(
                      Compare.newBuilder()
                          .setKey(ByteString.copyFromUtf8(put.key()))
                          .setTarget(Compare.CompareTarget.MOD)
                          .setResult(Compare.CompareResult.EQUAL)
                          .setModRevision(put.modRevision()))
                  .addSuccess(put(put.key(), put.value()))
                  .build());
      return new Written<>(response.getHeader().getRevision(), response.getSucceeded());
    }
    if (input instanceof Delete) {
      DeleteRangeResponse response =
          keys.deleteRange(
              DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(input.key())).build());
      return new Written<>(response.getHeader().getRevision(), response.getDeleted() > 0);
    }
    RangeResponse response = keys.range(Client.read(names(input.key()).get(0)));
    Version<String> found = null;
    if (response.getKvsCount() > 0) {
      KeyValue kv = response.getKvs(0);
      found =
          new Version<>(
              kv.getValue().toStringUtf8(),
              kv.getCreateRevision(),
              kv.getModRevision(),
              kv.getVersion());
    }
    return new Found<>(response.getHeader().getRevision(), found);
  }

  /** The store's own names of what the history has as one key. */
  static List<String> names(String key) {
    return key.equals(PAIR) ? List.of(PAIR + "/1", PAIR + "/2") : List.of(key);
  }

  private static RequestOp put(String key, String value) {
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value)))
        .build();
  }

  /** Until this many more calls are answered than when it is called. */
  void awaitProgress(int calls) {
    int goal = answered.get() + calls;
    await(calls + " more answers", () -> answered.get() >= goal);
  }

  /** What everybody was told, once they have ended. */
  History<Input<String, String>, Output<String>> stop() {
    close();
    return recorder.history();
  }

  @Override
  public void close() {
    stopping = true;
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
