// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** etcd's flags for certificates. Which ports have TLS is said by their URLs. */
public final class TlsFlags {
  private static final int MAX_YEARS = 1_000;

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

  @Option(
      names = "--client-cert-file",
      paramLabel = "FILE",
      description =
          "the certificate for calls of other members' client ports (default: --cert-file)")
  private Path clientCertificate;

  @Option(names = "--client-key-file", paramLabel = "FILE", description = "its private key (PEM)")
  private Path clientKey;

  @Option(
      names = "--client-cert-allowed-hostname",
      paramLabel = "HOST",
      split = ",",
      description = "a client's certificate must be for one of these hosts")
  private List<String> allowedHosts = new ArrayList<>();

  @Option(
      names = "--client-cert-allowed-cn",
      paramLabel = "NAME",
      split = ",",
      description = "a client's certificate must have one of these common names")
  private List<String> allowedCommonNames = new ArrayList<>();

  @Option(
      names = "--auto-tls",
      description =
          "without --cert-file, generate a self-signed certificate; it encrypts but does not authenticate")
  private boolean autoTls;

  @Option(
      names = "--peer-client-cert-file",
      paramLabel = "FILE",
      description = "the certificate for connections to other members (default: --peer-cert-file)")
  private Path peerClientCertificate;

  @Option(
      names = "--peer-client-key-file",
      paramLabel = "FILE",
      description = "its private key (PEM)")
  private Path peerClientKey;

  @Option(
      names = "--peer-cert-allowed-cn",
      paramLabel = "NAME",
      split = ",",
      description = "a member's certificate must have one of these common names")
  private List<String> peerCommonNames = new ArrayList<>();

  @Option(
      names = "--peer-cert-allowed-hostname",
      paramLabel = "HOST",
      split = ",",
      description = "a member's certificate must be for one of these hosts")
  private List<String> peerHosts = new ArrayList<>();

  @Option(
      names = "--peer-skip-client-san-verification",
      description =
          "accept a connecting member whose certificate is not for the host of its peer URL")
  private boolean skipsSan;

  @Option(
      names = "--experimental-peer-skip-client-san-verification",
      description = "the older name of --peer-skip-client-san-verification")
  private boolean skipsSanByOlderName;

  @Option(
      names = "--peer-auto-tls",
      description =
          "without --peer-cert-file, generate a self-signed certificate; it encrypts but does not authenticate members")
  private boolean peerAutoTls;

  @Option(
      names = "--self-signed-cert-validity",
      paramLabel = "YEARS",
      defaultValue = "1",
      description = "how long a generated certificate is valid (default: ${DEFAULT-VALUE})")
  private long selfSignedYears;

  @Option(
      names = "--tls-min-version",
      paramLabel = "VERSION",
      defaultValue = "TLS1.2",
      description = "for clients: TLS1.2 or TLS1.3 (default: ${DEFAULT-VALUE})")
  private String minVersion;

  @Option(
      names = "--tls-max-version",
      paramLabel = "VERSION",
      description = "for clients: TLS1.2 or TLS1.3 (default: TLS1.3)")
  private String maxVersion;

  @Option(
      names = "--cipher-suites",
      paramLabel = "NAME",
      split = ",",
      description = "for TLS 1.2 clients, by Go's names (default: ECDHE with AES-GCM or ChaCha20)")
  private List<String> cipherSuites = new ArrayList<>();

  /**
   * Checks the flags against the URLs.
   *
   * @param isForClients whether a URL on which the member listens for clients begins with https
   * @param isForPeers whether the one on which it listens for members does
   * @throws ParameterException if they contradict each other
   */
  public TlsConfig check(boolean isForClients, boolean isForPeers) {
    TlsProtocols protocols;
    try {
      protocols = TlsProtocols.of(minVersion, maxVersion, cipherSuites);
    } catch (IllegalArgumentException e) {
      throw wrong(e.getMessage());
    }
    boolean areClientsToProveThemselves =
        Boolean.TRUE.equals(clientCertAuth) || authorities != null;
    return new TlsConfig(
        clients(isForClients, areClientsToProveThemselves),
        areClientsToProveThemselves,
        peers(isForPeers),
        !Boolean.FALSE.equals(clientCertAuth),
        Boolean.TRUE.equals(clientCertAuth),
        protocols);
  }

