// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.Metric.Kind;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.tls.CertificateExpiry;
import dev.balsa.remote.proto.Failure;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The metrics of a server. Safe for any thread. */
@NullMarked
final class PortMeters {
  final LongAdder commands = new LongAdder();
  final LongAdder queries = new LongAdder();
  final LongAdder adminCalls = new LongAdder();
  final LongAdder evictions = new LongAdder();
  final LongAdder connectionsRefused = new LongAdder();
  final AtomicInteger connections = new AtomicInteger();
  final HostMetrics.Recorder requestNanos = new HostMetrics.Recorder();
  private final LongAdder refused = new LongAdder();
  private final LongAdder overloaded = new LongAdder();
  private final LongAdder denied = new LongAdder();
  private final LongAdder unknown = new LongAdder();

  /** Null without TLS. */
  final @Nullable CertificateExpiry expiry;

  PortMeters(@Nullable CertificateExpiry expiry) {
    this.expiry = expiry;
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
    gauge(to, "connections", "connections", "Open client connections", connections::get);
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
