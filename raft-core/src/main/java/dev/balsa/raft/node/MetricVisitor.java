// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Receives each metric once, with a live view of its value, to register it with a monitoring
 * library such as Micrometer or the Prometheus client. See {@link HostMetrics#visit}.
 *
 * <p><b>Threads.</b> Called on the thread that calls {@code visit}. The views may be kept and read
 * by any thread, also after the host has stopped. Their source holds them strongly, so a registry
 * may refer to them weakly.
 */
@NullMarked
public interface MetricVisitor {
  /** A total that only rises. */
  void counter(Metric metric, LongSupplier value);

  /** A current value that rises and falls. */
  void gauge(Metric metric, LongSupplier value);

  /** A distribution of values, in power-of-two buckets. */
  void histogram(Metric metric, HostMetrics.Histogram values);
}
