// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.metrics.Meters;
import org.junit.jupiter.api.Test;

class HostMetricsTest {
  @Test
  void aHistogramBoundsItsQuantiles() {
    Meters.Distribution values = new Meters.Distribution();
    HostMetrics.Histogram histogram = new HostMetrics.Histogram(values);
    assertThat(histogram.quantile(0.5)).isZero();
    for (int i = 0; i < 99; i++) {
      values.record(5);
    }
    values.record(1_000);
    assertThat(histogram.count()).isEqualTo(100);
    assertThat(histogram.sum()).isEqualTo(99 * 5 + 1_000);
    assertThat(histogram.quantile(0.5)).isEqualTo(7);
    assertThat(histogram.quantile(1)).isEqualTo(1_023);
    assertThat(histogram.count(3)).isEqualTo(99);
  }

  @Test
  void extremesFindABucket() {
    Meters.Distribution values = new Meters.Distribution();
    HostMetrics.Histogram histogram = new HostMetrics.Histogram(values);
    values.record(0);
    values.record(-1);
    values.record(Long.MAX_VALUE);
    assertThat(histogram.count(0)).isEqualTo(2);
    assertThat(histogram.count(HostMetrics.Histogram.BUCKETS - 1)).isEqualTo(1);
    assertThat(histogram.quantile(1)).isEqualTo(Long.MAX_VALUE);
  }
}
