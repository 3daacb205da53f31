// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.proto.WatchCancelRequest;
import dev.balsa.examples.kv.proto.WatchCreateRequest;
import dev.balsa.examples.kv.proto.WatchGrpc;
import dev.balsa.examples.kv.proto.WatchProgressRequest;
import dev.balsa.examples.kv.proto.WatchRequest;
import dev.balsa.examples.kv.proto.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A client's end of a stream of watches. */
public final class WatchClient implements StreamObserver<WatchResponse> {
  private final BlockingQueue<Object> heard = new LinkedBlockingQueue<>();

  /** What it asks for. */
  final StreamObserver<WatchRequest> requests;

  public WatchClient(WatchGrpc.WatchStub member) {
    requests = member.watch(this);
  }

  @Override
  public void onNext(WatchResponse response) {
    heard.add(response);
  }

  @Override
  public void onError(Throwable failure) {
    heard.add(failure);
  }

  @Override
  public void onCompleted() {
    heard.add("completed");
  }

  /** What comes next: an answer, or how the stream has ended. */
  Object next() {
    try {
      Object next = heard.poll(DEADLINE_SECONDS, TimeUnit.SECONDS);
      assertThat(next).as("what comes next").isNotNull();
      return next;
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  public WatchResponse response() {
    return (WatchResponse) next();
  }

  public void create(WatchCreateRequest.Builder request) {
    requests.onNext(WatchRequest.newBuilder().setCreateRequest(request).build());
  }

  void cancel(long id) {
    requests.onNext(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
            .build());
  }

  void askForProgress() {
    requests.onNext(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
  }
}
