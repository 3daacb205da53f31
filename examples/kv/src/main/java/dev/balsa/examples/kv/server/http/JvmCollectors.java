// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.prometheus.metrics.instrumentation.jvm.JvmBufferPoolMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmClassLoadingMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmCompilationMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryPoolAllocationMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmNativeMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmRuntimeInfoMetric;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.lang.management.ManagementFactory;
import org.jspecify.annotations.NullMarked;

/**
 * The same metrics as Prometheus's {@code JvmMetrics}, which takes a tenth of a member's start to
 * register. Those that only read the JVM's state wait for the first scrape.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class JvmCollectors {
  private final PrometheusRegistry registry;
  private boolean isComplete;

  JvmCollectors(PrometheusRegistry registry) {
    this.registry = registry;
    // This one counts from now on.
    JvmMemoryPoolAllocationMetrics.builder().register(registry);
  }

  /** Registers the rest, once. */
  synchronized void complete() {
    if (isComplete) {
      return;
    }
    isComplete = true;
    JvmBufferPoolMetrics.builder().register(registry);
    JvmClassLoadingMetrics.builder().register(registry);
    JvmCompilationMetrics.builder().register(registry);
    JvmGarbageCollectorMetrics.builder().register(registry);
    JvmMemoryMetrics.builder().register(registry);
    JvmRuntimeInfoMetric.builder().register(registry);
    JvmThreadsMetrics.builder().register(registry);
    ProcessMetrics.builder().register(registry);
    // It would start the MBean server just to learn that tracking is off.
    var vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    if (vm != null && !vm.getVMOption("NativeMemoryTracking").getValue().equals("off")) {
      JvmNativeMemoryMetrics.builder().register(registry);
    }
  }
}
