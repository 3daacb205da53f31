// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.spring.PropertyException.naming;
import static dev.balsa.spring.PropertyException.namingOption;
import static dev.balsa.spring.PropertyException.require;

import dev.balsa.remote.Authorizer;
import dev.balsa.remote.RemoteServer;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundles;

/** Checks the properties of the remote port, and opens it. */
@NullMarked
final class RemoteFactory {
  /** Where clients reach this host; null without a remote port. */
  final @Nullable String advertised;

  private final BalsaProperties.Remote remote;
  private final @Nullable TlsBundle tls;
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
            : naming("balsa.remote.ssl-bundle", () -> TlsBundle.load(bundles.get(), bundle));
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
        tls == null
            || host.tls == null
            || Collections.disjoint(tls.authorities(), host.tls.authorities()),
        "balsa.remote.ssl-bundle",
        "trusts a CA of balsa.peer.ssl-bundle, so a client could act as a member; use two CAs");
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
      var managers = tls.bundle().getManagers();
      server.tls(managers.getKeyManagerFactory(), managers.getTrustManagerFactory());
    } else if (remote.plaintext()) {
      server.plaintext();
    }
    customizers.forEach(customizer -> customizer.remote(server));
    return PropertyException.namingPort("balsa.remote.bind", "balsa.remote", server::start);
  }
}
