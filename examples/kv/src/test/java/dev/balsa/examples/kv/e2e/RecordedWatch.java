// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.pause;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.proto.WatchCreateRequest;
import dev.balsa.examples.kv.proto.WatchProgressRequest;
import dev.balsa.examples.kv.proto.WatchRequest;
import dev.balsa.examples.kv.proto.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * A watch that writes down all it is told. When its member is gone, or has compacted what it would
 * go on with, it goes on elsewhere as a careful client would: after what it was told last.
 */
final class RecordedWatch implements AutoCloseable {
  /**
   * What is watched.
   *
   * @param from the first key
   * @param end behind the last key
   */
  record Interest(String from, String end, boolean puts, boolean deletes) {
    static final Interest ALL = new Interest("a", "z", true, true);

    boolean includes(String key, boolean isPut) {
      return key.compareTo(from) >= 0 && key.compareTo(end) < 0 && (isPut ? puts : deletes);
    }
  }

  /** A watch on one member, until it ended. */
  static final class Part implements StreamObserver<WatchResponse> {
    private final Interest interest;
    private final long start;
    private final List<WatchResponse> said = new ArrayList<>();
    private final CountDownLatch end = new CountDownLatch(1);
    private long told;
    private long compacted;

    Part(Interest interest, long start) {
      this.interest = interest;
      this.start = start;
      this.told = start - 1;
    }

    Interest interest() {
      return interest;
    }

    /** The revision that was asked for as the first. */
    long start() {
      return start;
    }

    synchronized List<WatchResponse> said() {
      return List.copyOf(said);
    }

    /** Up to which revision it was told everything. */
    synchronized long told() {
      return told;
    }

    @Override
    public synchronized void onNext(WatchResponse response) {
      said.add(response);
      if (response.getCanceled()) {
        compacted = response.getCompactRevision();
        end.countDown();
      } else if (!response.getCreated()) {
        // Events up to their own revision, or the announcement that there are no others.
        int events = response.getEventsCount();
        told =
            Math.max(
                told,
                events == 0
                    ? response.getHeader().getRevision()
                    : response.getEvents(events - 1).getKv().getModRevision());
      }
    }

    @Override
    public void onError(Throwable failure) {
      end.countDown();
    }

    @Override
    public void onCompleted() {
      end.countDown();
    }

    private synchronized long next() {
      return Math.max(told + 1, compacted);
    }
  }

  private final Cluster cluster;
  private final Interest interest;
  private final List<Part> parts = new ArrayList<>();
  private final Thread thread;
  private StreamObserver<WatchRequest> requests;
  private volatile boolean isClosed;

  /** Begins on this member, with the store's first write. */
  RecordedWatch(Cluster cluster, int member, Interest interest) {
    this.cluster = cluster;
    this.interest = interest;
    this.thread = new Thread(() -> run(member), "recorded-watch");
    thread.start();
  }

  private void run(int first) {
    long start = 2;
    for (int member = first; !isClosed; member++) {
      Part part = open(cluster.clients().get(member % 3), start);
      try {
        part.end.await();
      } catch (InterruptedException e) {
        return;
      }
      start = part.next();
      pause(20);
    }
  }

  private synchronized Part open(Client member, long start) {
    Part part = new Part(interest, start);
    parts.add(part);
    member.reconnect();
    requests = member.watches().watch(part);
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(interest.from))
            .setRangeEnd(ByteString.copyFromUtf8(interest.end))
            .setStartRevision(start)
            .setPrevKv(true);
    if (!interest.puts) {
      create.addFilters(WatchCreateRequest.FilterType.NOPUT);
    }
    if (!interest.deletes) {
      create.addFilters(WatchCreateRequest.FilterType.NODELETE);
    }
    requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    return part;
  }

  synchronized List<Part> parts() {
    return List.copyOf(parts);
  }

  /** Asks to be told when it has been told everything. */
  synchronized void askForProgress() {
    if (requests != null && parts.get(parts.size() - 1).end.getCount() > 0) {
      requests.onNext(
          WatchRequest.newBuilder()
              .setProgressRequest(WatchProgressRequest.getDefaultInstance())
              .build());
    }
  }

  /** Waits until it was told everything up to this revision. */
  void awaitTold(long revision) {
    await(
        "a watch of " + interest + " is told of revision " + revision,
        () -> {
          askForProgress();
          List<Part> all = parts();
          return all.get(all.size() - 1).told() >= revision;
        });
  }

  @Override
  public void close() {
    isClosed = true;
    thread.interrupt();
    try {
      thread.join();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
