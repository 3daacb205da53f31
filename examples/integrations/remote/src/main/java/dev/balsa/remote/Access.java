// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.remote.Authorizer.Action;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.security.cert.X509Certificate;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Identifies callers and asks the authorizer. Safe for any thread. */
@NullMarked
final class Access implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteServer.class);
  private static final Context.Key<Caller> CALLER = Context.key("caller");

  private final Authorizer authorizer;
  private final AtomicBoolean hasThrown = new AtomicBoolean();

  Access(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** The caller of the gRPC method that is running. */
  static Caller caller() {
    return CALLER.get();
  }

  @Override
  public <I, O> ServerCall.Listener<I> interceptCall(
      ServerCall<I, O> call, Metadata headers, ServerCallHandler<I, O> next) {
    SSLSession tls = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    try {
      Caller caller =
          new Caller(tls == null ? null : (X509Certificate) tls.getPeerCertificates()[0]);
      return Contexts.interceptCall(
          Context.current().withValue(CALLER, caller), call, headers, next);
    } catch (SSLPeerUnverifiedException e) {
      throw new IllegalStateException("the handshake requires a client certificate", e);
    }
  }

  void check(Caller caller, Action action, long group) {
    try {
      if (authorizer.allows(caller, action, group)) {
        return;
      }
    } catch (RuntimeException e) {
      if (!hasThrown.getAndSet(true)) {
        LOG.warn(
            "the authorizer threw, which denies the request (logged once): {}",
            Failures.oneLine(e.toString()));
      }
    }
    throw new RemoteRefusedException(
        "PERMISSION_DENIED",
        "the server's authorizer does not allow "
            + action
            + " to "
            + caller
            + "; use another certificate, or change the authorizer");
  }
}
