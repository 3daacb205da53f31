// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.server.settings.Setting.PEER_CA_FILE;
import static dev.balsa.server.settings.Setting.PEER_CERT_FILE;
import static dev.balsa.server.settings.Setting.PEER_CRL_FILE;
import static dev.balsa.server.settings.Setting.PEER_KEY_FILE;
import static dev.balsa.server.settings.Setting.REMOTE_CA_FILE;
import static dev.balsa.server.settings.Setting.REMOTE_CERT_FILE;
import static dev.balsa.server.settings.Setting.REMOTE_CRL_FILE;
import static dev.balsa.server.settings.Setting.REMOTE_KEY_FILE;
import static dev.balsa.server.settings.SettingException.naming;
import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.server.host.PortSecurity;
import dev.balsa.server.host.PortTls;
import dev.balsa.server.settings.Setting;
import dev.balsa.server.settings.SettingException;
import dev.balsa.server.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;

/**
 * A port's TLS from PEM files, which {@link Certificates} reads again when they change.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class PemTls implements PortTls {
  private final Certificates certificates;

  private PemTls(Certificates certificates) {
    this.certificates = certificates;
  }

  static PortSecurity ofPeerPort(Settings settings) {
    return load(settings, PEER_CERT_FILE, PEER_KEY_FILE, PEER_CA_FILE, PEER_CRL_FILE);
  }

  static PortSecurity ofRemotePort(Settings settings) {
    return load(settings, REMOTE_CERT_FILE, REMOTE_KEY_FILE, REMOTE_CA_FILE, REMOTE_CRL_FILE);
  }

  private static PortSecurity load(
      Settings settings, Setting cert, Setting key, Setting ca, Setting crl) {
    String all = cert.property() + ", key-file and ca-file";
    if (Stream.of(cert, key, ca, crl).noneMatch(settings::has)) {
      return new PortSecurity(null, ca.property(), all);
    }
    // Without a CA file, a certificate from any public CA would be accepted.
    for (Setting needed : List.of(cert, key, ca)) {
      require(settings.has(needed), needed.property(), "is not set; TLS needs " + all);
    }
    var files =
        Certificates.builder()
            .identity(file(settings, cert), file(settings, key))
            .authorities(file(settings, ca))
            .revocations(settings.has(crl) ? file(settings, crl) : null);
    try {
      return new PortSecurity(new PemTls(files.build()), ca.property(), all);
    } catch (IOException e) {
      throw new SettingException(all, Objects.toString(e.getMessage(), e.toString()));
    }
  }

  private static Path file(Settings settings, Setting setting) {
    Path file =
        naming(setting.property(), () -> Path.of(Objects.requireNonNull(settings.text(setting))));
    require(
        Files.isRegularFile(file) && Files.isReadable(file),
        setting.property(),
        file.toAbsolutePath() + " is not a readable file; check the path and its permissions");
    return file;
  }

  @Override
  public Certificates forPeers(Path dataDirectory) {
    return certificates;
  }

  @Override
  public KeyManager keys() {
    return certificates.keyManager();
  }

  @Override
  public X509TrustManager trust() {
    return certificates.trustManager();
  }
}
