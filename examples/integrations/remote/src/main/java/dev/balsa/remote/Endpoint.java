// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.util.ExponentialBackoff;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A client's connections to one address, and the pace of new ones. A host's own address has at most
 * one. A proxy's may have several, because each can lead to another host. It belongs to the
 * client's loop.
 */
@NullMarked
final class Endpoint {
  private static final long MAX_PAUSE_MILLIS = 500;
  private static final int MAX_CONNECTING = 4;

  /** The pause between attempts to reach a leader, or a spare, while another host serves. */
  static final long PROBE_MILLIS = 5000;

  private static final long MAX_PROBE_MILLIS = 60_000;

  /** Open or connecting, oldest first. */
  final List<Connection> connections = new ArrayList<>();

  final AddressRotation rotation = new AddressRotation();

  /** Whether a host has ever answered here. */
  boolean hasWorked;

  /** Whether a connection has failed, and no host has answered here since. */
  boolean isFailing;

  /** The host that has last been found or advertised here; 0 if that is unknown. */
  long hostId;

  /** The connections that no call has waited for, since a host last answered here. */
  private int probes;

  private long probeTick;

  /** The connections made since a new one last served a request. */
  private int attempts;

  private long dialedNanos = System.nanoTime() - TimeUnit.DAYS.toNanos(1);

  private long resetNanos = dialedNanos;

  @Nullable Connection ready() {
    for (Connection connection : connections) {
      if (connection.isReady()) {
        return connection;
      }
    }
    return null;
  }

  boolean isConnecting() {
    return connections.stream().anyMatch(connection -> !connection.isReady());
  }

  long millisSinceDial() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - dialedNanos);
  }

  /** The pause doubles slowly, because finding a shard behind a proxy takes a dial per host. */
  boolean isPauseOver() {
    return millisSinceDial() >= ExponentialBackoff.delay(10, MAX_PAUSE_MILLIS, attempts / 2);
  }

  void onDialed() {
    attempts++;
    dialedNanos = System.nanoTime();
    List<Connection> connecting = connections.stream().filter(each -> !each.isReady()).toList();
    if (connecting.size() > MAX_CONNECTING) {
      connecting.get(1).discard(); // not the oldest, so that a slow handshake can still finish
    }
  }

  boolean isProbeDue(long tick) {
    return tick >= probeTick;
  }

  /** An advertised address may never work for this client, as behind a port-forward. */
  void onProbed(long tick) {
    long pauseMillis = ExponentialBackoff.delay(PROBE_MILLIS, MAX_PROBE_MILLIS, probes++);
    probeTick = tick + pauseMillis / RemoteClient.TICK_MILLIS;
  }

  void onReady() {
    hasWorked = true;
    isFailing = false;
    probes = 0;
    probeTick = 0;
  }

  /** Returns whether another stream was reset within the last minute. */
  boolean onReset() {
    long before = resetNanos;
    resetNanos = System.nanoTime();
    return resetNanos - before < TimeUnit.MINUTES.toNanos(1);
  }

  void onServed() {
    attempts = 0;
  }

  /** Closes the connections that no shard needs, but keeps one. */
  void trim() {
    for (int i = 0; i < connections.size(); i++) {
      Connection connection = connections.get(i);
      if (connection.isUnused()
          && connections.stream()
              .filter(other -> other.certificates.equals(connection.certificates))
              .anyMatch(other -> other != connection && other.isReady())) {
        connection.discard();
        return;
      }
    }
  }
}
