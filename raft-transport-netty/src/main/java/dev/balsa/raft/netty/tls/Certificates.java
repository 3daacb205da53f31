// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.tls;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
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
 * cannot be read, what was read before stays in force, and a warning says so.
 *
 * <p>May be used by any thread; reads files in the thread that asks.
 */
public final class Certificates {
  private static final Logger LOG = LoggerFactory.getLogger(Certificates.class);

  /** Tells one state of a file from another; through links, as a directory may be swapped whole. */
  private record Stamp(FileTime modified, long size, Object file) {
    private static final Stamp MISSING = new Stamp(null, 0, null);

    static Stamp of(Path path) {
      try {
        BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
        return new Stamp(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey());
      } catch (IOException e) {
        // Whoever reads it is told why.
        return MISSING;
      }
    }
  }

  /** What the files held at one time; {@code number} tells it from what they held before. */
  private record Loaded(
      int number,
      X509ExtendedKeyManager keys,
      X509ExtendedTrustManager trust,
      List<CRL> revoked,
      Instant expires) {}

  private final Path certificate;
  private final Path key;
  private final Path authorities;
  private final Path revocations;
  private List<Stamp> stamps;
  private Loaded current;

  /** For handshakes that have begun with it. */
  private Loaded former;

  private Certificates(Path certificate, Path key, Path authorities, Path revocations)
      throws IOException {
    this.certificate = certificate;
    this.key = key;
    this.authorities = authorities;
    this.revocations = revocations;
    this.stamps = stamps();
    this.current = load(0);
    this.former = current;
  }

  /**
   * Reads the files.
   *
   * @param certificate the certificate, followed by those between it and the authority, if any
   * @param key its private key, not encrypted: PKCS #8, PKCS #1 or SEC 1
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
   * trusted as the others are: signatures and dates of the lists are not checked. Established
   * connections are not affected when it changes.
   *
   * @param revocations one or more lists, PEM or DER; null for none
   * @throws IOException if a file cannot be read, or the key is another certificate's
   */
  public static Certificates of(Path certificate, Path key, Path authorities, Path revocations)
      throws IOException {
    return new Certificates(certificate, key, authorities, revocations);
  }

  /** Proves who this process is, in any TLS of the JVM. */
  public X509ExtendedKeyManager keyManager() {
    return new Keys();
  }

  /** Judges others' certificates, in any TLS of the JVM. */
  public X509ExtendedTrustManager trustManager() {
    return new Trust();
  }

  /** When the certificate is valid no more. */
  public Instant expires() {
    return current().expires;
  }

  private synchronized Loaded current() {
    List<Stamp> now = stamps();
    if (now.equals(stamps)) {
      return current;
    }
    // Also if they cannot be used: one warning for each state that they are in.
    stamps = now;
    try {
      Loaded loaded = load(current.number + 1);
      former = current;
      current = loaded;
      LOG.info("took over {}, valid until {}", certificate, loaded.expires);
    } catch (IOException e) {
      LOG.warn("{}; the former certificate stays in use, until {}", e.toString(), current.expires);
    }
    return current;
  }

  private List<Stamp> stamps() {
    List<Stamp> all = new ArrayList<>(List.of(Stamp.of(certificate), Stamp.of(key)));
    if (authorities != null) {
      all.add(Stamp.of(authorities));
    }
    if (revocations != null) {
      all.add(Stamp.of(revocations));
    }
    return all;
  }

  private Loaded load(int number) throws IOException {
    X509Certificate[] chain = PemFiles.certificates(certificate);
    PrivateKey own = PemFiles.key(key, chain[0].getPublicKey());
    X509Certificate[] believed = authorities == null ? null : PemFiles.certificates(authorities);
    try {
      return new Loaded(
          number,
          keys(chain, own),
          trust(believed),
          revocationLists(),
          chain[0].getNotAfter().toInstant());
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use " + certificate + " and " + key, e);
    }
  }

  private List<CRL> revocationLists() throws IOException {
    if (revocations == null) {
      return List.of();
    }
    try (InputStream in = new BufferedInputStream(Files.newInputStream(revocations))) {
      List<CRL> lists = List.copyOf(CertificateFactory.getInstance("X.509").generateCRLs(in));
      // A file that is being rewritten is empty for a moment, which must not lift revocations.
      if (lists.isEmpty()) {
        throw new CRLException("it contains none");
      }
      return lists;
    } catch (GeneralSecurityException e) {
      throw new IOException(
          revocations + " is no certificate revocation list (PEM or DER): " + e.getMessage(), e);
    }
  }

  /** The trust manager that validates this chain further, unless a part of it is revoked. */
  private X509ExtendedTrustManager unlessRevoked(X509Certificate[] chain)
      throws CertificateException {
    Loaded loaded = current();
    for (CRL list : loaded.revoked) {
      for (X509Certificate each : chain) {
        if (list.isRevoked(each)) {
          throw new CertificateException(
              "certificate "
                  + each.getSerialNumber().toString(16)
                  + " is revoked by "
                  + revocations);
        }
      }
    }
    return loaded.trust;
  }

  private static X509ExtendedKeyManager keys(X509Certificate[] chain, PrivateKey key)
      throws GeneralSecurityException, IOException {
    KeyStore store = emptyStore();
    store.setKeyEntry("own", key, new char[0], chain);
    KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
    factory.init(store, new char[0]);
    return (X509ExtendedKeyManager) factory.getKeyManagers()[0];
  }

  private static X509ExtendedTrustManager trust(X509Certificate[] believed)
      throws GeneralSecurityException, IOException {
    KeyStore store = null;
    if (believed != null) {
      store = emptyStore();
      for (int i = 0; i < believed.length; i++) {
        store.setCertificateEntry(Integer.toString(i), believed[i]);
      }
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }

  /**
   * Names what it has chosen with the number of what the files held: a handshake asks for the key
   * and for the certificates one after the other, and must not get those of two states.
   */
  private final class Keys extends X509ExtendedKeyManager {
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
      return numbered(loaded, loaded.keys.chooseEngineClientAlias(types, issuers, engine));
    }

    @Override
    public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
      Loaded loaded = current();
      return numbered(loaded, loaded.keys.chooseEngineServerAlias(type, issuers, engine));
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      Loaded loaded = current();
      return numbered(loaded, loaded.keys.chooseClientAlias(types, issuers, socket));
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      Loaded loaded = current();
      return numbered(loaded, loaded.keys.chooseServerAlias(type, issuers, socket));
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return chosen(alias, loaded -> loaded.keys.getCertificateChain(plain(alias)));
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return chosen(alias, loaded -> loaded.keys.getPrivateKey(plain(alias)));
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      Loaded loaded = current();
      return numbered(loaded, loaded.keys.getClientAliases(type, issuers));
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      Loaded loaded = current();
      return numbered(loaded, loaded.keys.getServerAliases(type, issuers));
    }
  }

  /** What the files held at this moment judges. */
  private final class Trust extends X509ExtendedTrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      unlessRevoked(chain).checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      unlessRevoked(chain).checkServerTrusted(chain, type, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      unlessRevoked(chain).checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      unlessRevoked(chain).checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      unlessRevoked(chain).checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      unlessRevoked(chain).checkServerTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return current().trust.getAcceptedIssuers();
    }
  }
}
