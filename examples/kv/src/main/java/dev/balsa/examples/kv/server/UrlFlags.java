// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.membership.PeerUrls;
import dev.balsa.examples.kv.server.membership.Url;
import dev.balsa.examples.kv.tls.TlsConfig;
import dev.balsa.examples.kv.tls.TlsFlags;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The flags for the URLs that a member listens on and advertises to clients. Each check throws
 * IllegalArgumentException, naming the flag that is wrong.
 */
@NullMarked
final class UrlFlags {
  @Option(
      names = "--listen-client-urls",
      paramLabel = "URLS",
      split = ",",
      defaultValue = "http://localhost:2379",
      description = "where it listens for clients (default: ${DEFAULT-VALUE})")
  List<String> listenClientUrls = List.of();

  @Option(
      names = "--listen-client-http-urls",
      paramLabel = "URLS",
      split = ",",
      description = "serve HTTP here, and only gRPC on --listen-client-urls (default: nowhere)")
  List<String> listenClientHttpUrls = List.of();

  @Option(
      names = "--advertise-client-urls",
      paramLabel = "URLS",
      split = ",",
      description = "where clients are told to find it (default: as --listen-client-urls)")
  private @Nullable List<String> advertiseClientUrls;

  @Option(
      names = "--listen-peer-urls",
      paramLabel = "URLS",
      split = ",",
      defaultValue = ServerCommand.DEFAULT_PEER_URL,
      description = "where it listens for other members (default: ${DEFAULT-VALUE})")
  List<String> listenPeerUrls = List.of();

  @Option(
      names = "--listen-metrics-urls",
      paramLabel = "URLS",
      split = ",",
      description =
          "where it serves /metrics and /health as well, beside the client URLs (default: nowhere)")
  List<String> listenMetricsUrls = List.of();

  /** Checks the syntax. Call it before any other method. */
  void check() {
    if (listenClientUrls.isEmpty()) {
      throw wrong("--listen-client-urls names no URL");
    }
    if (advertiseClientUrls != null && advertiseClientUrls.isEmpty()) {
      throw wrong("--advertise-client-urls names no URL");
    }
    listenClientUrls.forEach(url -> checkUrl("--listen-client-urls", url));
    advertised().forEach(url -> checkUrl("--advertise-client-urls", url));
    listenClientHttpUrls.forEach(url -> checkUrl("--listen-client-http-urls", url));
    checkListenPeerUrls();
    listenMetricsUrls.forEach(url -> checkUrl("--listen-metrics-urls", url));
  }

  List<String> advertised() {
    return (advertiseClientUrls == null ? listenClientUrls : advertiseClientUrls)
        .stream().map(Url::tidy).toList();
  }

  TlsConfig checkTls(TlsFlags tls, Consumer<String> warn) {
    TlsConfig certificates =
        tls.check(
            Stream.of(listenClientUrls, listenClientHttpUrls, listenMetricsUrls)
                .flatMap(List::stream)
                .anyMatch(this::isSecure),
            isSecure(listenPeerUrls.get(0)));
    if (certificates.areClientsToProveThemselves()) {
      Stream.concat(listenClientUrls.stream(), listenClientHttpUrls.stream())
          .filter(url -> !isSecure(url))
          .forEach(url -> warn.accept("clients of " + url + " need no certificate: it has no TLS"));
    }
    return certificates;
  }

  void checkCluster(InitialCluster cluster, boolean hasData, Consumer<String> warn) {
    if (!isSecure(listenPeerUrls.get(0))
        && cluster.peerUrls().values().stream().flatMap(List::stream).anyMatch(this::isSecure)) {
      String problem =
          "peer traffic is not encrypted: the cluster's peer URLs ask for TLS, but --listen-peer-urls does not";
      // The --initial-* flags of a member with data may be left over from before a switch.
      if (!hasData) {
        throw wrong(problem + "; use https:// in all of them, or http://");
      }
      warn.accept(problem);
    }
    boolean hasUnixPeers = Url.parse(listenPeerUrls.get(0)).socket() != null;
    if (cluster.peerUrls().size() > 1) {
      if (cluster.peerUrls().values().stream()
          .anyMatch(urls -> hasUnixPeers != (Url.parse(urls.get(0)).socket() != null))) {
        throw wrong(
            "--listen-peer-urls and --initial-cluster: use unix sockets in all URLs or none");
      }
      advertised().forEach(url -> checkReachable(url, warn));
    }
  }

  /**
   * Where a member is found of which nothing else is said. It has to be the same at each start, for
   * its id follows from it; so of one that listens everywhere it is none of the machine's
   * addresses.
   */
  String ownPeerUrl() {
    String listenUrl = listenPeerUrls.get(0);
    Url url = Url.parse(listenUrl);
    return url.isWildcard()
        ? new Url(url.isSecure(), "localhost", url.port()).toString()
        : listenUrl;
  }

  private boolean isSecure(String url) {
    return Url.parse(url).isSecure();
  }

  private void checkListenPeerUrls() {
    if (listenPeerUrls.isEmpty()) {
      throw wrong("--listen-peer-urls names no URL");
    }
    for (String url : listenPeerUrls) {
      checkUrl("--listen-peer-urls", url);
      if (Url.parse(url).socket() != null && PeerUrls.problemOf(url) != null) {
        throw wrong("--listen-peer-urls: " + url + ": " + PeerUrls.problemOf(url));
      }
    }
    // One plaintext port would let anybody act as a member of a cluster that has TLS.
    if (listenPeerUrls.stream().map(url -> Url.parse(url).scheme()).distinct().count() > 1) {
      throw wrong("--listen-peer-urls: all URLs must have the same scheme");
    }
  }

  /** Clients are told this URL. etcd takes a wildcard, so one that was stated is only warned of. */
  private void checkReachable(String url, Consumer<String> warn) {
    if (!Url.parse(url).isWildcard()) {
      return;
    }
    String problem =
        "at "
            + url
            + " nobody else finds this member; name the address that others reach it at with"
            + " --advertise-client-urls (by default it is that of --listen-client-urls)";
    if (advertiseClientUrls == null) {
      throw wrong(problem);
    }
    warn.accept(problem);
  }

  private void checkUrl(String flag, String url) {
    try {
      Url.parse(url);
    } catch (IllegalArgumentException e) {
      throw wrong(flag + ": " + e.getMessage());
    }
  }

  private static IllegalArgumentException wrong(String message) {
    return new IllegalArgumentException(message);
  }
}
