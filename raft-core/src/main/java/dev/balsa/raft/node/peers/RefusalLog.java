// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.sched.HostLogger;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.MessageFormatter;

/**
 * Logs why handshakes are refused. A refused peer dials again every second, so each distinct line
 * is logged at most once in 30 seconds, and a bounded number of lines in that time.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class RefusalLog {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final int MAX_LINES = 256;

  private final NanoClock clock;

  /** When each recent line was logged. */
  private final Map<String, Long> logged = new LinkedHashMap<>();

  public RefusalLog(NanoClock clock) {
    this.clock = clock;
  }

  public synchronized void warn(String format, Object... arguments) {
    long now = clock.nanoTime();
    logged.values().removeIf(then -> now - then >= INTERVAL_NANOS);
    String line = MessageFormatter.arrayFormat(format, arguments).getMessage();
    if (logged.size() < MAX_LINES && logged.putIfAbsent(line, now) == null) {
      LOG.warn("{}", line);
    }
  }
}
