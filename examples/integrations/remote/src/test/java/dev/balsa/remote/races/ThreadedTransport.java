// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;

/** A transport in memory. Like a real one, it delivers to each member on a thread of its own. */
final class ThreadedTransport implements Transport {
  private final BlockingQueue<Runnable> arrivals = new LinkedBlockingQueue<>();
  private final Map<Long, ThreadedTransport> network;
  private final Thread receiver = new Thread(this::receive, "receiver");

  /** The peers whose handshake was accepted. Belongs to the receiver. */
  private final Set<Long> accepted = new HashSet<>();

  /** Belongs to the receiver. */
  private boolean isReceiving = true;

  private volatile boolean isClosed;
  private LogIdentity self;
  private Listener listener;

  /** The members of a cluster share {@code network}, which is a concurrent map. */
  ThreadedTransport(Map<Long, ThreadedTransport> network) {
    this.network = network;
  }

  static ThreadedTransport alone() {
    return new ThreadedTransport(new ConcurrentHashMap<>());
  }

  @Override
  public void start(LogIdentity self, Listener listener) {
    this.self = self;
    this.listener = listener;
    receiver.start();
    network.put(self.member().id(), this);
  }

  private void receive() {
    try {
      while (isReceiving) {
        arrivals.take().run();
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void send(long group, Message message) {
    ThreadedTransport peer = network.get(message.to());
    if (peer != null && !isClosed) {
      peer.arrivals.add(() -> peer.deliver(this, group, message));
    }
  }

  private void deliver(ThreadedTransport from, long group, Message message) {
    MemberId to = message.route().to();
    if (accepted.contains(message.from())
        || listener.onHandshake(Handshake.of(from.self, from.listener, to)) == null) {
      accepted.add(message.from());
      listener.onMessage(group, message);
    }
  }

  @Override
  public void fetchSnapshot(SnapshotRequest request, SnapshotReceiver into) {
    arrivals.add(
        () -> {
          try {
            ThreadedTransport peer = network.get(request.from().id());
            if (peer == null) {
              throw new IOException("the peer is gone");
            }
            peer.serve(request, into);
          } catch (IOException e) {
            into.onFailure(e);
            return;
          }
          into.onComplete();
        });
  }

  private synchronized void serve(SnapshotRequest request, SnapshotReceiver into)
      throws IOException {
    try (SnapshotStore.Source source =
        isClosed ? null : listener.openSnapshot(request.group(), request.snapshot())) {
      if (source == null) {
        throw new IOException("the snapshot is gone");
      }
      try (SnapshotStore.Sink sink = into.begin(source.size(), source.digest())) {
        byte[] bytes = new byte[4096];
        while (sink.position() < source.size()) {
          sink.write(bytes, 0, source.read(sink.position(), bytes, 0, bytes.length));
        }
        sink.commit();
      }
    }
  }

  @Override
  public void close() {
    synchronized (this) {
      if (isClosed || self == null) {
        return;
      }
      isClosed = true;
    }
    long id = self.member().id();
    network.remove(id);
    network.values().forEach(peer -> peer.arrivals.add(() -> peer.onGone(id)));
    arrivals.add(() -> isReceiving = false);
    try {
      receiver.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void onGone(long peer) {
    listener.onUnreachable(peer);
    listener.onDisconnected(peer);
    listener.onGone(peer);
  }

  @Override
  public boolean carriesMemberQueries() {
    return true;
  }

  @Override
  public void addPeer(long id, String address) {}

  @Override
  public void removePeer(long id) {}

  @Override
  public void flush() {}
}
