// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.tls;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.tls.CertificateExpiry;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificates of one member, and what they are for. */
public final class MemberTls {
  private static final Logger log = LoggerFactory.getLogger(MemberTls.class);

  private final List<SelfSigned> generated = new ArrayList<>();
  private final Certificates clients;
  private final Certificates peers;
  private final TlsProtocols protocols;
  private final SslContext port;

  private MemberTls(TlsConfig config, Path dataDirectory, Collection<String> hosts)
      throws IOException {
    TlsContexts.configureServers();
    Path fixtures = dataDirectory.resolve("fixtures");
    protocols = config.protocols();
    clients = open(config.clients(), false, fixtures.resolve("client"), hosts);
    peers = open(config.peers(), true, fixtures.resolve("peer"), hosts);
    port =
        clients == null
            ? null
            : TlsContexts.forPort(clients, config.areClientsToProveThemselves(), protocols);
    if (peers != null && !protocols.hasTls13()) {
      log.info("--tls-max-version applies to clients; members always use TLS 1.3 with each other");
    }
  }

  /**
   * Reads or generates the certificates. Writes nothing; see {@link #saveGenerated}.
   *
   * @param hosts the names and addresses for a generated certificate
   * @throws IOException naming the file that cannot be used
   */
  public static MemberTls open(TlsConfig config, Path dataDirectory, Collection<String> hosts)
      throws IOException {
    return new MemberTls(config, dataDirectory, hosts);
  }

  private Certificates open(
      TlsFiles files, boolean isForPeers, Path directory, Collection<String> hosts)
      throws IOException {
    if (files == null) {
      return null;
    }
    int years = files.options().selfSignedYears();
    if (years == 0) {
      return files.open();
    }
    log.warn(
        isForPeers
            ? "--peer-auto-tls encrypts but does not authenticate: anyone who reaches the peer port can act as a member"
            : "--auto-tls encrypts, but no CA signed its certificate: clients cannot authenticate this member unless they pin it");
    SelfSigned own = new SelfSigned(directory);
    generated.add(own);
    return own.open(isForPeers ? files.builder().trustAnyPeer() : files.builder(), hosts, years);
  }

  /** Stores newly generated certificates. Call it once the data directory holds the locked WAL. */
  public void saveGenerated() throws IOException {
    for (SelfSigned each : generated) {
      each.save();
    }
  }

  /** For the port for other members; null if that has no TLS. */
  public Certificates peers() {
    return peers;
  }

  /** For URLs on which it listens for clients with TLS; null if there is none. */
  public SslContext port() {
    return port;
  }

  /** Logs warnings before the client port's certificate expires; the transport watches its own. */
  public void warnOfExpiry(ScheduledExecutorService timer) {
    if (clients != null) {
      new CertificateExpiry("client port", clients::keyManager, InstantSource.system())
          .start(timer, Runnable::run);
    }
  }

  /** When which certificate is valid no more, by what it is for. */
  public Map<String, Supplier<Instant>> expiries() {
    Map<String, Supplier<Instant>> expiries = new TreeMap<>();
    if (clients != null) {
      expiries.put("clients", clients::expires);
    }
    if (peers != null) {
      expiries.put("peers", peers::expires);
    }
    return expiries;
  }
}
