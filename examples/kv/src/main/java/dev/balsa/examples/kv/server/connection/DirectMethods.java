// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import io.grpc.Attributes;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The unary methods that a {@link DirectCall} may serve, and which request headers qualify for
 * that.
 *
 * <p><b>Threads.</b> Immutable.
 */
@NullMarked
public final class DirectMethods {
  private static final AsciiString POST = AsciiString.of("POST");
  private static final AsciiString CONTENT_TYPE = AsciiString.of("content-type");
  static final AsciiString GRPC = AsciiString.of("application/grpc");
  private static final AsciiString GRPC_PROTO = AsciiString.of("application/grpc+proto");
  private static final AsciiString ENCODING = AsciiString.of("grpc-encoding");
  private static final AsciiString IDENTITY = AsciiString.of("identity");

  /** Held headers are charged to no account, and each field takes several objects. */
  private static final int MAX_FIELDS = 64;

  /** The headers that interceptors and services read. A direct call has no other metadata. */
  private static final AsciiString[] METADATA = {
    AsciiString.of("token"),
    AsciiString.of("authorization"),
    AsciiString.of("hasleader"),
    AsciiString.of("client-api-version"),
    AsciiString.of("balsa-passed-on")
  };

  private final Map<AsciiString, Method> byPath = new HashMap<>();

  /**
   * Takes the unary methods of a service.
   *
   * @param service as {@link AdmissionHandler#guard} returns it
   * @param tracer measures the calls
   */
  @SuppressWarnings("unchecked") // A guarded method takes its requests unparsed.
  public DirectMethods(ServerServiceDefinition service, ServerStreamTracer.Factory tracer) {
    for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
      if (method.getMethodDescriptor().getType() != MethodDescriptor.MethodType.UNARY) {
        continue;
      }
      byPath.put(
          AsciiString.of("/" + method.getMethodDescriptor().getFullMethodName()),
          new Method((ServerMethodDefinition<InputStream, Object>) method, tracer));
    }
  }

  /** The method that these request headers call; null if gRPC's server must look at them. */
  @Nullable Method find(Http2Headers headers) {
    CharSequence path = headers.path();
    Method method = path == null ? null : byPath.get(AsciiString.of(path));
    if (method == null || !POST.contentEquals(headers.method()) || headers.size() > MAX_FIELDS) {
      return null;
    }
    CharSequence type = headers.get(CONTENT_TYPE);
    CharSequence encoding = headers.get(ENCODING);
    boolean isPlain =
        (GRPC.contentEquals(type) || GRPC_PROTO.contentEquals(type))
            && (encoding == null || IDENTITY.contentEquals(encoding));
    return isPlain ? method : null;
  }

  static Metadata metadataOf(Http2Headers headers) {
    List<byte[]> parts = null;
    for (AsciiString name : METADATA) {
      if (headers.get(name) != null) {
        parts = parts == null ? new ArrayList<>() : parts;
        for (CharSequence value : headers.getAll(name)) {
          parts.add(name.array());
          parts.add(AsciiString.of(value).toByteArray());
        }
      }
    }
    return parts == null
        ? new Metadata()
        : InternalMetadata.newMetadata(parts.toArray(new byte[0][]));
  }

  /** One method, and what its calls tell their tracer. */
  static final class Method extends ServerStreamTracer.ServerCallInfo<InputStream, Object> {
    final ServerMethodDefinition<InputStream, Object> definition;
    private final ServerStreamTracer.Factory tracers;

    private Method(
        ServerMethodDefinition<InputStream, Object> definition,
        ServerStreamTracer.Factory tracers) {
      this.definition = definition;
      this.tracers = tracers;
    }

    ServerStreamTracer startTracer(Metadata headers) {
      ServerStreamTracer tracer =
          tracers.newServerStreamTracer(getMethodDescriptor().getFullMethodName(), headers);
      tracer.serverCallStarted(this);
      return tracer;
    }

    @Override
    public MethodDescriptor<InputStream, Object> getMethodDescriptor() {
      return definition.getMethodDescriptor();
    }

    @Override
    public Attributes getAttributes() {
      return Attributes.EMPTY;
    }

    @Override
    public @Nullable String getAuthority() {
      return null;
    }
  }
}
