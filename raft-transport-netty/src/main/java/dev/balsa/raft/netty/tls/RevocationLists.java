// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.tls;

import dev.balsa.raft.tls.pem.FileStamp;
import dev.balsa.raft.tls.pem.PemFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate revocation lists in one file. It is reloaded independently of the certificate, so
 * that an unfinished rotation cannot delay a revocation. Thread-safe.
 */
@NullMarked
final class RevocationLists {
  private static final Logger LOG = LoggerFactory.getLogger(RevocationLists.class);
  private static final int MAX_BYTES = 32 << 20;

  private final Path file;
  private FileStamp stamp;

  /** Empty while the file is unusable. */
  private List<CRL> lists;

  RevocationLists(Path file) throws IOException {
    this.file = file;
    this.stamp = FileStamp.of(file);
    this.lists = read(file);
  }

  /** Fails if a certificate of the chain is revoked, or if that cannot be determined. */
  void check(X509Certificate[] chain) throws CertificateException {
    for (CRL list : current()) {
      for (X509Certificate each : chain) {
        if (list.isRevoked(each)) {
          throw new CertificateException(
              "certificate " + each.getSerialNumber().toString(16) + " is revoked by " + file);
        }
      }
    }
  }

  /** False while the file is unusable, so that rewriting it refuses no established connection. */
  boolean namesAnyOf(List<X509Certificate> chain) {
    try {
      return current().stream().anyMatch(list -> chain.stream().anyMatch(list::isRevoked));
    } catch (CertificateException loggedWhenItChanged) {
      return false;
    }
  }

  boolean isUsable() {
    try {
      return !current().isEmpty();
    } catch (CertificateException e) {
      return false;
    }
  }

  private synchronized List<CRL> current() throws CertificateException {
    FileStamp now = FileStamp.of(file);
    boolean isChanged = !now.equals(stamp);
    // An unusable file is tried again: correcting its permissions does not change the stamp.
    if (isChanged || lists.isEmpty()) {
      stamp = now;
      try {
        lists = read(file);
        LOG.info("reloaded the certificate revocation list {}", file);
      } catch (IOException e) {
        // The previous list lacks whatever the new one was meant to revoke.
        lists = List.of();
        if (isChanged) {
          LOG.error("{}; all certificates are refused until it is replaced", e.toString());
        }
        throw new CertificateException("cannot check for revocation: " + e, e);
      }
    }
    return lists;
  }

  private static List<CRL> read(Path file) throws IOException {
    long size = Files.size(file);
    if (size > MAX_BYTES) {
      throw new IOException(
          file + " has " + size + " bytes; revocation lists may have " + MAX_BYTES);
    }
    byte[] content = Files.readAllBytes(file);
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      List<CRL> lists = new ArrayList<>();
      List<PemFiles.Block> blocks = PemFiles.blocks(file, content);
      if (blocks.isEmpty()) {
        lists.addAll(factory.generateCRLs(new ByteArrayInputStream(content)));
      }
      for (PemFiles.Block block : blocks) {
        if (block.label().equals("X509 CRL")) {
          lists.add(factory.generateCRL(new ByteArrayInputStream(block.der(file))));
        }
      }
      // A file that is being rewritten is empty for a moment, which must not lift revocations.
      if (lists.isEmpty()) {
        throw new CRLException("it contains none");
      }
      return lists;
    } catch (GeneralSecurityException e) {
      throw new IOException(
          file + " is no certificate revocation list (PEM or DER): " + e.getMessage(), e);
    }
  }
}
