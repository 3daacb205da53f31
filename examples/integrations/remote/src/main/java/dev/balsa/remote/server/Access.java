// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.model.GatedFeature;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.tls.pem.Subjects;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.Caller;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.server.ServerOptions.SessionBinding;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Identifies callers and asks the authorizer. Safe for any thread. */
@NullMarked
final class Access implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(PortLogger.NAME);
  private static final int MAX_NAME_CHARS = 200;
  private static final int DEFAULT_SHARE_PERCENT = 50;
  private static final Context.Key<CallerIdentity> CALLER = Context.key("caller");

  private final Authorizer authorizer;
  private final Function<@Nullable X509Certificate, Caller> callers;
  private final AtomicBoolean hasThrown = new AtomicBoolean();

  /** 0 for the default, which applies only to groups in strict mode. */
  private final int sharePercent;

  private final SessionBinding binding;
  private final ServerOptions.@Nullable Tls portTls;

  Access(ServerOptions options, Function<@Nullable X509Certificate, Caller> callers) {
    this.authorizer = options.authorizer();
    this.sharePercent = options.sessionSharePercent();
    this.portTls = options.tls();
    this.binding = portTls == null ? SessionBinding.NEVER : options.sessionBinding();
    this.callers = callers;
  }

  /** The caller of the gRPC method that is running. */
  static CallerIdentity caller() {
    return CALLER.get();
  }

  @Override
  public <I, O> ServerCall.Listener<I> interceptCall(
      ServerCall<I, O> call, Metadata headers, ServerCallHandler<I, O> next) {
    ServerConnection connection = ServerConnection.ofStartingCall();
    CallerIdentity caller = connection.caller;
    if (caller == null) {
      SSLSession tls = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
      caller = identify(tls);
      connection.caller = caller;
      SocketAddress address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
      connection.callerName = nameOf(tls, address);
      if (address instanceof InetSocketAddress client) {
        connection.address = NetUtil.toSocketAddressString(client);
      }
    }
    return Contexts.interceptCall(Context.current().withValue(CALLER, caller), call, headers, next);
  }

  /** An address has no port, so that a caller's connections count together. */
  private static String nameOf(@Nullable SSLSession tls, @Nullable SocketAddress address) {
    String name = address instanceof InetSocketAddress client ? client.getHostString() : "unknown";
    try {
      name = tls == null ? name : nameOf((X509Certificate) tls.getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException | CertificateParsingException e) {
      // Its address names it.
    }
    // Quoted, because a subject may look like the rest of a notice.
    String text = name.length() > MAX_NAME_CHARS ? name.substring(0, MAX_NAME_CHARS) + "..." : name;
    return '"' + Failures.oneLine(text).replace('"', '\'') + '"';
  }

  private static String nameOf(X509Certificate certificate) throws CertificateParsingException {
    String subject = Subjects.textOf(certificate);
    return subject.isEmpty() ? alternativeNames(certificate) : subject;
  }

  /** Stored sessions have a hash of this text, so it must stay the same in every release. */
  private static String ownerNameOf(X509Certificate certificate)
      throws CertificateParsingException {
    String subject = certificate.getSubjectX500Principal().getName();
    return subject.isEmpty() ? alternativeNames(certificate) : subject;
  }

  private CallerIdentity identify(@Nullable SSLSession tls) {
    int share = sharePercent == 0 ? DEFAULT_SHARE_PERCENT : sharePercent;
    if (tls == null) {
      // Behind a proxy all clients have one address, so each connection counts as a caller.
      return new CallerIdentity(
          callers.apply(null),
          new Session.Owner(ThreadLocalRandom.current().nextLong(), share, false),
          null);
    }
    try {
      List<X509Certificate> chain =
          Arrays.stream(tls.getPeerCertificates()).map(X509Certificate.class::cast).toList();
      X509Certificate certificate = chain.get(0);
      return new CallerIdentity(
          callers.apply(certificate),
          Session.Owner.of(ownerNameOf(certificate), share, false),
          // The warm-up has a TLS connection, and no port.
          portTls == null ? null : new RevocationCheck(portTls.clients(), chain));
    } catch (SSLPeerUnverifiedException | CertificateParsingException e) {
      throw new IllegalStateException("the handshake requires a valid client certificate", e);
    }
  }

  /** A certificate without a subject, as SPIFFE issues them, must have these. */
  private static String alternativeNames(X509Certificate certificate)
      throws CertificateParsingException {
    return Arrays.deepToString(
        certificate.getSubjectAlternativeNames().stream().map(List::toArray).toArray());
  }

  /** The owner of the session or key that a request adds or uses on this replica; null for none. */
  Session.@Nullable Owner ownerOf(CallerIdentity caller, Request request, RaftNode<?> node) {
    // A service of an earlier release may rely on one caller having the whole table.
    boolean isLimited =
        sharePercent == 0
            ? binding == SessionBinding.ALWAYS || GroupSettings.of(node).isStrict()
            : sharePercent < 100;
    boolean opens = request.hasOpenSession() || request.hasOpenOrderedSession();
    boolean isForSession = opens || request.hasCloseSession() || request.getSession() != 0;
    boolean isBound = (isLimited || isForSession) && isBound(opens, node);
    if (!isLimited && !isBound) {
      return null;
    }
    Session.Owner owner = caller.owner();
    return new Session.Owner(owner.id(), isLimited ? owner.sharePercent() : 100, isBound);
  }

  /**
   * New sessions are bound by default only from the level of {@link GatedFeature#BOUND_SESSIONS}.
   * Their commands name the caller at lower levels too, because this replica may lag behind a
   * raise.
   */
  private boolean isBound(boolean opens, RaftNode<?> node) {
    return switch (binding) {
      case ALWAYS -> true;
      case NEVER -> false;
      case AUTOMATIC ->
          !opens || GatedFeature.BOUND_SESSIONS.isOn(node.status().membership().featureLevel());
    };
  }

  void check(CallerIdentity caller, Action action, long group) {
    if (caller.revocation() != null && caller.revocation().isRevoked()) {
      throw new RequestRefusedException(
          "PERMISSION_DENIED",
          "the certificate of %s has been revoked; connect with a new one".formatted(caller));
    }
    try {
      if (authorizer.allows(caller.caller(), action, group)) {
        return;
      }
    } catch (RuntimeException e) {
      if (!hasThrown.getAndSet(true)) {
        LOG.warn(
            "the authorizer threw, which denies the request (logged once): {}",
            Failures.oneLine(e.toString()));
      }
    }
    throw new RequestRefusedException(
        "PERMISSION_DENIED",
        "the server's authorizer does not allow %s to %s; %s"
            .formatted(action, caller, remedy(caller.caller(), action)));
  }

  private static String remedy(Caller caller, Action action) {
    if (action == Action.COMMAND || action == Action.QUERY) {
      return "use another certificate, or change the authorizer(...) of the remote port";
    }
    String setting =
        caller.certificate().isPresent()
            ? "use a certificate whose common name is in the server's balsa.remote.admins"
            : "on the server, set up TLS and balsa.remote.admins, or set balsa.remote.allow-any-admin=true, which admits anyone who reaches the port";
    return setting
        + "; if the service builds the port or its authorizer itself, change authorizer(...) instead";
  }
}
