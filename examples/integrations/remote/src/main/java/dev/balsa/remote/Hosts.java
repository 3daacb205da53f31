// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.remote.common.Failures;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.ResponseBatch;
import io.grpc.InsecureChannelCredentials;
import io.netty.channel.EventLoop;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The addresses that a client knows, and its connections to them. It belongs to the client's loop.
 */
@NullMarked
final class Hosts {
  /** How long a new connection is awaited before another is tried as well. */
  static final Duration DIAL_HEAD_START = Duration.ofMillis(250);

  /** After this long, a proxy's backend may be stopped, so the proxy is dialed again as well. */
  private static final long REDIAL_MILLIS = 500;

  private static final long RENEWAL_CHECK_TICKS = 5000 / RemoteClient.TICK_MILLIS;

  final EventLoop loop;

  /** The client's records, which each connection compares. Set before the first call. */
  QueryShapes ownShapes = QueryShapes.UNKNOWN;

  private final List<String> seeds;
  private final @Nullable ClientTls tls;
  private final boolean isPlaintext;
  private final boolean discovers;
  private final Map<String, Endpoint> endpoints = new LinkedHashMap<>();
  private final List<Runnable> waiters = new ArrayList<>();

  /** The connections that take no more calls. They belong to no endpoint. */
  private final List<Connection> draining = new ArrayList<>();

  private List<String> known;

  /** The seeds that are not exactly one host's own address, and so may lead to any host. */
  private List<String> proxies;

  /** The ticks since a connection was last dialed or closed. */
  private long calmTicks;

  private long ticks;
  private Set<X509Certificate> certificates = Set.of();
  private long foundingId;

  /** When a host of another cluster has last answered, and when any other host has. */
  private long foreignNanos = System.nanoTime();

  private long answeredNanos = foreignNanos;
  private String foreignProblem = "";
  private @Nullable String lastProblem;
  private boolean isClosed;

