// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static dev.balsa.remote.TestMetrics.metric;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.TestCa;
import dev.balsa.remote.TestCluster;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("slow")
class UnusableCertificateTest {
  @TempDir private Path directory;
  private final TestCluster cluster = new TestCluster();
  private RemoteServer server;
  private String[] status;

  @AfterEach
  void stop() {
    if (server != null) {
      server.close();
    }
    cluster.close();
  }

  @Test
  void statusAndTheGaugeReportAPortThatClientsReject() throws Exception {
    TestCa members = new TestCa(directory);
    TestCa clients = new TestCa(directory);
    Path own = members.pemOfIntermediate(false);
    Path ops = clients.pem("CN=ops");
    Certificates tls = Certificates.of(own, own, clients.file);
    server =
        RemoteServer.forAdministration(
                cluster.start(directory, 1, false, each -> each).host(1).node)
            .tls(tls.keyManager(), tls.trustManager())
            .authorizer(Authorizer.ALLOW_ALL)
            .start();
    status =
        new String[] {
          "status",
          "--endpoints=" + server.address(),
          "--cacert=" + members.file,
          "--cert=" + ops,
          "--key=" + ops
        };
    awaitReport(1, "host-unreachable");

    Files.move(members.pemOfIntermediate(true), own, ATOMIC_MOVE);
    awaitReport(0, "healthy");

    Files.move(members.pemOfIntermediate(false), own, ATOMIC_MOVE);
    assertThat(metric(server, "certificates_expiring")).as("before any client").isOne();
    awaitReport(1, "host-unreachable");

    Files.move(clients.pem("CN=from-the-wrong-ca"), own, ATOMIC_MOVE);
    awaitReport(1, "host-unreachable");
  }

  /** Waits until both the exit status and the gauge have this value. */
  private void awaitReport(int value, String text) {
    awaitAsserted(
        () -> {
          StringWriter printed = new StringWriter();
          int exit = Invocation.run(new StringReader(""), printed, printed, status);
          assertThat(printed.toString()).contains(text);
          assertThat(exit).isEqualTo(value);
          assertThat(metric(server, "certificates_expiring")).isEqualTo(value);
        });
  }
}
