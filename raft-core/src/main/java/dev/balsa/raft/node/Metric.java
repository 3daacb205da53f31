// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import org.jspecify.annotations.NullMarked;

/** Describes one metric to a {@link MetricVisitor}. Immutable. */
@NullMarked
public final class Metric {
  /** How a metric's values behave. */
  public enum Kind {
    /** A total that only rises. */
    COUNTER,
    /** A current value that rises and falls. */
    GAUGE,
    /** A distribution of values. */
    HISTOGRAM
  }

  private final Kind kind;
  private final String name;
  private final String unit;
  private final String description;

  /** For log engines and transports that list their metrics as the host does. */
  public Metric(Kind kind, String name, String unit, String description) {
    this.kind = kind;
    this.name = name;
    this.unit = unit;
    this.description = description;
  }

  /** Matches the method of the visitor that received this metric. */
  public Kind kind() {
    return kind;
  }

  /** Unique, in snake case and without a prefix, such as {@code entries_applied}. */
  public String name() {
    return name;
  }

  /** A plural noun, such as {@code entries}, {@code bytes} or {@code nanoseconds}. */
  public String unit() {
    return unit;
  }

  /** One line of help text. */
  public String description() {
    return description;
  }

  @Override
  public String toString() {
    return name;
  }
}
