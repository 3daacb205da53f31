// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Records calls as the spans of a tracing system. {@code balsa-opentelemetry} implements it. Pass
 * one to the builder of a server, of a remote client, or of {@code NodeOptions}.
 *
 * <p>A span has types, sizes and indexes, and never a command's values. No trace context enters the
 * log, or is current during {@code apply}.
 *
 * <p><b>Threads.</b> Called on any thread, also on event loops and apply threads, so no method may
 * block. What one throws is logged once, and does not affect the call.
 */
@NullMarked
public interface CallTracer {
  /** Where a call is seen. */
  enum Side {
    /** In a remote client, with all its attempts. The parent is the calling thread's span. */
    CLIENT,
    /** At the remote port, for one attempt. The parent is the one that the client has sent. */
    SERVER,
    /** On a member, from its own program. The parent is the calling thread's span. */
    LOCAL
  }

  /**
   * Something that has happened during a call.
   *
   * @param sinceStartNanos when, from the start of the span
   * @param attributes strings and longs
   */
  record Event(String name, long sinceStartNanos, Map<String, Object> attributes) {}

  /** A call that has begun. */
  interface Span {
    /** Its context in the W3C format; empty if it has none. */
    String traceparent();

    /**
     * Ends the span. Called once.
     *
     * @param attributes strings and longs
     * @param failure the reason, such as {@code OVERLOADED}; null if the call was served
     */
    void end(
        long durationNanos,
        Map<String, Object> attributes,
        List<Event> events,
        @Nullable String failure);

    /**
     * The method that Balsa calls to end the span; by default it calls the other.
     *
     * @param isError in a client, whether the call has a failure; on a member, whether the metrics
     *     count it as failed, which excludes a command that the state machine has declined
     */
    default void end(
        long durationNanos,
        Map<String, Object> attributes,
        List<Event> events,
        @Nullable String failure,
        boolean isError) {
      end(durationNanos, attributes, events, failure);
    }
  }

  /**
   * Begins a span now.
   *
   * @param name such as {@code command Acquire}
   * @param traceparent what a client has sent to a {@link Side#SERVER}, which must be ignored if it
   *     is malformed; otherwise empty
   */
  Span start(Side side, String name, String traceparent);

  /**
   * The method that Balsa calls to begin a span; by default it calls the other.
   *
   * @param attributes the strings and longs that are known already, for a sampler
   */
  default Span start(Side side, String name, String traceparent, Map<String, Object> attributes) {
    return start(side, name, traceparent);
  }

  /**
   * Captures the calling thread's trace context. The executor must run a task at once, on the
   * thread that passes it, with that context as the current one. Balsa completes the call's future
   * through it. By default it sets no context.
   */
  default Executor captureContext() {
    return Runnable::run;
  }
}
