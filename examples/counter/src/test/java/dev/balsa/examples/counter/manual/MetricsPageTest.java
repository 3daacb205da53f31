// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.netty.TransportMetrics;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the tables in {@code docs/5-reference/metrics.md}, each under the name of its class. */
class MetricsPageTest {
  @Test
  void everyHostMetricHasItsTypeAndAUnit() throws IOException {
    Field[] metrics = HostMetrics.class.getFields();
    Map<String, List<String>> rows =
        checkNames(HostMetrics.class, Stream.of(metrics).map(Field::getName));
    for (Field metric : metrics) {
      List<String> row = rows.get(metric.getName());
      String type = metric.getType() == HostMetrics.Histogram.class ? "histogram" : "counter";
      assertThat(row.get(1)).as("type of %s", metric.getName()).isEqualTo(type);
      assertThat(row.get(2)).as("unit of %s", metric.getName()).isNotBlank();
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        Status.class,
        Status.PeerProgress.class,
        TransportMetrics.class,
        TransportMetrics.PeerMetrics.class
      })
  void everyRecordComponentIsListed(Class<?> type) throws IOException {
    checkNames(type, Stream.of(type.getRecordComponents()).map(RecordComponent::getName));
  }

  @Test
  void everyListenerCallbackIsListed() throws IOException {
    checkNames(NodeListener.class, Stream.of(NodeListener.class.getMethods()).map(Method::getName));
  }

  @Test
  void everyWalGaugeIsListed() throws IOException {
    checkNames(
        Wal.class,
        Stream.of(Wal.class.getMethods())
            .filter(method -> method.getDeclaringClass() == Wal.class)
            .filter(method -> method.getParameterCount() == 0)
            .filter(
                method ->
                    List.of(int.class, long.class, boolean.class).contains(method.getReturnType()))
            .map(Method::getName)
            .filter(name -> !name.startsWith("can")) // a capability
            .filter(name -> !name.equals("checkFilesInPlace")) // an action
            .filter(name -> !name.equals("maxEntryBytes"))); // an option
  }

  private static Map<String, List<String>> checkNames(Class<?> type, Stream<String> names)
      throws IOException {
    Map<String, List<String>> rows =
        Page.read("docs/5-reference/metrics.md").table(type.getSimpleName());
    assertThat(rows.keySet())
        .as("rows under '%s' in docs/5-reference/metrics.md", type.getSimpleName())
        .containsExactlyInAnyOrderElementsOf(names.distinct().toList());
    return rows;
  }
}
