// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.tls;

import dev.balsa.raft.netty.tls.Certificates;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509ExtendedTrustManager;

/** What Netty needs for TLS. */
public final class TlsContexts {
  private static final String REJECT_RENEGOTIATION = "jdk.tls.rejectClientInitiatedRenegotiation";
  private static final String DISABLED_EXTENSIONS = "jdk.tls.server.disableExtensions";

  /** A proxy offers both, and only HTTP/2 carries gRPC as well as the HTTP routes. */
  private static final List<String> APPLICATION_PROTOCOLS = List.of("h2", "http/1.1");

  private TlsContexts() {}

  /** The JVM reads these at its first handshake as a server, and has no setting per connection. */
  static void configureServers() {
    // A TLS 1.2 client could otherwise force costly handshakes in a loop, or change its identity.
    System.setProperty(REJECT_RENEGOTIATION, "true");
    // The JVM ends the handshake if the client's server name has an underscore. A member has one
    // certificate, so it does not need the name.
    String disabled = System.getProperty(DISABLED_EXTENSIONS, "");
    if (!disabled.contains("server_name")) {
      System.setProperty(
          DISABLED_EXTENSIONS, disabled.isEmpty() ? "server_name" : disabled + ",server_name");
    }
  }

  static SslContext forPort(
      Certificates own, boolean areClientsToProveThemselves, TlsProtocols protocols)
      throws SSLException {
    SslContextBuilder builder =
        SslContextBuilder.forServer(own.keyManager())
            .trustManager(own.trustManager())
            .clientAuth(areClientsToProveThemselves ? ClientAuth.REQUIRE : ClientAuth.NONE)
            .sslProvider(SslProvider.JDK)
            .sessionTimeout(1);
    // Not Netty's ALPN: it initializes Bouncy Castle's provider, on the event loop, to detect it.
    return new DelegatingSslContext(new FullHandshakes(limit(builder, protocols)::build)) {
      @Override
      protected void initEngine(SSLEngine engine) {
        engine.setHandshakeApplicationProtocolSelector(
            (unused, offered) ->
                APPLICATION_PROTOCOLS.stream().filter(offered::contains).findFirst().orElse(""));
      }
    };
  }

  /**
   * For gRPC calls of such a port.
   *
   * @param own who calls, and whom to believe; null for nobody, and those whom the JVM believes
   */
  public static SslContext forCalls(Certificates own) throws SSLException {
    return forCalls(own, TlsProtocols.DEFAULTS);
  }

  static SslContext forCalls(Certificates own, TlsProtocols protocols) throws SSLException {
    if (own == null) {
      try {
        return forCalls(null, Certificates.trustManagerOf(null), protocols);
      } catch (IOException e) {
        throw new SSLException("cannot load the JVM's CA certificates", e);
      }
    }
    return forCalls(own.keyManager(), own.trustManager(), protocols);
  }

  /** The same; {@code keys} is null to present no certificate. */
  static SslContext forCalls(
      KeyManager keys, X509ExtendedTrustManager trust, TlsProtocols protocols) throws SSLException {
    SslContextBuilder builder =
        GrpcSslContexts.forClient().trustManager(new UnderscoreHostCheck(trust));
    return new FullHandshakes(
        limit(keys == null ? builder : builder.keyManager(keys), protocols)::build);
  }

  private static SslContextBuilder limit(SslContextBuilder builder, TlsProtocols protocols) {
    List<String> suites = new ArrayList<>(TlsProtocols.TLS_13_SUITES);
    suites.addAll(protocols.tls12Suites());
    return builder
        .protocols(protocols.versions())
        .ciphers(suites, SupportedCipherSuiteFilter.INSTANCE);
  }
}
