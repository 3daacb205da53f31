// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.tls;

import dev.balsa.raft.tls.CertificateSource;
import dev.balsa.raft.tls.pem.FileStamp;
import dev.balsa.raft.tls.pem.Identity;
import dev.balsa.raft.tls.pem.Managers;
import dev.balsa.raft.tls.pem.PemFiles;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A certificate with its private key, and the authorities whose certificates are believed, from PEM
 * files.
 *
 * <p>The files may be replaced at any time: each handshake looks whether they have been, and takes
 * what is there. As long as they do not fit together, because only some have been replaced yet, or
 * cannot be read, what was read before stays in force, and a warning says so. A readable CA file
 * applies even then.
 *
 * <p>May be used by any thread; reads files in the thread that asks.
 */
public final class Certificates {
  private static final Logger LOG = LoggerFactory.getLogger(Certificates.class);

  private static final String OWN = "own";
  private static final String CLIENT = "client";

  /** What the files held at one time; {@code number} tells it from what they held before. */
  private record Loaded(
      int number,
      X509ExtendedKeyManager keys,
      X509ExtendedKeyManager clientKeys,
      X509ExtendedTrustManager trust,
      Instant expires) {
    X509ExtendedKeyManager keys(String alias) {
      return alias.equals(CLIENT) ? clientKeys : keys;
    }
  }

  private Identity fixed;
  private final Path certificate;
  private final Path key;
  private final Path clientCertificate;
  private final Path clientKey;
  private final Path authorities;
  private final boolean authenticatesPeers;
  private final boolean checksClientHost;
  private final PeerCheck peerCheck;
  private final RevocationLists revocations;
  private final TrustedAuthorities trusted = new TrustedAuthorities();
  private List<FileStamp> stamps;
  private boolean hasReloadFailed;
  private Loaded current;

  /** For handshakes that have begun with it. */
  private Loaded former;

  Certificates(CertificatesBuilder builder) throws IOException {
    this.fixed = builder.fixed;
    this.certificate = builder.certificate;
    this.key = builder.key;
    this.clientCertificate = builder.clientCertificate;
    this.clientKey = builder.clientKey;
    this.authorities = builder.authorities;
    this.authenticatesPeers = builder.authenticatesPeers;
    this.checksClientHost = builder.authenticatesPeers && builder.checksClientHost;
    this.stamps = stamps();
    this.current = load(0);
    this.former = current;
    this.revocations =
        builder.revocations == null ? null : new RevocationLists(builder.revocations);
    this.peerCheck =
        new PeerCheck(
            authenticatesPeers ? () -> current().trust : null,
            trusted,
            revocations,
            builder.commonNames,
            builder.hosts);
  }

  /** Returns a builder, which has more options than {@link #of(Path, Path, Path)}. */
  public static CertificatesBuilder builder() {
    return new CertificatesBuilder();
  }

  /**
   * Reads the files.
   *
   * @param certificate the certificate and any intermediate ones, in any order
   * @param key its private key, not encrypted: PKCS #8, PKCS #1 or SEC 1; may be the same file
   * @param authorities the certificates of the authorities to believe; null for those that the JVM
   *     believes
   * @throws IOException if a file cannot be read, or the key is another certificate's
   */
  public static Certificates of(Path certificate, Path key, Path authorities) throws IOException {
    return of(certificate, key, authorities, null);
  }

  /**
   * Reads the files, as {@link #of(Path, Path, Path)} does, and certificate revocation lists. A
   * handshake fails if the other side presents a certificate that is on one of them. The file is
   * trusted as the others are: signatures and dates of the lists are not checked. A remote port
   * also denies the requests of established connections. While it is unreadable, all handshakes
   * fail.
   *
   * @param revocations one or more lists, PEM or DER; null for none
   * @throws IOException if a file cannot be read, or the key is another certificate's
   */
  public static Certificates of(Path certificate, Path key, Path authorities, Path revocations)
      throws IOException {
    return builder()
        .identity(certificate, key)
        .authorities(authorities)
        .revocations(revocations)
        .build();
  }

  /**
   * Returns a trust manager for a client that has no certificate. The file is read once.
   *
   * @param authorities the CA certificates; null for the JVM's
   * @throws IOException if the file cannot be read or holds no certificate
   */
  public static X509ExtendedTrustManager trustManagerOf(Path authorities) throws IOException {
    try {
      return Managers.trust(authorities == null ? null : PemFiles.certificates(authorities));
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the CA certificates: " + e.getMessage(), e);
    }
  }

  /**
   * Replaces the identity that {@link CertificatesBuilder#identity(List, PrivateKey)} has set. New
   * connections use it.
   *
   * @param chain the key's certificate, then any intermediate ones
   * @throws IllegalStateException if the identity is read from files
   */
  public synchronized void replaceIdentity(List<X509Certificate> chain, PrivateKey key) {
    if (fixed == null) {
      throw new IllegalStateException(
          "the identity is read from " + certificate + "; replace that file");
    }
    if (chain.isEmpty()) {
      throw new IllegalArgumentException("the chain needs at least the key's certificate");
    }
    fixed = new Identity(Objects.requireNonNull(key, "key"), List.copyOf(chain));
    stamps = null; // so that the next handshake loads it
  }

  /** Proves who this process is, in any TLS of the JVM. */
  public X509ExtendedKeyManager keyManager() {
    return new Keys();
  }

