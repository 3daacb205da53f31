// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.metrics.Meters;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

class MetricVisitorTest implements MetricVisitor {
  private final TestCluster cluster = new TestCluster(1, 3, options -> {});
  private final TestMember member = cluster.member(1);
  private final List<Metric> metrics = new ArrayList<>();
  private final Map<String, LongSupplier> values = new HashMap<>();

  @Override
  public void counter(Metric metric, LongSupplier value) {
    add(metric, Metric.Kind.COUNTER, value);
  }

  @Override
  public void gauge(Metric metric, LongSupplier value) {
    add(metric, Metric.Kind.GAUGE, value);
  }

  @Override
  public void histogram(Metric metric, HostMetrics.Histogram histogram) {
    add(metric, Metric.Kind.HISTOGRAM, histogram::count);
  }

  private void add(Metric metric, Metric.Kind kind, LongSupplier value) {
    assertThat(metric.kind()).isEqualTo(kind);
    metrics.add(metric);
    values.put(metric.name(), value);
  }

  private long value(String name) {
    return values.get(name).getAsLong();
  }

  @Test
  void everyMeterIsListedOnceAndDescribed() {
    member.host.metrics().visit(this);
    assertThat(metrics).hasSameSizeAs(Meters.class.getFields());
    assertThat(metrics.stream().map(Metric::name).toList())
        .isSorted()
        .doesNotHaveDuplicates()
        .allMatch(name -> name.matches("[a-z_]+"));
    assertThat(metrics)
        .noneMatch(metric -> metric.unit().isBlank() || metric.description().isBlank());
    assertThat(metrics)
        .filteredOn(metric -> metric.name().equals("apply_nanos"))
        .extracting(Metric::unit)
        .containsExactly("nanoseconds");
  }

  @Test
  void valuesAreLive() {
    member.host.metrics().visit(this);
    assertThat(List.of(value("groups"), value("leaders"), value("groups_without_leader")))
        .containsExactly(3L, 0L, 3L);
    cluster.tickUntil(() -> value("leaders") == 3);
    assertThat(value("groups_without_leader")).isZero();
    CompletableFuture<Integer> write = member.node().propose(Tally.command("abc"));
    assertThat(List.of(value("requests_pending"), value("request_bytes_pending")))
        .containsExactly(1L, 3L);
    cluster.tickUntilDone(write);
    assertThat(
            List.of(value("requests_pending"), value("proposals_appended"), value("apply_nanos")))
        .containsExactly(0L, 1L, 1L);
    member.machine().poison = "abc";
    cluster.tickUntilDone(member.node().propose(Tally.command("abc")));
    assertThat(List.of(value("groups"), value("leaders"))).containsExactly(2L, 2L);
  }
}
