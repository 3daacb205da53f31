// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.transport;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.Base64;
import java.util.function.LongConsumer;

/** One snapshot being fetched, piece by piece, each asked for until it arrives. */
final class SnapshotFetch {
  /** How long an answer is waited for before the question is repeated. */
  static final long PATIENCE_MILLIS = 500;

  /** After so many questions without an answer somebody else may be asked. */
  private static final int MAX_QUESTIONS = 10;

  /** The first question: what the snapshot is, and no bytes of it. */
  private static final long DESCRIBE = -1;

  private final Transport.SnapshotReceiver receiver;
  private final LongConsumer question;
  private SnapshotStore.Sink sink;
  private long size;
  private int unanswered;
  private boolean over;

  /** {@code question} asks for the piece at a position. */
  SnapshotFetch(Transport.SnapshotReceiver receiver, LongConsumer question) {
    this.receiver = receiver;
    this.question = question;
  }

  boolean isOver() {
    return over;
  }

  /** Asks for what is missing, once more. */
  void ask() {
    if (over) {
      return;
    }
    if (unanswered == MAX_QUESTIONS) {
      fail(new IOException("no answer to " + MAX_QUESTIONS + " questions"));
      return;
    }
    unanswered++;
    question.accept(sink == null ? DESCRIBE : sink.position());
  }

  /** A piece came, or word that there is none; it may be late, or come twice. */
  void take(ObjectNode piece) {
    if (over) {
      return;
    }
    try {
      if (piece.has("problem")) {
        throw new IOException(piece.get("problem").asText());
      }
      if (isNews(piece)) {
        unanswered = 0;
        proceed();
      }
    } catch (IOException | RuntimeException e) {
      // Also what a sink throws unchecked ends this fetch, and not the thread of all of them.
      fail(e);
    }
  }

  private boolean isNews(ObjectNode piece) throws IOException {
    if (sink == null) {
      size = piece.path("size").asLong();
      sink = receiver.begin(size, piece.path("digest").asLong());
      return true;
    }
    if (piece.path("position").asLong() != sink.position()) {
      return false;
    }
    byte[] bytes = Base64.getDecoder().decode(piece.path("bytes").asText());
    if (bytes.length > size - sink.position()) {
      throw new IOException("a piece goes beyond the snapshot's " + size + " bytes");
    }
    sink.write(bytes);
    return bytes.length > 0;
  }

  private void proceed() throws IOException {
    if (sink.position() < size) {
      ask();
      return;
    }
    sink.commit();
    over = true;
    sink.close();
    receiver.onComplete();
  }

  private void fail(Exception cause) {
    over = true;
    if (sink != null) {
      try {
        sink.close();
      } catch (IOException e) {
        cause.addSuppressed(e);
      }
    }
    receiver.onFailure(cause);
  }

  /** This node ends. */
  void close() {
    if (!over) {
      fail(MaelstromTransport.closed());
    }
  }
}