  /**
   * Validates others' certificates, in any TLS of the JVM. The JVM does not ask it for a resumed
   * session, so use a new {@code SSLContext} for each connection, as Balsa does.
   */
  public X509ExtendedTrustManager trustManager() {
    return peerCheck;
  }

  /** False after {@link CertificatesBuilder#trustAnyPeer}. */
  public boolean authenticatesPeers() {
    return authenticatesPeers;
  }

  /** Whether a connecting member's certificate must name the host of that member's address. */
  public boolean checksClientHost() {
    return checksClientHost;
  }

  /** When the first certificate of the chain expires. */
  public Instant expires() {
    return current().expires;
  }

  private synchronized Loaded current() {
    List<FileStamp> now = stamps();
    if (now.equals(stamps)) {
      return current;
    }
    // Also if they cannot be used: one warning for each state that they are in.
    stamps = now;
    try {
      reload();
    } catch (IOException e) {
      hasReloadFailed = true;
      LOG.warn("{}; the former certificate stays in use, until {}", e.toString(), current.expires);
      reloadAuthorities();
    }
    return current;
  }

  private void reload() throws IOException {
    Loaded loaded = load(current.number + 1);
    former = current;
    current = loaded;
    hasReloadFailed = false;
    LOG.info("took over {}, valid until {}", fixed != null ? fixed : certificate, loaded.expires);
  }

  /** Returns whether the files are in use. Correcting permissions does not change their stamps. */
  private synchronized boolean retryFailedReload() {
    try {
      if (hasReloadFailed) {
        reload();
      }
      return true;
    } catch (IOException e) {
      return false; // logged when the files changed
    }
  }

  /** A rotation of the key that is stuck must not keep a removed CA trusted. */
  private void reloadAuthorities() {
    if (!authenticatesPeers || authorities == null) {
      return;
    }
    try {
      X509ExtendedTrustManager trust = trustManagerOf(authorities);
      trusted.adopt(trust, authorities);
      current =
          new Loaded(current.number, current.keys, current.clientKeys, trust, current.expires);
    } catch (IOException e) {
      LOG.warn("{}; the former CA certificates stay in use", e.toString());
    }
  }

  private List<FileStamp> stamps() {
    return Stream.of(certificate, key, clientCertificate, clientKey, authorities)
        .filter(Objects::nonNull)
        .map(FileStamp::of)
        .toList();
  }

  private Loaded load(int number) throws IOException {
    Identity own = fixed != null ? fixed : PemFiles.identity(certificate, key);
    Identity client = clientKey == null ? own : PemFiles.identity(clientCertificate, clientKey);
    X509Certificate[] believed = authorities == null ? null : PemFiles.certificates(authorities);
    try {
      X509ExtendedKeyManager keys = Managers.keys(OWN, own);
      Loaded loaded =
          new Loaded(
              number,
              keys,
              clientKey == null ? keys : Managers.keys(CLIENT, client),
              authenticatesPeers ? Managers.trust(believed) : null,
              Collections.min(List.of(own.expires(), client.expires())));
      if (authenticatesPeers) {
        trusted.adopt(loaded.trust, authorities);
      }
      return loaded;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use " + certificate + " and " + key, e);
    }
  }

  /**
   * Names what it has chosen with the number of what the files held: a handshake asks for the key
   * and for the certificates one after the other, and must not get those of two states.
   */
  private final class Keys extends X509ExtendedKeyManager implements CertificateSource {
    @Override
    public String name(boolean isForServer) {
      Path file = isForServer || clientCertificate == null ? certificate : clientCertificate;
      synchronized (Certificates.this) {
        return String.valueOf(file == null ? fixed : file);
      }
    }

    @Override
    public boolean hasUnusableFile() {
      return !retryFailedReload() || (revocations != null && !revocations.isUsable());
    }

    private static String numbered(Loaded loaded, String alias) {
      return alias == null ? null : loaded.number + "." + alias;
    }

    private static String[] numbered(Loaded loaded, String[] aliases) {
      return aliases == null
          ? null
          : Stream.of(aliases).map(alias -> numbered(loaded, alias)).toArray(String[]::new);
    }

    private <T> T chosen(String alias, Function<Loaded, T> part) {
      int number = Integer.parseInt(alias.substring(0, alias.indexOf('.')));
      synchronized (Certificates.this) {
        return number == current.number
            ? part.apply(current)
            : number == former.number ? part.apply(former) : null;
      }
    }

    private static String plain(String alias) {
      return alias.substring(alias.indexOf('.') + 1);
    }

    @Override
    public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
      Loaded loaded = current();
      return numbered(loaded, loaded.clientKeys.chooseEngineClientAlias(types, issuers, engine));
    }

    @Override
    public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
      Loaded loaded = current();
      return numbered(loaded, loaded.keys.chooseEngineServerAlias(type, issuers, engine));
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      Loaded loaded = current();
      return numbered(loaded, loaded.clientKeys.chooseClientAlias(types, issuers, socket));
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      Loaded loaded = current();
      return numbered(loaded, loaded.keys.chooseServerAlias(type, issuers, socket));
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return chosen(alias, loaded -> loaded.keys(plain(alias)).getCertificateChain(plain(alias)));
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return chosen(alias, loaded -> loaded.keys(plain(alias)).getPrivateKey(plain(alias)));
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      Loaded loaded = current();
      return numbered(loaded, loaded.clientKeys.getClientAliases(type, issuers));
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      Loaded loaded = current();
      return numbered(loaded, loaded.keys.getServerAliases(type, issuers));
    }
  }
}
