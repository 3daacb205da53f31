// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.tls;

import java.nio.file.Path;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** etcd's flags for certificates. Which ports have TLS is said by their URLs. */
public final class TlsFlags {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  @Option(
      names = "--cert-file",
      paramLabel = "FILE",
      description =
          "this member's certificate for clients (PEM); files of certificates and keys may be"
              + " replaced while the member runs")
  private Path certificate;

  @Option(names = "--key-file", paramLabel = "FILE", description = "its private key (PEM)")
  private Path key;

  @Option(
      names = "--trusted-ca-file",
      paramLabel = "FILE",
      description = "clients need a certificate by one of these authorities (PEM)")
  private Path authorities;

  @Option(
      names = "--client-cert-auth",
      description =
          "clients need a certificate; by an authority that the JVM believes, unless there is"
              + " --trusted-ca-file. With =false, a certificate authenticates no user")
  private Boolean clientCertAuth;

  @Option(
      names = "--client-crl-file",
      paramLabel = "FILE",
      description = "refuse clients whose certificate is on this revocation list (PEM or DER)")
  private Path revocations;

  @Option(
      names = "--peer-cert-file",
      paramLabel = "FILE",
      description =
          "this member's certificate for other members, for the host of its peer URL and for use by"
              + " servers and clients (PEM)")
  private Path peerCertificate;

  @Option(names = "--peer-key-file", paramLabel = "FILE", description = "its private key (PEM)")
  private Path peerKey;

  @Option(
      names = "--peer-trusted-ca-file",
      paramLabel = "FILE",
      description = "members need a certificate by one of these authorities (PEM)")
  private Path peerAuthorities;

  @Option(
      names = "--peer-client-cert-auth",
      description = "taken for etcd's sake: with TLS, members always need a certificate")
  private Boolean peerClientCertAuth;

  @Option(
      names = "--peer-crl-file",
      paramLabel = "FILE",
      description = "refuse members whose certificate is on this revocation list (PEM or DER)")
  private Path peerRevocations;

  /**
   * Checks the flags against the URLs.
   *
   * @param isForClients whether a URL on which the member listens for clients begins with https
   * @param isForPeers whether the one on which it listens for members does
   * @throws ParameterException if they contradict each other
   */
  public TlsConfig check(boolean isForClients, boolean isForPeers) {
    boolean areClientsToProveThemselves = Boolean.TRUE.equals(clientCertAuth);
    if (isForClients && (certificate == null || key == null)) {
      throw wrong(
          "to listen for clients on an https:// URL takes a certificate: give --cert-file and"
              + " --key-file");
    }
    if (!isForClients && Stream.of(certificate, key, authorities).anyMatch(file -> file != null)) {
      throw wrong(
          "--cert-file, --key-file and --trusted-ca-file are for https:// URLs, and there is none"
              + " among --listen-client-urls");
    }
    if (!isForClients && areClientsToProveThemselves) {
      throw wrong("--client-cert-auth is for https:// URLs among --listen-client-urls");
    }
    if (isForPeers && (peerCertificate == null || peerKey == null || peerAuthorities == null)) {
      throw wrong(
          "with an https:// URL in --listen-peer-urls members prove who they are: give"
              + " --peer-cert-file, --peer-key-file and --peer-trusted-ca-file");
    }
    if (!isForPeers
        && Stream.of(peerCertificate, peerKey, peerAuthorities).anyMatch(file -> file != null)) {
      throw wrong(
          "--peer-cert-file, --peer-key-file and --peer-trusted-ca-file are for an https:// URL in"
              + " --listen-peer-urls");
    }
    if (revocations != null && !areClientsToProveThemselves && authorities == null) {
      throw wrong(
          "--client-crl-file has no effect unless clients need a certificate: listen on https://"
              + " URLs and give --trusted-ca-file");
    }
    boolean arePeersToProveThemselves = Boolean.TRUE.equals(peerClientCertAuth);
    if (!isForPeers && (arePeersToProveThemselves || peerRevocations != null)) {
      throw wrong(
          (arePeersToProveThemselves ? "--peer-client-cert-auth" : "--peer-crl-file")
              + " needs an https:// URL in --listen-peer-urls; without TLS, members are not"
              + " authenticated");
    }
    return new TlsConfig(
        isForClients ? new TlsFiles(certificate, key, authorities, revocations) : null,
        areClientsToProveThemselves || authorities != null,
        isForPeers
            ? new TlsFiles(peerCertificate, peerKey, peerAuthorities, peerRevocations)
            : null,
        !Boolean.FALSE.equals(clientCertAuth));
  }

  private ParameterException wrong(String message) {
    return new ParameterException(command.commandLine(), message);
  }
}
