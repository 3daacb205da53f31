// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The text of {@code /metrics}. An application's meter may wait or throw, most likely during an
 * outage. So the server's meters are also in a second registry, which is served in that case.
 *
 * <p><b>Threads.</b> One thread binds and closes; any may scrape.
 */
@NullMarked
final class ServerMetrics implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ServerMetrics.class);

  /** Well within the 10 s that Prometheus allows by default. */
  private static final int TIMEOUT_SECONDS = 4;

  /** Bounds the threads that are lost to a meter that never returns. */
  private static final int MAX_SCRAPES = 8;

  /** The server's meters and the application's. */
  final PrometheusMeterRegistry shared = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  private final PrometheusMeterRegistry own = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  /** Separate, because an application may bind these too, and each pause would count twice. */
  private final PrometheusMeterRegistry gc = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  private final JvmGcMetrics gcListener = new JvmGcMetrics();
  private final AtomicBoolean isFailing = new AtomicBoolean();
  private final ExecutorService threads =
      new ThreadPoolExecutor(
          0, MAX_SCRAPES, 1, TimeUnit.MINUTES, new SynchronousQueue<>(), ServerMetrics::daemon);

  /** Registers the host's meters, and those of the JVM. */
  void bind(MeterBinder host) {
    for (PrometheusMeterRegistry registry : List.of(shared, own)) {
      host.bindTo(registry);
      new JvmMemoryMetrics().bindTo(registry);
      new UptimeMetrics().bindTo(registry);
    }
    gcListener.bindTo(gc);
  }

  String scrape() {
    String text = scrapeSharedOrOwn();
    return text.contains("# TYPE jvm_gc_max_data_size_bytes ") ? text : text + gc.scrape();
  }

  private String scrapeSharedOrOwn() {
    try {
      String text = scrapeShared();
      isFailing.set(false);
      return text;
    } catch (ExecutionException | TimeoutException | RejectedExecutionException e) {
      if (!isFailing.getAndSet(true)) {
        LOG.warn(
            "/metrics omits the application's meters while one of them throws, or they take over {} s; let a gauge read a field, and not wait for the group",
            TIMEOUT_SECONDS,
            e.getCause());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return own.scrape();
  }

  private String scrapeShared() throws ExecutionException, InterruptedException, TimeoutException {
    Future<String> text = threads.submit(() -> shared.scrape());
    try {
      return text.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } finally {
      text.cancel(true);
    }
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "balsa-scrape");
    thread.setDaemon(true);
    return thread;
  }

  @Override
  public void close() {
    threads.shutdownNow();
    gcListener.close();
    gc.close();
    shared.close();
    own.close();
  }
}
