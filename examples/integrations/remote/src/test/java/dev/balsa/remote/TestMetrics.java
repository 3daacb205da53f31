// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** Reads a port's metrics. The tests of balsa-admin use it too. */
public final class TestMetrics {
  private TestMetrics() {}

  /** A counter or gauge of the port, or the count of a histogram. */
  public static long metric(RemoteServer server, String name) {
    Map<String, Long> values = new HashMap<>();
    server.visitMetrics(
        new MetricVisitor() {
          @Override
          public void counter(Metric metric, LongSupplier value) {
            values.put(metric.name(), value.getAsLong());
          }

          @Override
          public void gauge(Metric metric, LongSupplier value) {
            counter(metric, value);
          }

          @Override
          public void histogram(Metric metric, HostMetrics.Histogram histogram) {
            counter(metric, histogram::count);
          }
        });
    return values.get("remote_" + name);
  }
}
