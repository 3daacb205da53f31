// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.node.metrics.Meters;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Lists the public fields of {@link Meters} by reflection, so that none can be left out. */
@NullMarked
final class MetricList {
  private static final List<Field> FIELDS =
      Arrays.stream(Meters.class.getFields())
          .sorted(Comparator.comparing(MetricList::nameOf))
          .toList();

  private MetricList() {}

  /** One call of a visitor for each metric, ordered by name. */
  static List<Consumer<MetricVisitor>> of(Meters meters) {
    return FIELDS.stream().map(field -> visitOf(field, meters)).toList();
  }

  private static Consumer<MetricVisitor> visitOf(Field field, Meters meters) {
    Object meter;
    try {
      meter = field.get(meters);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("the metric " + field.getName() + " cannot be read", e);
    }
    if (meter instanceof Meters.Distribution values) {
      HostMetrics.Histogram histogram = new HostMetrics.Histogram(values);
      return visitor -> visitor.histogram(describe(field, Metric.Kind.HISTOGRAM), histogram);
    }
    if (meter instanceof Meters.Gauge gauge) {
      LongSupplier value = gauge::value;
      return visitor -> visitor.gauge(describe(field, Metric.Kind.GAUGE), value);
    }
    LongSupplier value =
        meter instanceof AtomicLong count ? count::get : ((Meters.Count) meter)::value;
    return visitor -> visitor.counter(describe(field, Metric.Kind.COUNTER), value);
  }

  private static Metric describe(Field field, Metric.Kind kind) {
    String name = nameOf(field);
    Meters.Help help = field.getAnnotation(Meters.Help.class);
    if (help != null) {
      return new Metric(kind, name, help.unit(), help.text());
    }
    String unit =
        name.endsWith("nanos") ? "nanoseconds" : name.contains("bytes") ? "bytes" : "events";
    return new Metric(kind, name, unit, name.replace('_', ' '));
  }

  private static String nameOf(Field field) {
    return field.getName().replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT);
  }
}
