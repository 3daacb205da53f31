// SPDX-License-Identifier: Apache-2.0
package dev.balsa.opentelemetry;

import dev.balsa.raft.spi.CallTracer;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Records Balsa's calls as OpenTelemetry spans.
 *
 * <pre>{@code
 * RemoteClient.builder(addresses).tracer(BalsaTracing.of(openTelemetry))
 * BalsaServer.of(protocol, machine, queries).tracer(BalsaTracing.of(openTelemetry))
 * }</pre>
 *
 * <p><b>Threads.</b> Safe for any thread, and for several clients and servers. A span starts on the
 * thread of its call, and is ended by a daemon thread, so that no exporter can delay a call. That
 * thread exists only while there are spans. If 16,384 wait for it, further ones are dropped.
 */
@NullMarked
public final class BalsaTracing implements CallTracer, AutoCloseable {
  private static final String SYSTEM = "balsa";
  private static final String TRACEPARENT = "traceparent";

  private static final TextMapGetter<String> HEADER =
      new TextMapGetter<>() {
        @Override
        public Iterable<String> keys(String traceparent) {
          return List.of(TRACEPARENT);
        }

        @Override
        public @Nullable String get(@Nullable String traceparent, String key) {
          return key.equals(TRACEPARENT) ? traceparent : null;
        }
      };

  private final Tracer tracer;
  private final SpanEnder ender = new SpanEnder();

  private BalsaTracing(Tracer tracer) {
    this.tracer = tracer;
  }

  /**
   * Uses this instance's sampler and exporters, under the instrumentation scope {@code dev.balsa}.
   */
  public static BalsaTracing of(OpenTelemetry openTelemetry) {
    return new BalsaTracing(openTelemetry.getTracer("dev.balsa"));
  }

  @Override
  public Span start(Side side, String name, String traceparent) {
    return start(side, name, traceparent, Map.of());
  }

  @Override
  public Span start(Side side, String name, String traceparent, Map<String, Object> attributes) {
    Instant start = Instant.now();
    SpanKind kind =
        switch (side) {
          case CLIENT -> SpanKind.CLIENT;
          case SERVER -> SpanKind.SERVER;
          case LOCAL -> SpanKind.INTERNAL;
        };
    Context parent = side == Side.SERVER ? contextOf(traceparent) : Context.current();
    var builder = tracer.spanBuilder(name).setSpanKind(kind).setParent(parent);
    builder
        .setAttribute("rpc.system.name", SYSTEM)
        .setAttribute("rpc.system", SYSTEM) // its name in earlier versions of the conventions
        .setAttribute("rpc.method", name)
        .setAllAttributes(convert(attributes));
    return new Started(builder.setStartTimestamp(start).startSpan(), start);
  }

  @Override
  public Executor captureContext() {
    Context context = Context.current();
    return task -> context.wrap(task).run();
  }

  /** The root if the text is malformed. */
  private static Context contextOf(String traceparent) {
    return traceparent.isEmpty()
        ? Context.root()
        : W3CTraceContextPropagator.getInstance().extract(Context.root(), traceparent, HEADER);
  }

  /**
   * Waits up to 5 s until the SDK has the spans of all calls that have ended. Call it after closing
   * the clients and servers, and before closing the SDK; otherwise the last spans may be lost.
   */
  @Override
  public void close() {
    ender.flush();
  }

  private final class Started implements Span {
    private final io.opentelemetry.api.trace.Span span;
    private final Instant start;

    Started(io.opentelemetry.api.trace.Span span, Instant start) {
      this.span = span;
      this.start = start;
    }

    @Override
    public String traceparent() {
      SpanContext id = span.getSpanContext();
      return id.isValid()
          ? String.join("-", "00", id.getTraceId(), id.getSpanId(), id.getTraceFlags().asHex())
          : "";
    }

    @Override
    public void end(
        long durationNanos,
        Map<String, Object> attributes,
        List<Event> events,
        @Nullable String failure) {
      end(durationNanos, attributes, events, failure, failure != null);
    }

    @Override
    public void end(
        long durationNanos,
        Map<String, Object> attributes,
        List<Event> events,
        @Nullable String failure,
        boolean isError) {
      if (!span.isRecording()) {
        return;
      }
      ender.add(
          () -> {
            span.setAllAttributes(convert(attributes));
            for (Event event : events) {
              span.addEvent(
                  event.name(),
                  convert(event.attributes()),
                  start.plusNanos(event.sinceStartNanos()));
            }
            if (failure != null) {
              span.setAttribute("error.type", failure);
              if (isError) {
                span.setStatus(StatusCode.ERROR, failure);
              }
            }
            span.end(start.plusNanos(durationNanos));
          });
    }
  }

  private static Attributes convert(Map<String, Object> values) {
    AttributesBuilder attributes = Attributes.builder();
    values.forEach(
        (key, value) -> {
          if (value instanceof Long number) {
            attributes.put(key, number.longValue());
          } else {
            attributes.put(key, value.toString());
          }
        });
    return attributes.build();
  }
}
