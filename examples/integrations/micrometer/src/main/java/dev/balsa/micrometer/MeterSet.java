// SPDX-License-Identifier: Apache-2.0
package dev.balsa.micrometer;

import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleSupplier;
import java.util.function.IntToDoubleFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Meters that share their tags and are removed together. Not thread-safe. */
@NullMarked
final class MeterSet implements MetricVisitor {
  private static final String PREFIX = "balsa.";

  /**
   * Exponents of 2. Durations have buckets from 66 microseconds to 69 s, and counts up to 4,095.
   */
  private static final int FIRST_NANOS_BUCKET = 16;

  private static final int LAST_NANOS_BUCKET = 36;
  private static final int LAST_COUNT_BUCKET = 12;

  private final MeterRegistry registry;
  private final Tags tags;
  private final List<Meter> meters = new ArrayList<>();

  MeterSet(MeterRegistry registry, Tags tags) {
    this.registry = registry;
    this.tags = tags;
  }

  /** An empty set with the same tags. */
  MeterSet sibling() {
    return new MeterSet(registry, tags);
  }

  /** An empty set with one more tag. */
  MeterSet tagged(String key, long id) {
    return new MeterSet(registry, tags.and(key, Long.toUnsignedString(id)));
  }

  @Override
  public void counter(Metric metric, LongSupplier value) {
    counter(metric.name(), metric.description(), value);
  }

  void counter(String name, String description, LongSupplier value) {
    total(name, description, () -> (double) value.getAsLong());
  }

  void total(String name, String description, DoubleSupplier value, String... moreTags) {
    // Micrometer holds the object weakly and the function strongly, so the function captures it.
    meters.add(
        FunctionCounter.builder(PREFIX + name, value, _ -> value.getAsDouble())
            .tags(tags.and(moreTags))
            .description(description)
            .register(registry));
  }

  @Override
  public void gauge(Metric metric, LongSupplier value) {
    gauge(metric.name(), metric.description(), value::getAsLong);
    if (metric.name().endsWith("_nanos")) {
      String name = metric.name().replaceFirst("_nanos$", "_seconds");
      gauge(name, metric.name() + " in seconds", () -> value.getAsLong() / 1e9);
    }
  }

  void gauge(String name, String description, Supplier<Number> value, String... moreTags) {
    meters.add(
        Gauge.builder(PREFIX + name, value)
            .tags(tags.and(moreTags))
            .description(description)
            .register(registry));
  }

  @Override
  public void histogram(Metric metric, HostMetrics.Histogram values) {
    histogram(metric.name(), metric.description(), values, 1);
    if (metric.name().endsWith("_nanos")) {
      String name = metric.name().replaceFirst("_nanos$", "_seconds");
      histogram(name, metric.name() + " in seconds", values, 1e9);
      buckets(name, values, FIRST_NANOS_BUCKET, LAST_NANOS_BUCKET, bucket -> (1L << bucket) / 1e9);
    } else {
      buckets(metric.name(), values, 1, LAST_COUNT_BUCKET, bucket -> (1 << bucket) - 1);
    }
  }

  /**
   * Micrometer cannot adopt buckets that are filled elsewhere, so each is a counter. The suffix
   * {@code _bucket} is reserved in Prometheus's client, and histogram_quantile needs only the tag.
   */
  private void buckets(
      String name, HostMetrics.Histogram values, int first, int last, IntToDoubleFunction bound) {
    String description = "Number of values of " + name + " up to le";
    for (int bucket = first; bucket <= last; bucket++) {
      int highest = bucket;
      total(
          name + "_buckets",
          description,
          () -> (double) IntStream.rangeClosed(0, highest).mapToLong(values::count).sum(),
          "le",
          Double.toString(bound.applyAsDouble(bucket)));
    }
    total(name + "_buckets", description, () -> (double) values.count(), "le", "+Inf");
  }

  /** The quantiles since the start, the count and the sum. */
  private void histogram(
      String name, String description, HostMetrics.Histogram values, double divisor) {
    for (double quantile : new double[] {0.5, 0.99}) {
      gauge(
          name,
          description,
          () -> values.quantile(quantile) / divisor,
          "phi",
          Double.toString(quantile));
    }
    counter(name + "_observations", "Number of values of " + name, values::count);
    total(name + "_accumulated", "Sum of the values of " + name, () -> values.sum() / divisor);
  }

  void remove() {
    meters.forEach(registry::remove);
    meters.clear();
  }
}
