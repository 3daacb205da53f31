// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import dev.balsa.examples.kv.server.memory.MemoryBudget;
import dev.balsa.examples.kv.server.memory.MemoryPool;
import dev.balsa.examples.kv.server.request.Timer;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections of the client port and the metrics port, and the memory pools that they share.
 * Limits their number, and disconnects clients that sit on memory which others need.
 *
 * <p><b>Threads.</b> Safe for use by any thread.
 */
@NullMarked
public final class ClientConnections {
  private static final Logger log = LoggerFactory.getLogger(ClientConnections.class);

  private static final int MAX_METRICS_CONNECTIONS = 64;
  private static final long WAKE_MILLIS = 50;
  private static final long STALL_CHECK_MILLIS = 1_000;

  /** How many connections are examined to find an idle one. */
  private static final int MAX_EXAMINED = 256;

  public final MemoryPool requests;
  public final MemoryPool responses;

  /**
   * Shares out the node's inbox, which limits bytes and requests but does not know clients. Without
   * it, one connection could fill the inbox and have every other refused.
   */
  final MemoryPool inbox;

  /** What a request takes of {@link #inbox} at least, so that their number is limited too. */
  final long minInboxBytes;

  final long maxResponseKeys;
  final int maxMessageBytes;
  public final Port clientPort;

  /** Has its own limit, so that a member whose client port is full can still be monitored. */
  public final Port metricsPort = new Port(MAX_METRICS_CONNECTIONS);

  private final Set<ClientConnection> waiting = ConcurrentHashMap.newKeySet();
  private final LogThrottle warnings = new LogThrottle();

  public ClientConnections(MemoryBudget budget, boolean hasTls, int maxMessageBytes) {
    this.maxMessageBytes = maxMessageBytes;
    requests = new MemoryPool(budget.requestBytes());
    responses = new MemoryPool(budget.responseBytes());
    inbox = new MemoryPool(budget.proposalBytes() / 8 * 7);
    minInboxBytes = budget.proposalBytes() / MemoryBudget.INBOX_REQUESTS;
    maxResponseKeys = budget.maxResponseKeys();
    clientPort = new Port(budget.maxConnections(hasTls));
  }

  public void start(Timer timer) {
    timer.every(WAKE_MILLIS, this::wakeWaiting);
    timer.every(STALL_CHECK_MILLIS, this::checkStalls);
  }

  /** A call of this connection waits for memory that other connections hold. */
  void wakeSoon(ClientConnection connection) {
    waiting.add(connection);
  }

  private void wakeWaiting() {
    for (ClientConnection connection : List.copyOf(waiting)) {
      waiting.remove(connection);
      connection.wake();
    }
  }

  private void checkStalls() {
    boolean needsRequests = requests.takeStarved();
    boolean needsResponses = responses.takeStarved();
    for (Port port : List.of(clientPort, metricsPort)) {
      port.all().forEach(connection -> connection.checkStall(needsRequests, needsResponses));
    }
  }

  void warn(String message) {
    if (warnings.admits()) {
      log.warn("{}; see examples/kv/docs/operations.md", message);
    }
  }

  /** The connections of one listener. */
  public final class Port {
    private final int limit;

    /** Connections that have not made a request yet, oldest first. */
    private final Set<ClientConnection> unused = new LinkedHashSet<>();

    private final Set<ClientConnection> used = new LinkedHashSet<>();

    private Port(int limit) {
      this.limit = limit;
    }

    public int limit() {
      return limit;
    }

    /**
     * Takes over a new channel. At the limit an idle connection is closed in its favor, or else the
     * new one: sockets must never take the file descriptors that the WAL needs.
     */
    public ClientConnection accept(Channel channel) {
      ClientConnection connection = new ClientConnection(ClientConnections.this, this, channel);
      channel.pipeline().addFirst(connection);
      ClientConnection evicted = add(connection);
      channel.closeFuture().addListener(closed -> remove(connection));
      if (evicted != null) {
        warn("at the limit of " + limit + " connections; closing idle ones, or else new ones");
        evicted.disconnect();
      }
      return connection;
    }

    private synchronized @Nullable ClientConnection add(ClientConnection connection) {
      unused.add(connection);
      if (unused.size() + used.size() <= limit) {
        return null;
      }
      // A few unused ones are spared: they are clients in the middle of their handshake.
      ClientConnection evicted = unused.size() > limit / 8 ? null : findIdle();
      if (evicted == null) {
        evicted = unused.iterator().next();
      }
      remove(evicted);
      return evicted;
    }

    private @Nullable ClientConnection findIdle() {
      for (int i = Math.min(used.size(), MAX_EXAMINED); i > 0; i--) {
        ClientConnection oldest = used.iterator().next();
        if (oldest.takeIdle()) {
          return oldest;
        }
        used.remove(oldest);
        used.add(oldest);
      }
      return null;
    }

    synchronized void onFirstRequest(ClientConnection connection) {
      if (unused.remove(connection)) {
        used.add(connection);
      }
    }

    private synchronized void remove(ClientConnection connection) {
      unused.remove(connection);
      used.remove(connection);
    }

    public synchronized List<ClientConnection> all() {
      List<ClientConnection> all = new ArrayList<>(used);
      all.addAll(unused);
      return all;
    }
  }
}
