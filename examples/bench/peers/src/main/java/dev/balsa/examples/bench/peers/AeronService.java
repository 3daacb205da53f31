// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.peers;

import dev.balsa.examples.bench.library.Proposer;
import io.aeron.CommonContext;
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Aeron's empty state machine, and the client session that feeds it on the leader. A session's
 * commands are applied in order, so each one completes the oldest pending future.
 *
 * <p><b>Threads.</b> The service's thread applies commands and, through their futures, proposes the
 * next ones. Another thread starts each load, so offers take a lock, which is then uncontended.
 */
@NullMarked
final class AeronService implements ClusteredService, Proposer {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final String driverDirectory;
  private final AeronIdling idling;
  private final UnsafeBuffer buffer = new UnsafeBuffer();
  private final Queue<CompletableFuture<Boolean>> pending = new ConcurrentLinkedQueue<>();
  private volatile boolean leads;
  private volatile @Nullable AeronCluster client;

  AeronService(String driverDirectory, AeronIdling idling) {
    this.driverDirectory = driverDirectory;
    this.idling = idling;
  }

  /** Opens the session when this member has become the leader. */
  @Override
  public boolean isLeader() {
    if (leads && client == null) {
      client =
          AeronCluster.connect(
              new AeronCluster.Context()
                  .aeronDirectoryName(driverDirectory)
                  .messageTimeoutNs(TIMEOUT_NANOS)
                  .ingressChannel(CommonContext.IPC_CHANNEL)
                  .egressChannel(CommonContext.IPC_CHANNEL + "?term-length=64k"));
    }
    return leads;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // futures have no other equality
  public synchronized CompletableFuture<?> propose(byte[] command) {
    AeronCluster session = client;
    if (session == null) {
      return CompletableFuture.failedFuture(new IllegalStateException("not the leader"));
    }
    CompletableFuture<Boolean> applied = new CompletableFuture<>();
    pending.add(applied);
    buffer.wrap(command);
    long beginNanos = System.nanoTime();
    long result = session.offer(buffer, 0, command.length);
    while ((result == Publication.BACK_PRESSURED || result == Publication.ADMIN_ACTION)
        && System.nanoTime() - beginNanos < TIMEOUT_NANOS) {
      session.context().idleStrategy().idle();
      result = session.offer(buffer, 0, command.length);
    }
    if (result < 0) {
      pending.removeIf(future -> future == applied);
      applied.completeExceptionally(new IllegalStateException(Publication.errorString(result)));
    }
    return applied;
  }

  @Override
  public void onSessionMessage(
      ClientSession session,
      long timestamp,
      DirectBuffer command,
      int offset,
      int length,
      Header header) {
    idling.onCommand(timestamp);
    AeronCluster own = client;
    if (own != null && own.clusterSessionId() == session.id()) {
      CompletableFuture<Boolean> applied = pending.poll();
      if (applied != null) {
        applied.complete(true);
      }
    }
  }

  /** Commands can be lost with the leadership, so the session's order no longer matches. */
  @Override
  public synchronized void onRoleChange(Cluster.Role role) {
    CloseHelper.quietClose(client);
    client = null;
    for (var lost = pending.poll(); lost != null; lost = pending.poll()) {
      lost.completeExceptionally(new IllegalStateException("became " + role));
    }
    leads = role == Cluster.Role.LEADER;
  }

  @Override
  public void onStart(Cluster cluster, @Nullable Image snapshot) {}

  @Override
  public void onSessionOpen(ClientSession session, long timestamp) {}

  @Override
  public void onSessionClose(ClientSession session, long timestamp, CloseReason reason) {}

  @Override
  public void onTimerEvent(long correlationId, long timestamp) {}

  @Override
  public void onTakeSnapshot(ExclusivePublication snapshot) {}

  @Override
  public void onTerminate(Cluster cluster) {}
}
