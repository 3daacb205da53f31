// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.netty.address.Address;
import dev.balsa.raft.netty.address.CertificateHosts;
import dev.balsa.raft.netty.address.Hosts;
import dev.balsa.raft.netty.support.NettyVersions;
import dev.balsa.raft.netty.tls.Certificates;
import io.netty.channel.Channel;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.concurrent.Executor;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * TLS between members: both sides prove who they are. A member's certificate is for the host at
 * which the cluster finds it, so that no member can speak as another one.
 */
final class PeerTls {
  /** TLS 1.3 alone: both sides are ours, and it knows no renegotiation. */
  private static final String[] PROTOCOLS = {"TLSv1.3"};

  private final Certificates certificates;
  private final Executor tasks;
  private final boolean checksClientHost;

  /**
   * All that members need for it.
   *
   * @param tasks runs what is costly in a handshake, off the event loops
   */
  PeerTls(Certificates certificates, Executor tasks) {
    NettyVersions.requireFitForTls();
    this.tasks = tasks;
    this.checksClientHost = certificates.checksClientHost();
    this.certificates = certificates;
  }

  /**
   * A context for one connection. With a shared one a session could be resumed, in either
   * direction, and its certificate would outlive its revocation, its expiry and the removal of its
   * CA.
   */
  private SSLContext newContext() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          new KeyManager[] {certificates.keyManager()},
          new TrustManager[] {
            new HostCheck(certificates.trustManager(), certificates.authenticatesPeers())
          },
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM has no TLS", e);
    }
  }

  X509TrustManager trust() {
    return certificates.trustManager();
  }

  /** For a connection that was made to us. */
  SslHandler accepting() {
    SSLEngine engine = newContext().createSSLEngine();
    engine.setUseClientMode(false);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setProtocols(PROTOCOLS);
    parameters.setNeedClientAuth(true);
    engine.setSSLParameters(parameters);
    return handler(engine);
  }

  /** For a connection that we make: whoever answers has a certificate for this host. */
  SslHandler dialling(Address address) {
    SSLEngine engine =
        newContext().createSSLEngine(Hosts.canonical(address.host()), address.port());
    engine.setUseClientMode(true);
    engine.setSSLParameters(dialling(engine.getSSLParameters()));
    return handler(engine);
  }

  /** The same for a plain socket that is connected. */
  Socket dialling(Socket connected, Address address) throws IOException {
    SSLSocket socket =
        (SSLSocket)
            newContext()
                .getSocketFactory()
                .createSocket(connected, Hosts.canonical(address.host()), address.port(), true);
    socket.setSSLParameters(dialling(socket.getSSLParameters()));
    return socket;
  }

  private static SSLParameters dialling(SSLParameters parameters) {
    parameters.setProtocols(PROTOCOLS);
    return parameters;
  }

  private SslHandler handler(SSLEngine engine) {
    SslHandler handler = new SslHandler(engine, tasks);
    // Dial and Acceptor have one deadline for both handshakes, and log it when it passes.
    handler.setHandshakeTimeoutMillis(0);
    return handler;
  }

  /**
   * Whether the other side of a connection that was made to us has a certificate for this host. Its
   * handshake is done.
   */
  boolean isFor(Channel channel, String host) {
    if (!checksClientHost) {
      return true;
    }
    try {
      SSLEngine engine = channel.pipeline().get(SslHandler.class).engine();
      return CertificateHosts.isFor(
          (X509Certificate) engine.getSession().getPeerCertificates()[0], host);
    } catch (SSLPeerUnverifiedException | CertificateParsingException e) {
      return false;
    }
  }

  /**
   * Checks this member's own chain as a peer with the same settings would.
   *
   * @param address where the cluster finds this member; empty if that is not known
   */
  void verifyOwn(X509Certificate[] chain, boolean isForServer, String address)
      throws CertificateException {
    String keyExchange = "UNKNOWN"; // as the JVM names that of TLS 1.3
    if (isForServer) {
      certificates.trustManager().checkServerTrusted(chain, keyExchange);
    } else {
      certificates.trustManager().checkClientTrusted(chain, keyExchange);
    }
    boolean checksHost = isForServer ? certificates.authenticatesPeers() : checksClientHost;
    if (checksHost
        && Address.problemOfPeer(address) == null
        && !CertificateHosts.isFor(chain[0], Address.parse(address).host())) {
      throw new CertificateException(
          "it is for " + CertificateHosts.namesOf(chain[0]) + ", not for the host of " + address);
    }
  }

  /** What went wrong, for people. */
  static String explain(SSLException failure) {
    if (failure instanceof NotSslRecordException) {
      return "it does not speak TLS, and this member has certificates: give it some too";
    }
    String message = String.valueOf(failure.getMessage());
    return message.contains("fatal alert") && !message.contains("protocol_version")
        ? "TLS: it does not accept this member's certificate (" + message + ")"
        : "TLS: " + message;
  }
}
