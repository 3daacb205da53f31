// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.measure;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Collects the samples of a benchmark that compares several sizes. */
@NullMarked
public final class Figures {
  private final Map<String, Map<Integer, List<Double>>> samples = new LinkedHashMap<>();

  /** Adds a sample of the named figure. */
  public void add(String name, int size, double value) {
    samples
        .computeIfAbsent(name, any -> new HashMap<>())
        .computeIfAbsent(size, any -> new ArrayList<>())
        .add(value);
  }

  /** The figures in the order of their first samples. */
  public List<String> names() {
    return List.copyOf(samples.keySet());
  }

  /** The median of a figure's samples; NaN if there are none. */
  public double median(String name, int size) {
    return spread(name, size).median();
  }

  /** The median and range of a figure's samples; all NaN if there are none. */
  public Spread spread(String name, int size) {
    return Spread.of(samples.getOrDefault(name, Map.of()).getOrDefault(size, List.of(Double.NaN)));
  }
}
