// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.health.CallOutcome;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.Metric.Kind;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.tls.CertificateExpiry;
import dev.balsa.remote.proto.Failure;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The metrics of a server. Safe for any thread. */
@NullMarked
final class PortMeters {
  private static final long MIN_TIMEOUT_NANOS = 1_000_000_000;

  final LongAdder commands = new LongAdder();
  final LongAdder queries = new LongAdder();
  final LongAdder adminCalls = new LongAdder();
  final LongAdder evictions = new LongAdder();
  final LongAdder connectionsRefused = new LongAdder();
  final AtomicInteger connections = new AtomicInteger();
  final AtomicInteger httpConnections = new AtomicInteger();
  final HostMetrics.Recorder requestNanos = new HostMetrics.Recorder();
  private final LongAdder served = new LongAdder();
  private final LongAdder refused = new LongAdder();
  private final LongAdder overloaded = new LongAdder();
  private final LongAdder denied = new LongAdder();
  private final LongAdder unknown = new LongAdder();

  /** Null without TLS. */
  final @Nullable CertificateExpiry expiry;

  final ClientCertificates clients;

  /** The host's; null for a port whose calls are not clients'. */
  final @Nullable Calls calls;

  /** For the warm-up, which must show in no metric of the host. */
  PortMeters(@Nullable CertificateExpiry expiry) {
    this(expiry, new ClientCertificates(() -> null, InstantSource.system()), null);
  }

  PortMeters(
      @Nullable CertificateExpiry expiry, ClientCertificates clients, @Nullable Calls calls) {
    this.expiry = expiry;
    this.clients = clients;
    this.calls = calls;
  }

  /** A command or query has ended; {@code failure} is null if it was served. */
  void onCallEnded(Calls.Kind kind, @Nullable Failure failure, long nanos) {
    if (failure == null) {
      served.increment();
      clients.lockouts.end();
    }
    if (calls != null) {
      calls.count(kind, outcomeOf(kind, failure, nanos), nanos);
    }
  }

  void onQueryThrew(long group, Throwable thrown) {
    if (calls != null) {
      calls.onQueryThrew(group, thrown);
    }
  }

  static CallOutcome outcomeOf(Calls.Kind kind, @Nullable Failure failure, long nanos) {
    if (failure == null) {
      return CallOutcome.SERVED;
    }
    // The client has given up on a query. With a very short deadline, that is its own choice.
    if (failure.getReason().equals("UNREACHABLE")) {
      return nanos >= MIN_TIMEOUT_NANOS ? CallOutcome.FAILED : CallOutcome.REDIRECTED;
    }
    if (failure.getReason().equals("QUERY_FAILED") && !failure.getCode().isEmpty()) {
      return CallOutcome.REJECTED;
    }
    // A query ends so if it throws an Error, which has been counted as an exception.
    return kind != Calls.Kind.COMMAND && failure.getReason().equals("INTERNAL")
        ? CallOutcome.INVALID
        : CallOutcome.of(failure.getReason());
  }

  void onFailure(Failure failure) {
    if (failure.getOutcome() != Failure.Outcome.REFUSED) {
      unknown.increment();
      return;
    }
    refused.increment();
    switch (failure.getReason()) {
      case "OVERLOADED" -> overloaded.increment();
      case "PERMISSION_DENIED" -> denied.increment();
      default -> {}
    }
  }

  void visit(MetricVisitor to, MemoryBudget budget, InFlight inFlight, WatchLimits watches) {
    counter(to, "commands", "requests", "Commands and session requests received", commands);
    counter(to, "queries", "requests", "Queries and watch requests received", queries);
    counter(to, "admin_calls", "calls", "Administrative calls received", adminCalls);
    counter(to, "served", "requests", "Commands and queries served", served);
    counter(to, "refused", "requests", "Requests refused, for any reason", refused);
    counter(to, "overloaded", "requests", "Requests refused with OVERLOADED", overloaded);
    counter(to, "denied", "requests", "Requests refused with PERMISSION_DENIED", denied);
    counter(to, "outcomes_unknown", "requests", "Requests with an unknown outcome", unknown);
    counter(
        to,
        "connections_refused",
        "connections",
        "Connections closed at maxConnections",
        connectionsRefused);
    counter(to, "evictions", "connections", "Slow clients disconnected", evictions);
    LongSupplier open = () -> connections.get() + httpConnections.get();
    gauge(to, "connections", "connections", "Open client connections", open);
    gauge(to, "requests_in_flight", "requests", "Commands and queries running", inFlight::count);
    gauge(to, "watches", "requests", "Watches that wait for a change", watches::count);
    gauge(to, "watch_bytes", "bytes", "Memory charged to watches", watches::bytes);
    gauge(to, "memory_bytes", "bytes", "Memory charged to clients", budget::usedBytes);
    gauge(to, "memory_limit_bytes", "bytes", "The server's memoryBytes", () -> budget.capacity);
    gauge(
        to,
        "certificates_expiring",
        "certificates",
        "Own certificates in the last tenth of their life, expired, or unusable",
        () -> expiry == null ? 0 : expiry.expiring());
    gauge(
        to,
        "client_certificates_expiring",
        "certificates",
        "Clients' certificates in the last tenth of their life, or expired",
        clients::expiring);
    gauge(
        to,
        "clients_locked_out",
        "boolean",
        "1 if expired clients have been refused for a minute, and no call was served",
        () -> clients.lockouts.isLasting() ? 1 : 0);
    if (expiry != null) {
      gauge(
          to,
          "certificate_expiry_timestamp_seconds",
          "seconds",
          "When the first own certificate expires, in Unix time",
          expiry::expirySeconds);
    }
    to.histogram(
        new Metric(
            Kind.HISTOGRAM,
            "remote_request_nanos",
            "nanoseconds",
            "Time from a parsed command or query to its response"),
        requestNanos.histogram());
  }

  private static void counter(
      MetricVisitor to, String name, String unit, String help, LongAdder value) {
    to.counter(new Metric(Kind.COUNTER, "remote_" + name, unit, help), value::sum);
  }

  private static void gauge(
      MetricVisitor to, String name, String unit, String help, LongSupplier value) {
    to.gauge(new Metric(Kind.GAUGE, "remote_" + name, unit, help), value);
  }
}
