// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.transport;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Snapshots over a network that loses messages: who fetches asks for a piece, and asks again until
 * it is there; who has the snapshot remembers nothing between two pieces.
 *
 * <p><b>Threads.</b> Everything happens on one thread of its own.
 */
final class SnapshotTransfers implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransfers.class);

  /** In place of the end of a part of a database's checkpoint: asks for a plain snapshot. */
  static final long NO_CHECKPOINT = -1;

  private static final String READ = "raft_snapshot_read";
  private static final String PIECE = "raft_snapshot_piece";
  private static final int PIECE_BYTES = 64 << 10;

  private final MaelstromTransport.Sender sender;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          task -> {
            Thread worker = new Thread(task, "snapshots");
            worker.setDaemon(true);
            return worker;
          });

  // Touched by the thread alone.
  private final Map<Long, SnapshotFetch> fetches = new HashMap<>();
  private long lastFetch;
  private Transport.Listener listener;

  SnapshotTransfers(MaelstromTransport.Sender sender) {
    this.sender = sender;
  }

  static boolean carries(Envelope message) {
    return message.type().equals(READ) || message.type().equals(PIECE);
  }

  void start(Transport.Listener whoHasThem) {
    thread.execute(() -> listener = whoHasThem);
  }

  void fetch(
      String peer,
      Transport.SnapshotRequest request,
      long end,
      Transport.SnapshotReceiver receiver) {
    try {
      thread.execute(() -> begin(peer, request, end, receiver));
    } catch (RejectedExecutionException e) {
      receiver.onFailure(MaelstromTransport.closed());
    }
  }

  private void begin(
      String peer,
      Transport.SnapshotRequest request,
      long end,
      Transport.SnapshotReceiver receiver) {
    if (peer == null) {
      receiver.onFailure(new IOException("member " + request.from() + " has no name here"));
      return;
    }
    long id = ++lastFetch;
    SnapshotFetch fetch =
        new SnapshotFetch(
            receiver,
            position -> {
              ObjectNode body = Json.body(READ).put("fetch", id).put("group", request.group());
              body.put("term", request.snapshot().term()).put("index", request.snapshot().index());
              sender.send(peer, body.put("position", position).put("end", end));
            });
    fetches.put(id, fetch);
    drive(id, fetch);
  }

  /** Asks until the fetch is over. */
  private void drive(long id, SnapshotFetch fetch) {
    fetch.ask();
    if (fetch.isOver()) {
      fetches.remove(id);
    } else {
      thread.schedule(() -> drive(id, fetch), SnapshotFetch.PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  void receive(Envelope message) {
    try {
      thread.execute(
          message.type().equals(READ) ? () -> answer(message) : () -> take(message.body()));
    } catch (RejectedExecutionException e) {
      // This node is closing: the other one asks again, and then somebody else.
    }
  }

  private void take(ObjectNode piece) {
    SnapshotFetch fetch = fetches.get(piece.path("fetch").asLong());
    if (fetch != null) {
      fetch.take(piece);
    }
  }

  private void answer(Envelope question) {
    ObjectNode body = question.body();
    EntryId snapshot = new EntryId(body.path("term").asLong(), body.path("index").asLong());
    long position = body.path("position").asLong();
    ObjectNode piece = Json.body(PIECE).put("fetch", body.path("fetch").asLong());
    long group = body.path("group").asLong();
    long end = body.path("end").asLong(NO_CHECKPOINT);
    try (SnapshotStore.Source source =
        end == NO_CHECKPOINT
            ? listener.openSnapshot(group, snapshot)
            : listener.openCheckpoint(group, snapshot, end)) {
      if (source == null) {
        piece.put("problem", "the snapshot " + snapshot + " is gone");
      } else {
        piece.put("size", source.size()).put("digest", source.digest()).put("position", position);
        piece.put("bytes", read(source, position));
      }
    } catch (IOException e) {
      LOG.warn("the snapshot {} cannot be read: {}", snapshot, e.getMessage());
      piece.put("problem", "the snapshot " + snapshot + " cannot be read");
    }
    sender.send(question.source(), piece);
  }

  private static String read(SnapshotStore.Source source, long position) throws IOException {
    if (position < 0 || position >= source.size()) {
      return "";
    }
    byte[] bytes = new byte[(int) Math.min(PIECE_BYTES, source.size() - position)];
    int length = 0;
    while (length < bytes.length) {
      int read = source.read(position + length, bytes, length, bytes.length - length);
      if (read <= 0) {
        throw new IOException("it ends at byte " + (position + length));
      }
      length += read;
    }
    return Base64.getEncoder().encodeToString(bytes);
  }

  @Override
  public void close() {
    try {
      thread.execute(() -> fetches.values().forEach(SnapshotFetch::close));
    } catch (RejectedExecutionException e) {
      return; // closed before
    }
    thread.shutdown();
  }
}
