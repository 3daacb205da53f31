// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.request;

import io.grpc.Context;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells when this member has lost its leader for good, and then ends the streams whose clients
 * would rather be told than wait: they ask another one then.
 *
 * <p>An election is no such loss. Whoever watched the member that led, and comes here when that has
 * died, would be sent away in the midst of it, and have to read everything again.
 *
 * <p><b>Threads.</b> Safe for use by any thread; ends streams on the timer's.
 */
public final class LeaderWatch {
  private static final Logger log = LoggerFactory.getLogger(LeaderWatch.class);

  /** Whether the client of the call under way has asked for that. */
  public static final Context.Key<Boolean> IS_WANTED = Context.keyWithDefault("hasleader", false);

  /** So many looks in a row must find no leader. */
  private static final int MAX_LOOKS = 3;

  private final BooleanSupplier hasLeader;
  private final Map<Object, Runnable> streams = new ConcurrentHashMap<>();
  private volatile int looksWithout;

  /**
   * Begins to look.
   *
   * @param pauseMillis between two looks: an election timeout
   */
  public LeaderWatch(BooleanSupplier hasLeader, Timer timer, long pauseMillis) {
    this.hasLeader = hasLeader;
    timer.every(pauseMillis, this::look);
  }

  /**
   * If the client of the call under way wants it, has this stream ended when there is no leader.
   */
  public void add(Object stream, Runnable end) {
    if (IS_WANTED.get()) {
      streams.put(stream, end);
    }
  }

  /** The stream has ended. */
  public void remove(Object stream) {
    streams.remove(stream);
  }

  /** Whether there has been no leader for longer than any election takes. */
  public boolean isLost() {
    // A leader may have been elected since the last check, and have served this very client.
    return looksWithout >= MAX_LOOKS && !hasLeader.getAsBoolean();
  }

  /** How many streams it would end. */
  public int size() {
    return streams.size();
  }

  private void look() {
    looksWithout = hasLeader.getAsBoolean() ? 0 : looksWithout + 1;
    if (isLost()) {
      for (Map.Entry<Object, Runnable> stream : streams.entrySet()) {
        streams.remove(stream.getKey());
        end(stream.getValue());
      }
    }
  }

  /** One that cannot be ended is no reason to let the others wait. */
  private static void end(Runnable stream) {
    try {
      stream.run();
    } catch (RuntimeException e) {
      log.warn("a stream could not be ended", e);
    }
  }
}
