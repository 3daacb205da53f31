// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.tls;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.netty.tls.CertificatesBuilder;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A self-signed certificate, kept as {@code cert.pem} and {@code key.pem} below the data directory.
 *
 * <p>A new one stays in memory until {@link #save}: a joining member needs it to reach the cluster
 * before it has a WAL, and the WAL is only created in an empty directory.
 */
@NullMarked
final class SelfSigned {
  private static final Logger log = LoggerFactory.getLogger(SelfSigned.class);

  private final Path directory;
  private final Path certificate;
  private final Path key;
  private @Nullable GeneratedCertificate unsaved;

  SelfSigned(Path directory) {
    this.directory = directory;
    this.certificate = directory.resolve("cert.pem");
    this.key = directory.resolve("key.pem");
  }

  /** Uses the stored certificate, or generates one if that is missing, unusable or expired. */
  Certificates open(CertificatesBuilder builder, Collection<String> hosts, int years)
      throws IOException {
    if (isStored()) {
      return builder.identity(certificate, key).build();
    }
    GeneratedCertificate fresh = GeneratedCertificate.forHosts(hosts, years);
    unsaved = fresh;
    return builder.identity(List.of(fresh.certificate()), fresh.key()).build();
  }

  private boolean isStored() {
    if (!Files.exists(certificate)) {
      return false;
    }
    try {
      Instant expires =
          Certificates.builder().identity(certificate, key).trustAnyPeer().build().expires();
      if (expires.isAfter(Instant.now())) {
        return true;
      }
      log.warn("{} expired at {}; generating a new certificate", certificate, expires);
    } catch (IOException e) {
      log.warn("{}; generating a new certificate", e.toString());
    }
    return false;
  }

  /** Writes a new certificate. No fsync is needed: the next start replaces torn files. */
  void save() throws IOException {
    GeneratedCertificate fresh = unsaved;
    if (fresh == null) {
      return;
    }
    DataFiles.createPrivateDirectories(directory);
    write(key, fresh.keyPem());
    write(certificate, fresh.certificatePem());
    unsaved = null;
  }

  /** A temporary file is owner-only from the start. */
  private void write(Path file, String text) throws IOException {
    Path next = Files.writeString(Files.createTempFile(directory, "new", ".tmp"), text);
    DataFiles.rename(next, file);
  }
}
