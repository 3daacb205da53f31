// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import dev.balsa.raft.health.Calls;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a member's client address in its group's configuration, as {@code Shards} does for a host.
 */
@NullMarked
final class ClientAddress {
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private ClientAddress() {}

  /** Retries in the background until the address is committed or the node stops. */
  static void publish(RaftNode<?> node, String address) {
    long self = node.self().id();
    // After a read, because a restarted member's own configuration may be out of date.
    var _ =
        node.read(Calls.internal(() -> node.status().membership()))
            .thenCompose(
                current ->
                    current.clientAddress(self).equals(Optional.of(address))
                        ? CompletableFuture.completedFuture(current)
                        : node.requestMembershipChange(
                            MembershipChange.none().updateClientAddress(current, self, address)))
            .whenComplete(
                (stored, failure) -> {
                  if (failure != null) {
                    var unusedRetry =
                        RunningNode.of(node)
                            .afterInternal(INTERVAL)
                            .thenRun(() -> publish(node, address));
                  }
                });
  }
}
