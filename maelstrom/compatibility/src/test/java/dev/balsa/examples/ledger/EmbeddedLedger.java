// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import com.sun.net.httpserver.HttpServer;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

/** A sole {@link LedgerMember} that a test can close, and so run in its own JVM. */
public final class EmbeddedLedger implements AutoCloseable {
  private final Ledger ledger;
  private final HttpServer server;

  public EmbeddedLedger(Path data, int httpPort, String peerAddress) throws IOException {
    WalConfig log = WalConfig.of(data.resolve("log")).withSegmentBytes(LedgerMember.LOG_BYTES);
    RaftHostBuilder builder =
        RaftHost.builder()
            .self(1)
            .storage(Wal.in(log))
            .machineDirectory(data.resolve("shards"))
            .transport(NettyTransport.builder().bind(peerAddress).build())
            .preset()
            .bootstrap(Members.of("1=" + peerAddress), "ledger");
    ledger =
        MigratingLedger.start(builder, Set.of(1L), "localhost:" + httpPort, Duration.ofMillis(200));
    server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), httpPort), 0);
    server.createContext(
        "/", new HttpApi(ledger, new PrometheusMeterRegistry(PrometheusConfig.DEFAULT)));
    server.start();
  }

  @Override
  public void close() {
    server.stop(0);
    ledger.close();
  }
}
