// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.process;

import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.network.Envelope;
import dev.balsa.raft.harness.network.MessageNetwork;
import dev.balsa.raft.harness.service.Services;
import dev.balsa.raft.harness.workload.Verdict;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads one process's stdout, routes its messages, and reports whatever is not a valid message.
 *
 * <p><b>Threads.</b> {@link #read} runs on its own thread; the other methods on any.
 */
@NullMarked
final class NodeOutput {
  private static final int MAX_LINE_BYTES = 16 << 20;
  private static final int MAX_QUOTED_BYTES = 8 << 10;

  private final String node;
  private final MessageNetwork network;
  private final Diagnostics diagnostics;
  private final IntConsumer onReplyBytes;
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private final CompletableFuture<Boolean> firstPeerMessage = new CompletableFuture<>();
  private volatile boolean isClosing;
  private volatile boolean isBroken;
  private volatile boolean hasReplied;
  private volatile @Nullable String lateReply;

  NodeOutput(
      String node, MessageNetwork network, Diagnostics diagnostics, IntConsumer onReplyBytes) {
    this.node = node;
    this.network = network;
    this.diagnostics = diagnostics;
    this.onReplyBytes = onReplyBytes;
  }

  /** Reads to the end of the stream, or to the first problem. */
  void read(InputStream in) throws IOException, InterruptedException {
    byte[] buffer = new byte[1 << 16];
    int count;
    while (!isBroken && (count = in.read(buffer)) >= 0) {
      int start = 0;
      while (start < count && !isBroken) {
        int end = start;
        while (end < count && buffer[end] != '\n') {
          end++;
        }
        if (line.size() + end - start > MAX_LINE_BYTES) {
          reject("a line longer than 16 MiB; end each message with a newline");
          return;
        }
        line.write(buffer, start, end - start);
        if (end < count) {
          onLine();
          line.reset();
        }
        start = end + 1;
      }
    }
  }

  private void onLine() throws InterruptedException {
    Envelope message;
    try {
      ByteBuffer bytes = ByteBuffer.wrap(line.toByteArray());
      message = Envelope.parse(StandardCharsets.UTF_8.newDecoder().decode(bytes).toString());
    } catch (CharacterCodingException e) {
      reject("a line that is not valid UTF-8");
      return;
    } catch (IllegalArgumentException e) {
      reject(String.valueOf(e.getMessage()));
      return;
    }
    if (!isClosing) {
      route(message);
    } else if (lateReply == null
        && !network.isServer(message.destination())
        && message.body().path("type").asText().endsWith("_ok")) {
      lateReply = quote();
    }
  }

  private void route(Envelope message) throws InterruptedException {
    if (!network.knows(message.source())) {
      reject("a message from an unknown \"src\"; use the node_id of the init message, " + node);
      return;
    }
    if (!network.knows(message.destination())) {
      reject(
          "a message to an unknown \"dest\"; use a node, a client, or one of the services "
              + String.join(", ", Services.NAMES));
      return;
    }
    boolean isToClient = !network.isServer(message.destination());
    // Maelstrom lets a node forward a client's request with its src unchanged.
    boolean isForwarded =
        !network.isServer(message.source()) && !isToClient && !message.destination().equals(node);
    if (!message.source().equals(node) && !isForwarded) {
      warn("src", "a message whose \"src\" is not its own id; a reply swaps src and dest");
    }
    if (isToClient) {
      if (message.body().path("in_reply_to").isIntegralNumber()) {
        hasReplied = true;
        onReplyBytes.accept(line.size());
      } else {
        warn("in_reply_to", "a reply without an integer \"in_reply_to\", which the client ignores");
      }
    } else {
      firstPeerMessage.complete(true);
    }
    while (network.isCongested() && !isClosing) {
      warn("flood", "messages faster than the network delivers them, and was slowed down");
      TimeUnit.MILLISECONDS.sleep(5);
    }
    network.send(message, line.size());
  }

  private void warn(String kind, String what) {
    diagnostics.warn(kind, () -> node + " wrote " + what + ": " + quote());
  }

  private void reject(String what) {
    // Maelstrom kills nodes, so it never sees what they print when their input ends.
    if (!isClosing) {
      isBroken = true;
      diagnostics.problem(node, Verdict.INVALID, "wrote " + what + ": " + quote());
    }
  }

  private String quote() {
    byte[] bytes = line.toByteArray();
    return Json.excerpt(
        new String(bytes, 0, Math.min(bytes.length, MAX_QUOTED_BYTES), StandardCharsets.UTF_8));
  }

  /** Runs the action once the process has sent a message to a peer. It must not block. */
  void onFirstPeerMessage(Runnable action) {
    var _ = firstPeerMessage.thenRun(action);
  }

  /** Whether the process has replied to any client. */
  boolean hasReplied() {
    return hasReplied;
  }

  /** The process is about to end. What it writes from now on is only used for {@link #explain}. */
  void close() {
    isClosing = true;
  }

  /** After the process has ended, warns of replies that were written but could not be read. */
  void explain() {
    String late = lateReply;
    if (late != null) {
      diagnostics.warn(
          "flush",
          () ->
              node
                  + " wrote a reply only when it exited; flush stdout after each message: "
                  + late);
    } else if (!isBroken && line.size() > 0) {
      warn("newline", "output that does not end with a newline; end each message with one");
    }
  }
}
