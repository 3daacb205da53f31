// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.docs;

import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.trial.Ports;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * {@code examples/kv/docs/metrics.md} lists exactly what a running member exports, with the types.
 */
@Tag("slow")
class MetricsPageTest {
  @TempDir private Path directory;

  @Test
  @Timeout(300)
  void listsExactlyTheExportedMetrics() throws Exception {
    List<String> documented =
        Manual.rows("examples/kv/docs/metrics.md", "Metrics").stream()
            .flatMap(row -> row.code(0).stream().map(name -> name + " " + row.cell(1)))
            .toList();
    try (KvMember member = startWithPeerAndCertificate()) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", member.clientPort()).usePlaintext().build();
      try {
        // Labeled counters appear with their first call, which is counted just after its reply.
        List<String> exported =
            awaitValue(
                () -> {
                  var _ =
                      MaintenanceGrpc.newBlockingStub(channel)
                          .status(StatusRequest.getDefaultInstance());
                  return scrapeTypes(member);
                },
                types ->
                    types.contains("grpc_server_handled_total counter")
                        && types.contains("etcd_network_peer_round_trip_time_seconds histogram"));
        assertThat(exported)
            .filteredOn(metric -> !metric.startsWith("jvm_") && !metric.startsWith("process_"))
            .containsExactlyInAnyOrderElementsOf(documented);
        assertThat(exported).contains("jvm_memory_used_bytes gauge", "process_open_fds gauge");
      } finally {
        channel.shutdownNow();
      }
    }
  }

  /** Some metrics exist only with a peer or with TLS. The peer need not run. */
  private KvMember startWithPeerAndCertificate() throws Exception {
    X509Bundle bundle =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=a")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    String peerUrl = "http://127.0.0.1:" + Ports.reserve();
    CommandLine parser = ServerCommand.parser(variable -> null);
    parser.parseArgs(
        "--name=a",
        "--data-dir=" + directory.resolve("data"),
        "--wal-segment-mib=1",
        "--listen-client-urls=http://127.0.0.1:0",
        "--listen-peer-urls=" + peerUrl,
        "--initial-cluster=a=" + peerUrl + ",b=http://127.0.0.1:" + Ports.reserve(),
        "--listen-metrics-urls=https://127.0.0.1:" + Ports.reserve(),
        "--cert-file=" + Files.writeString(directory.resolve("crt"), bundle.getCertificatePEM()),
        "--key-file=" + Files.writeString(directory.resolve("key"), bundle.getPrivateKeyPEM()));
    return KvMember.start(parser.<ServerCommand>getCommand().call());
  }

  /** Name and type of each metric. */
  private static List<String> scrapeTypes(KvMember member) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + member.clientPort() + "/metrics");
    try (InputStream in = uri.toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith("# TYPE "))
          .map(line -> line.substring("# TYPE ".length()))
          .toList();
    }
  }
}