  private TlsFiles clients(boolean isSecure, boolean areClientsToProveThemselves) {
    boolean isGenerated = autoTls && certificate == null && key == null;
    if (isSecure && !isGenerated && (certificate == null || key == null)) {
      throw wrong(
          "to listen for clients on an https:// URL takes a certificate: give --cert-file and"
              + " --key-file, or --auto-tls");
    }
    if (!isSecure && Stream.of(certificate, key, authorities).anyMatch(file -> file != null)) {
      throw wrong(
          "--cert-file, --key-file and --trusted-ca-file are for https:// URLs, and there is none"
              + " among --listen-client-urls");
    }
    checkPair("--client-cert-file", clientCertificate, "--client-key-file", clientKey);
    if (!isSecure) {
      String reason = " is for https:// URLs among --listen-client-urls";
      refuse(areClientsToProveThemselves, "--client-cert-auth", reason);
      refuse(autoTls, "--auto-tls", reason);
      refuse(clientCertificate != null, "--client-cert-file", reason);
    }
    if (!areClientsToProveThemselves) {
      String reason =
          " has no effect unless clients need a certificate: listen on https:// URLs and give --trusted-ca-file";
      refuse(revocations != null, "--client-crl-file", reason);
      refuse(!allowedHosts.isEmpty(), "--client-cert-allowed-hostname", reason);
      refuse(!allowedCommonNames.isEmpty(), "--client-cert-allowed-cn", reason);
    }
    if (!allowedCommonNames.isEmpty() && !allowedHosts.isEmpty()) {
      throw wrong(
          "--client-cert-allowed-cn and --client-cert-allowed-hostname are mutually exclusive");
    }
    CertificateOptions options =
        new CertificateOptions(
            clientCertificate,
            clientKey,
            List.copyOf(allowedCommonNames),
            List.copyOf(allowedHosts),
            false,
            isGenerated ? years() : 0);
    return isSecure ? new TlsFiles(certificate, key, authorities, revocations, options) : null;
  }

  private TlsFiles peers(boolean isSecure) {
    boolean isGenerated = peerAutoTls && peerCertificate == null && peerKey == null;
    if (isSecure
        && !isGenerated
        && (peerCertificate == null || peerKey == null || peerAuthorities == null)) {
      throw wrong(
          "with an https:// URL in --listen-peer-urls members prove who they are: give"
              + " --peer-cert-file, --peer-key-file and --peer-trusted-ca-file, or only --peer-auto-tls");
    }
    if (!isSecure
        && Stream.of(peerCertificate, peerKey, peerAuthorities).anyMatch(file -> file != null)) {
      throw wrong(
          "--peer-cert-file, --peer-key-file and --peer-trusted-ca-file are for an https:// URL in"
              + " --listen-peer-urls");
    }
    checkPair(
        "--peer-client-cert-file", peerClientCertificate, "--peer-client-key-file", peerClientKey);
    if (!isSecure || isGenerated) {
      // Otherwise the operator would rely on a check that is not made.
      String reason =
          isSecure
              ? " needs --peer-cert-file and --peer-key-file; with --peer-auto-tls, members are not authenticated"
              : " needs an https:// URL in --listen-peer-urls; without TLS, members are not authenticated";
      refuse(Boolean.TRUE.equals(peerClientCertAuth), "--peer-client-cert-auth", reason);
      refuse(peerRevocations != null, "--peer-crl-file", reason);
      refuse(peerAuthorities != null, "--peer-trusted-ca-file", reason);
      refuse(peerClientCertificate != null, "--peer-client-cert-file", reason);
      refuse(!peerCommonNames.isEmpty(), "--peer-cert-allowed-cn", reason);
      refuse(!peerHosts.isEmpty(), "--peer-cert-allowed-hostname", reason);
    }
    refuse(
        !isSecure && peerAutoTls,
        "--peer-auto-tls",
        " needs an https:// URL in --listen-peer-urls");
    if (!peerCommonNames.isEmpty() && !peerHosts.isEmpty()) {
      throw wrong("--peer-cert-allowed-cn and --peer-cert-allowed-hostname are mutually exclusive");
    }
    CertificateOptions options =
        new CertificateOptions(
            peerClientCertificate,
            peerClientKey,
            List.copyOf(peerCommonNames),
            List.copyOf(peerHosts),
            skipsSan || skipsSanByOlderName,
            isGenerated ? years() : 0);
    return isSecure
        ? new TlsFiles(peerCertificate, peerKey, peerAuthorities, peerRevocations, options)
        : null;
  }

  private int years() {
    if (selfSignedYears < 1 || selfSignedYears > MAX_YEARS) {
      throw wrong(
          "--self-signed-cert-validity must be from 1 to "
              + MAX_YEARS
              + " years, not "
              + selfSignedYears);
    }
    return (int) selfSignedYears;
  }

  private void checkPair(String certificateFlag, Path certificate, String keyFlag, Path key) {
    if ((certificate == null) != (key == null)) {
      throw wrong(certificateFlag + " and " + keyFlag + " must be given together");
    }
  }

  private void refuse(boolean isSet, String flag, String reason) {
    if (isSet) {
      throw wrong(flag + reason);
    }
  }

  private ParameterException wrong(String message) {
    return new ParameterException(command.commandLine(), message);
  }
}
