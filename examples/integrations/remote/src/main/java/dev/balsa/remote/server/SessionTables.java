// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.remote.proto.SessionTableLimits;
import dev.balsa.remote.proto.SessionTableReport;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Shows a group's session table to administrators, and changes its limits. */
@NullMarked
final class SessionTables {
  private SessionTables() {}

  static boolean isFull(RaftNode<?> node) {
    return TypedControl.find(node).filter(TypedControl::isSessionTableFull).isPresent();
  }

  static Optional<SessionTableReport> report(RaftNode<?> node) {
    return SessionLimits.of(node)
        .flatMap(limits -> TypedControl.find(node).map(control -> report(control, limits)));
  }

  private static SessionTableReport report(TypedControl control, SessionLimits limits) {
    return SessionTableReport.newBuilder()
        .setSessions(control.openSessions())
        .setBytes(control.sessionBytes())
        .setUsedPercent(control.sessionTablePercent())
        .setLimits(
            SessionTableLimits.newBuilder()
                .setMaxSessions(limits.maxSessions())
                .setMaxBytes(limits.maxBytes())
                .setMaxUnacknowledged(limits.maxUnacknowledged())
                .setTimeToLiveMillis(limits.timeToLive().toMillis()))
        .build();
  }

  static CompletableFuture<?> changeLimits(RaftNode<?> node, SessionTableLimits changes) {
    // The entry would stop a state machine that is not typed.
    if (SessionLimits.of(node).isEmpty()) {
      throw new IllegalArgumentException(
          "group "
              + node.group()
              + " has no session table, because its state machine is not typed");
    }
    var _ = merge(SessionLimits.DEFAULT, changes); // refuses a value that is out of range
    @SuppressWarnings("unchecked") // every typed machine returns Applied
    var client = TypedClient.of(Codec.BYTES, (RaftNode<Applied<Object>>) node);
    // After a read, because a replica that lags would bring older limits back.
    return node.readIndex()
        .thenApply(index -> SessionLimits.of(node).orElseThrow())
        .thenCompose(current -> client.changeLimits(merge(current, changes)));
  }

  private static SessionLimits merge(SessionLimits current, SessionTableLimits changes) {
    SessionLimits next = current;
    if (changes.hasMaxSessions()) {
      next = next.withMaxSessions(changes.getMaxSessions());
    }
    if (changes.hasMaxBytes()) {
      next = next.withMaxBytes(changes.getMaxBytes());
    }
    if (changes.hasMaxUnacknowledged()) {
      next = next.withMaxUnacknowledged(changes.getMaxUnacknowledged());
    }
    if (changes.hasTimeToLiveMillis()) {
      next = next.withTimeToLive(Duration.ofMillis(changes.getTimeToLiveMillis()));
    }
    return next;
  }
}
