// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.micrometer.BalsaMetrics;
import dev.balsa.remote.RemoteServer;
import dev.balsa.server.host.RemoteFactory;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/** Keeps the remote port open while the web server runs. */
@NullMarked
final class RemoteLifecycle implements SmartLifecycle {
  /** The phase in which Boot starts and stops its web server. */
  private static final int PHASE = DEFAULT_PHASE - 2048;

  private final RemoteFactory factory;
  private final Supplier<RemoteServer.Builder> builder;
  private final BalsaMetrics metrics;
  private @Nullable RemoteServer server;
  private Runnable removeMeters = () -> {};

  RemoteLifecycle(
      RemoteFactory factory, BalsaMetrics metrics, Supplier<RemoteServer.Builder> builder) {
    this.metrics = metrics;
    this.factory = factory;
    this.builder = builder;
  }

  @Override
  public synchronized void start() {
    server = factory.start(builder.get());
    if (server != null) {
      removeMeters = metrics.include(server::visitMetrics);
    }
  }

  @Override
  public synchronized void stop() {
    if (server != null) {
      server.close();
      removeMeters.run();
      server = null;
    }
  }

  @Override
  public synchronized boolean isRunning() {
    return server != null;
  }

  @Override
  public int getPhase() {
    return PHASE;
  }
}
