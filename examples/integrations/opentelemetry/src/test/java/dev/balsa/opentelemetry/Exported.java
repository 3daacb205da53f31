// SPDX-License-Identifier: Apache-2.0
package dev.balsa.opentelemetry;

import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.LinkData;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import io.opentelemetry.sdk.trace.samplers.SamplingResult;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;

/** The real SDK, which exports inside {@code Span.end}, into a list. */
final class Exported implements SpanExporter {
  final BlockingQueue<SpanData> spans = new LinkedBlockingQueue<>();

  /** What the sampler has last seen of each kind of span. */
  final Map<SpanKind, Attributes> sampled = new ConcurrentHashMap<>();

  final OpenTelemetrySdk sdk =
      OpenTelemetrySdk.builder()
          .setTracerProvider(
              SdkTracerProvider.builder()
                  .setSampler(new RecordingSampler())
                  .addSpanProcessor(SimpleSpanProcessor.create(this))
                  .build())
          .build();
  volatile Runnable beforeExport = () -> {};

  private final class RecordingSampler implements Sampler {
    private final Sampler standard = Sampler.parentBased(Sampler.alwaysOn());

    @Override
    public SamplingResult shouldSample(
        Context parent,
        String trace,
        String name,
        SpanKind kind,
        Attributes attributes,
        List<LinkData> links) {
      sampled.put(kind, attributes);
      return standard.shouldSample(parent, trace, name, kind, attributes, links);
    }

    @Override
    public String getDescription() {
      return "recording";
    }
  }

  @Override
  public CompletableResultCode export(Collection<SpanData> ended) {
    beforeExport.run();
    spans.addAll(ended);
    return flush();
  }

  @Override
  public CompletableResultCode flush() {
    return CompletableResultCode.ofSuccess();
  }

  @Override
  public CompletableResultCode shutdown() {
    return flush();
  }
}
