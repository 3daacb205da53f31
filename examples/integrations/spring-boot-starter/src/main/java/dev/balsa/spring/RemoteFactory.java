// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.spring.PropertyException.naming;
import static dev.balsa.spring.PropertyException.namingOption;
import static dev.balsa.spring.PropertyException.require;

import dev.balsa.remote.Authorizer;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.util.unit.DataSize;

/** Checks the properties of the remote port, and opens it. */
@NullMarked
final class RemoteFactory {
  private static final String CLIENT_BUNDLE = "balsa.remote.client-ssl-bundle";

  /** Where clients reach this host; null without a remote port. */
  final @Nullable String advertised;

  private final BalsaProperties.Remote remote;
  private final @Nullable PortTls tls;
  private final @Nullable PortTls clientTls;
  private final List<BalsaCustomizer> customizers;

  RemoteFactory(
      BalsaProperties.Remote remote,
      HostFactory host,
      Supplier<SslBundles> bundles,
      List<BalsaCustomizer> customizers) {
    this.remote = remote;
    this.customizers = customizers;
    require(
        remote.bind() != null || remote.advertise() == null,
        "balsa.remote.advertise",
        "needs balsa.remote.bind");
    advertised = remote.advertise() == null ? remote.bind() : remote.advertise();
    if (advertised != null) {
      String problem = host.transport.problemOf(advertised);
      require(
          problem == null,
          remote.advertise() == null ? "balsa.remote.bind" : "balsa.remote.advertise",
          "clients cannot connect to '"
              + advertised
              + "' ("
              + problem
              + "); correct it, or give their host:port in balsa.remote.advertise");
    }
    String bundle = remote.sslBundle();
    tls =
        bundle == null
            ? null
            : naming("balsa.remote.ssl-bundle", () -> PortTls.load(bundles.get(), bundle));
    String clientBundle = remote.clientSslBundle();
    clientTls =
        clientBundle == null
            ? null
            : naming(CLIENT_BUNDLE, () -> PortTls.load(bundles.get(), clientBundle));
    require(
        clientTls == null || tls != null || !customizers.isEmpty(),
        CLIENT_BUNDLE,
        "needs balsa.remote.ssl-bundle");
    require(
        tls == null || !remote.plaintext(),
        "balsa.remote.plaintext",
        "contradicts balsa.remote.ssl-bundle; remove one");
    require(
        remote.admins().isEmpty() || !remote.allowAnyAdmin(),
        "balsa.remote.allow-any-admin",
        "contradicts balsa.remote.admins; remove one");
    require(
        tls != null || remote.admins().isEmpty(),
        "balsa.remote.admins",
        "names certificates, so it needs balsa.remote.ssl-bundle");
    // A client's certificate must never pass as a member's.
    require(
        tls == null || host.tls == null || tls.separateFrom(host.tls),
        "balsa.remote.ssl-bundle",
        "trusts a CA of balsa.peer.ssl-bundle, so a client could act as a member; use two CAs");
    String bind = remote.bind();
    if (bind != null) {
      checkServer(bind);
    }
  }

  /** The server checks these too, but only when the host has created its log. */
  private void checkServer(String bind) {
    checkLimit("max-message-bytes", remote.maxMessageBytes().toBytes(), 32 << 20);
    checkLimit("max-connections", remote.maxConnections(), Integer.MAX_VALUE);
    checkLimit("max-requests", remote.maxRequests(), Integer.MAX_VALUE);
    checkLimit("max-watches", remote.maxWatches(), Integer.MAX_VALUE);
    checkLimit("max-watch-bytes", remote.maxWatchBytes().toBytes(), Long.MAX_VALUE);
    Integer share = remote.sessionSharePercent();
    if (share != null) {
      checkLimit("session-share-percent", share, 100);
    }
    // A customizer may still lower maxMessageBytes, or set TLS.
    if (customizers.isEmpty()) {
      DataSize memory = remote.memoryBytes();
      long minimum = 8 * (remote.maxMessageBytes().toBytes() + (1 << 20));
      require(
          memory == null || memory.toBytes() >= minimum,
          "balsa.remote.memory-bytes",
          "must be at least " + minimum + " for this max-message-bytes, but is " + memory);
      require(
          tls != null || !remote.bindSessions(),
          "balsa.remote.bind-sessions",
          "names certificates, so it needs balsa.remote.ssl-bundle");
    }
    int colon = bind.lastIndexOf(':');
    require(colon > 0, "balsa.remote.bind", "must be host:port, but is '" + bind + "'");
    // A customizer may still set TLS.
    if (tls == null && !remote.plaintext() && customizers.isEmpty()) {
      require(
          naming("balsa.remote.bind", () -> InetAddress.getByName(bind.substring(0, colon)))
              .isLoopbackAddress(),
          "balsa.remote.bind",
          bind
              + " is not a loopback address; set balsa.remote.ssl-bundle, or balsa.remote.plaintext=true on a trusted network");
    }
  }

  private static void checkLimit(String name, long value, long max) {
    require(
        value >= 1 && value <= max,
        "balsa.remote." + name,
        "must be 1 to " + max + ", but is " + value);
  }

  /** A client that begins at this host's port, and learns the other hosts there. */
  <C, R, Q, A> RemoteClient<C, R, Q, A> client(Protocol<C, R, Q, A> protocol) {
    if (advertised == null) {
      throw new PropertyException(
          "balsa.remote.bind", "is not set, and the RemoteClient bean needs it on every host");
    }
    RemoteClient.Builder client = RemoteClient.builder(advertised);
    if (remote.plaintext()) {
      client.plaintext();
    }
    secure(client);
    customizers.forEach(customizer -> customizer.client(client));
    return client.build(protocol);
  }

  private void secure(RemoteClient.Builder client) {
    if (clientTls != null) {
      clientTls.secure(client);
    } else if (tls != null && tls.trustsItself()) {
      tls.secure(client);
    } else if (tls != null) {
      String problem =
          "is not set, and the port would refuse its own certificate from the RemoteClient bean; name a bundle with a certificate from the clients' CA that trusts the servers' CA";
      require(!customizers.isEmpty(), CLIENT_BUNDLE, problem);
      // A customizer may still set TLS. If none does, each call fails with this message.
      client.reloadingTls(failing(problem), failing(problem));
    }
  }

  private static <T> Supplier<T> failing(String problem) {
    return () -> {
      throw new PropertyException(CLIENT_BUNDLE, problem);
    };
  }

  @Nullable RemoteServer start(RemoteServer.Builder server) {
    String bind = remote.bind();
    if (bind == null) {
      return null;
    }
    naming("balsa.remote.bind", () -> server.bind(bind));
    namingOption("balsa.remote", remote, () -> remote.limit(server));
    server.authorizer(
        remote.allowAnyAdmin()
            ? Authorizer.ALLOW_ALL
            : Authorizer.admins(Set.copyOf(remote.admins())));
    if (tls != null) {
      tls.secure(server);
    } else if (remote.plaintext()) {
      server.plaintext();
    }
    customizers.forEach(customizer -> customizer.remote(server));
    return PropertyException.namingPort("balsa.remote.bind", "balsa.remote", server::start);
  }
}