  Hosts(List<String> seeds, @Nullable ClientTls tls, boolean isPlaintext, boolean discovers) {
    seeds.forEach(seed -> check(seed, tls != null, isPlaintext));
    this.seeds = seeds;
    this.known = seeds;
    this.proxies = seeds;
    this.tls = tls;
    this.isPlaintext = isPlaintext;
    this.discovers = discovers;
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
    if (!discovers) {
      return seeds.contains(address);
    }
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
  @Nullable String identify(long id, String address, long nowNanos) {
    if (foundingId == 0) {
      foundingId = id;
    }
    if (id == foundingId || id == 0) {
      answeredNanos = nowNanos;
      return id == foundingId ? null : "it has not joined the cluster yet";
    }
    String why =
        "it belongs to another cluster (founding id %016x, not %016x); a cluster that was founded again needs a new client"
            .formatted(id, foundingId);
    foreignNanos = nowNanos;
    foreignProblem = address + ": " + why;
    return why;
  }

  /** Notes the addresses that lead to the host of this connection. */
  void locate(Connection connection, ResponseBatch greeting) {
    endpoint(connection.address).hostId = connection.hostId;
    // An address that several hosts advertise is a proxy's.
    if (Collections.frequency(greeting.getHostsList(), greeting.getHostAddress()) == 1
        && isUsable(greeting.getHostAddress())) {
      endpoint(greeting.getHostAddress()).hostId = connection.hostId;
    }
  }

  void learn(List<String> addresses) {
    known =
        Stream.concat(seeds.stream(), addresses.stream().filter(this::isUsable))
            .distinct()
            .toList();
    proxies = seeds.stream().filter(seed -> Collections.frequency(addresses, seed) != 1).toList();
  }

  private Endpoint endpoint(String address) {
    return endpoints.computeIfAbsent(address, any -> new Endpoint());
  }

  List<Connection> connections() {
    return Stream.concat(
            endpoints.values().stream().flatMap(each -> each.connections.stream()),
            draining.stream())
        .toList();
  }

  /** The connections on which a host of the cluster has answered. */
  List<Connection> ready() {
    return connections().stream().filter(Connection::isReady).toList();
  }

  /** Begins a new connection. */
  Connection connect(String address) {
    Endpoint endpoint = endpoint(address);
    readCertificates();
    Connection connection = new Connection(address, certificates, this);
    endpoint.connections.add(connection);
    connection.open(
        tls != null ? tls::credentials : host -> InsecureChannelCredentials.create(),
        endpoint.rotation);
    endpoint.onDialed();
    calmTicks = 0;
    return connection;
  }

  /**
   * Connects to the first of these addresses that has no connection, unless another was just
   * dialed, and to the failing ones before it. Returns whether a connection is worth waiting for.
   */
  boolean dialOneOf(List<String> addresses) {
    // Addresses that keep failing must not take all turns from those behind them.
    if (addresses.stream()
        .map(this::endpoint)
        .anyMatch(each -> !each.isFailing && hasHeadStart(each))) {
      return true;
    }
    for (String address : addresses) {
      Endpoint endpoint = endpoint(address);
      if (endpoint.connections.isEmpty() && endpoint.isPauseOver() && !isClosed) {
        connect(address);
        if (!endpoint.isFailing) {
          return true;
        }
      } else if (isNextAddressDue(endpoint) && !isClosed) {
        endpoint.isFailing = true;
        connect(address);
      }
    }
    return false;
  }

  /** gRPC goes on to a name's next IP address if one refuses, but not if one is silent. */
  private static boolean isNextAddressDue(Endpoint endpoint) {
    return endpoint.rotation.hasSeveral()
        && endpoint.isConnecting()
        && endpoint.ready() == null
        && endpoint.millisSinceDial() >= REDIAL_MILLIS;
  }

  /** The same for all known addresses. */
  boolean dialAny() {
    return dialOneOf(known);
  }

  private static boolean hasHeadStart(Endpoint endpoint) {
    return endpoint.isConnecting() && endpoint.millisSinceDial() < DIAL_HEAD_START.toMillis();
  }

  /**
   * Connects again to the proxies that have worked or are slow to answer, however many other
   * addresses are still untried. Returns whether a connection is worth waiting for.
   */
  boolean dialProxies(boolean needsOtherHost) {
    boolean isDialing = false;
    for (String address : proxies) {
      Endpoint proxy = endpoint(address);
      boolean isDue =
          proxy.isConnecting()
              ? proxy.millisSinceDial() >= REDIAL_MILLIS
              : proxy.hasWorked && proxy.isPauseOver();
      if (isDue && (needsOtherHost || proxy.ready() == null) && !isClosed) {
        connect(address);
      }
      isDialing |= hasHeadStart(proxy);
    }
    return isDialing;
  }

  /** A working connection to a host, or null. Then it connects in the background now and then. */
  @Nullable Connection probe(String address) {
    if (!known.contains(address)) {
      return null;
    }
    Endpoint endpoint = endpoint(address);
    if (endpoint.connections.isEmpty() && endpoint.millisSinceDial() > Endpoint.PROBE_MILLIS) {
      maybeConnectInBackground(address);
    }
    return endpoint.ready();
  }

  private void maybeConnectInBackground(String address) {
    if (endpoint(address).isProbeDue(ticks) && !isClosed) {
      endpoint(address).onProbed(ticks);
      connect(address);
    }
  }

  /** Runs a task once, when a connection has become ready or has closed, or at the next tick. */
  void onChange(Runnable task) {
    waiters.add(task);
  }

  private void wake() {
    List<Runnable> tasks = List.copyOf(waiters);
    waiters.clear();
    tasks.forEach(Runnable::run);
  }

  void onReady(Connection connection) {
    Endpoint endpoint = endpoint(connection.address);
    endpoint.onReady();
    for (Connection older : List.copyOf(endpoint.connections)) {
      if (connection.certificates.equals(certificates)
          && !older.certificates.equals(certificates)
          && older.isReady()) {
        older.retire();
        endpoint.connections.remove(older);
        draining.add(older);
      }
    }
    Wire.post(loop, this::wake);
  }

  void onFirstSuccess(Connection connection) {
    endpoint(connection.address).onServed();
  }

  /**
   * One connection is silent. Others can lead to the same backend or the same lost zone, so all are
   * checked together, and a call does not wait for each in turn.
   */
  void onQuiet() {
    // After this tick, which must not count toward their ping timeout.
    Wire.post(loop, () -> connections().forEach(Connection::ping));
  }

  /**
   * Notes that the stream was reset. Returns whether another at its address was, shortly before.
   */
  boolean onReset(Connection connection) {
    return endpoint(connection.address).onReset();
  }

  void onDraining(Connection connection) {
    if (endpoint(connection.address).connections.remove(connection)) {
      endpoint(connection.address).isFailing = true;
      draining.add(connection);
    }
  }

  void onClosed(Connection connection, @Nullable String problem) {
    calmTicks = 0;
    if (draining.remove(connection)) {
      return;
    }
    endpoint(connection.address).connections.remove(connection);
    endpoint(connection.address).isFailing |= problem != null;
    lastProblem = problem != null ? problem : lastProblem;
    Wire.post(loop, this::wake);
  }

  /** Why the last connection failed, if none works; otherwise null. */
  @Nullable String problem() {
    return ready().isEmpty() && draining.isEmpty() ? lastProblem : null;
  }

  /** Why a call that began at this time has found no host; null if a connection works. */
  @Nullable Failure unreachableSince(long startNanos) {
    // Then a retry would end alike. The client still keeps dialing, since its cluster may return.
    if (foreignNanos - startNanos > 0 && answeredNanos - startNanos < 0) {
      return Failures.refused("UNREACHABLE", foreignProblem).toBuilder()
          .setRetryable(false)
          .build();
    }
    String problem = problem();
    return problem == null ? null : Failures.refused("UNREACHABLE", problem);
  }

  /** The connected addresses, or else those that are being dialed. */
  String describe() {
    List<Connection> asked = ready().isEmpty() ? connections() : ready();
    return asked.stream().map(each -> each.address).distinct().collect(Collectors.joining(", "));
  }

  void tick(Duration attemptTimeout, Duration pingTimeout) {
    for (Connection connection : connections()) {
      connection.closeIfSilent(attemptTimeout, System.nanoTime());
      connection.checkAlive(pingTimeout);
      // Afterwards, or its ping would count as one tick old at once.
      connection.checkParked(attemptTimeout, pingTimeout, System.nanoTime());
      if (discovers) {
        connection.pingIfIdle();
      }
    }
    if (++ticks % RENEWAL_CHECK_TICKS == 0) {
      dialWithRenewedCertificates();
    }
    discardSpareOfSameHost();
    if (++calmTicks * RemoteClient.TICK_MILLIS >= Endpoint.PROBE_MILLIS) {
      dialSpare();
      redialIfDisconnected();
    }
    endpoints.values().forEach(Endpoint::trim);
    endpoints
        .entrySet()
        .removeIf(
            each ->
                each.getValue().connections.isEmpty()
                    && !known.contains(each.getKey())
                    && each.getValue().millisSinceDial() > Endpoint.PROBE_MILLIS);
    wake();
  }

  /**
   * With a connection to a second host, a failover needs no TLS handshake. On busy hosts, the
   * handshakes of all clients take longer than the election, and delay it too. For that reason, a
   * spare is not dialed during a failover, but only after a calm period.
   */
  private void dialSpare() {
    List<Connection> open = connections();
    if (open.size() == 1 && open.get(0).isReady()) {
      Connection used = open.get(0);
      dialAnyInBackground(
          address -> !address.equals(used.address) && !isAt(endpoint(address).hostId, used));
    }
  }

  /**
   * Only over a connection does an idle client learn that the hosts it knows are being replaced.
   */
  private void redialIfDisconnected() {
    if (discovers && foundingId != 0 && connections().isEmpty()) {
      dialAnyInBackground(address -> true);
    }
  }

  private void dialAnyInBackground(Predicate<String> isWanted) {
    // At random, or the connections of all clients would fill one host's maxConnections.
    List<String> candidates = new ArrayList<>(known);
    Collections.shuffle(candidates);
    candidates.stream()
        .filter(isWanted)
        .filter(address -> endpoint(address).isProbeDue(ticks))
        .min(Comparator.comparing(address -> endpoint(address).isFailing))
        .ifPresent(this::maybeConnectInBackground);
  }

  /** Only the host's answer shows that two addresses are its own. */
  private void discardSpareOfSameHost() {
    List<Connection> open = ready();
    if (open.size() == 2 && isAt(open.get(1).hostId, open.get(0))) {
      Stream.of(open.get(1), open.get(0))
          .filter(Connection::isUnused)
          .findFirst()
          .ifPresent(Connection::discard);
    }
  }

  private static boolean isAt(long hostId, Connection connection) {
    return hostId != 0 && hostId == connection.hostId;
  }

  /**
   * A host sees a renewed certificate only in a handshake. The old connection serves until the new
   * one is ready, so a certificate that the hosts refuse fails no call.
   */
  private void dialWithRenewedCertificates() {
    readCertificates();
    for (Connection each : ready()) {
      if (!each.certificates.equals(certificates) && !endpoint(each.address).isConnecting()) {
        maybeConnectInBackground(each.address);
      }
    }
  }

  private void readCertificates() {
    Set<X509Certificate> now = tls == null ? Set.of() : tls.certificates();
    certificates = now.isEmpty() ? certificates : now;
  }

  void close() {
    isClosed = true;
    connections().forEach(connection -> connection.close("the client is closed"));
  }
}
