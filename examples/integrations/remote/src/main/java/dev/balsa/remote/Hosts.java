// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.netty.channel.EventLoop;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The hosts that a client knows, with at most one connection to each. It belongs to the client's
 * loop.
 */
@NullMarked
final class Hosts {
  private static final Duration RECONNECT_PAUSE = Duration.ofSeconds(5);

  final EventLoop loop;
  private final List<String> seeds;
  private final @Nullable ChannelCredentials tls;
  private final boolean isPlaintext;
  private final Map<String, Connection> connections = new HashMap<>();
  private List<String> known;
  private long foundingId;

  Hosts(List<String> seeds, @Nullable ChannelCredentials tls, boolean isPlaintext) {
    seeds.forEach(seed -> check(seed, tls != null, isPlaintext));
    this.seeds = seeds;
    this.known = seeds;
    this.tls = tls;
    this.isPlaintext = isPlaintext;
    this.loop = Wire.loops("balsa-remote-client", 1).next();
  }

  private static void check(String address, boolean hasTls, boolean isPlaintext) {
    String host = Wire.address(address).getHostString();
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    Wire.checkSecurity(
        hasTls,
        isPlaintext,
        literal != null ? literal.isLoopbackAddress() : host.equalsIgnoreCase("localhost"),
        address);
  }

  /** An address from a server must pass the same check as a seed. */
  boolean isUsable(String address) {
    try {
      check(address, tls != null, isPlaintext);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /**
   * Keeps the first founding id other than 0. Returns why a host with this one is unusable, or
   * null.
   */
  @Nullable String identify(long id) {
    if (foundingId == 0) {
      foundingId = id;
    }
    if (id == foundingId) {
      return null;
    }
    return id == 0
        ? "it has not joined the cluster yet"
        : "it belongs to another cluster (founding id %016x, not %016x); a cluster that was founded again needs a new client"
            .formatted(id, foundingId);
  }

  void learn(List<String> addresses) {
    known =
        Stream.concat(seeds.stream(), addresses.stream().filter(this::isUsable))
            .distinct()
            .toList();
  }

  /** Never empty. Connected hosts come first. */
  List<String> known() {
    return known.stream().sorted(Comparator.comparing(address -> !isReady(address))).toList();
  }

  private boolean isReady(String address) {
    Connection connection = connections.get(address);
    return connection != null && connection.isReady();
  }

  Connection connect(String address) {
    Connection connection = connections.get(address);
    if (connection == null || connection.isClosed()) {
      connection = new Connection(address, this);
      connections.put(address, connection);
      connection.open(tls != null ? tls : InsecureChannelCredentials.create());
    }
    return connection;
  }

  /**
   * Whether a host is connected. If not, connects in the background, unless that has just failed.
   */
  boolean probe(String address) {
    if (!connections.containsKey(address) && known.contains(address)) {
      connect(address);
    }
    return isReady(address);
  }

  void expire(Duration attemptTimeout) {
    List.copyOf(connections.values())
        .forEach(connection -> connection.closeIfSilent(attemptTimeout, System.nanoTime()));
    connections
        .values()
        .removeIf(
            connection ->
                connection.isClosed()
                    && System.nanoTime() - connection.startNanos > RECONNECT_PAUSE.toNanos());
  }

  void close() {
    List.copyOf(connections.values())
        .forEach(connection -> connection.close("the client is closed"));
  }
}
